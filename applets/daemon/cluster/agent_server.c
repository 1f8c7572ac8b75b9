/*
 * Implements agent_server.h. A connection's callback may call any function here, so none of them
 * closes a connection at once: it sets the connection's time limit to now, and the loop closes it.
 */
#include "applets/daemon/cluster/agent_server.h"
#include <assert.h>
#include "base/bytes.h"
#include "base/mem.h"
#include "io/log.h"
#include "applets/lib/model/session.h"
#include "applets/lib/model/window.h"

struct agent_session_end {
	struct agent_server *agents;
	struct channel *channel;	/* owned by this struct */
	uint64_t id;
	struct ip address;
	uint32_t period_ms;		/* of the last 'H' */
	uint32_t confirmations;		/* short reports that are free: one for each piece sent */
	int closing;			/* we are closing it: ignore everything that it sends */
	int restarting;			/* ignore everything that it sends before it repeats 'R' */
	int is_full;			/* it is in the list `full` */
	struct agent_session_end *next_full, **at_full;
};

static struct agent_session_end *find_session_end(const struct agent_server *a, uint64_t id)
{
	return map_get(&a->ends, map_id_key(&id));
}

static void leave_full(struct agent_session_end *e)
{
	if (!e->is_full)
		return;
	*e->at_full = e->next_full;
	if (e->next_full)
		e->next_full->at_full = e->at_full;
	e->is_full = 0;
}

static void send_kind(struct agent_session_end *e, char kind, struct slice body)
{
	struct agent_server *a = e->agents;

	channel_send_kind(e->channel, kind, body);
	if (e->is_full)
		return;
	e->is_full = 1;
	e->next_full = a->full;
	e->at_full = &a->full;
	if (a->full)
		a->full->at_full = &e->next_full;
	a->full = e;
}

/* Frees a connection whose channel is closed. */
static void end_free(struct agent_session_end *e)
{
	leave_full(e);
	(void)map_remove(&e->agents->ends, map_id_key(&e->id));
	mem_free(e->channel);
	mem_free(e);
}

static void close_soon(struct agent_session_end *e, uint64_t limit_ms)
{
	e->closing = 1;
	channel_limit(e->channel, limit_ms);
}

static void on_agent_open(struct channel *c)
{
	(void)c;
}

static void tell_up(const struct agent_session_end *e)
{
	const struct agent_server_handler *to = e->agents->handler;

	to->up(to->context, e->id, channel_peer_name(e->channel), e->address);
}

/* Begins the new session: the agent has repeated 'R', so all its earlier messages have arrived. */
static void begin_next_session(struct agent_session_end *e)
{
	struct agent_server *a = e->agents;
	uint64_t old = e->id;

	(void)map_remove(&a->ends, map_id_key(&old));
	e->id = a->handler->draw(a->handler->context);
	(void)map_set(&a->ends, map_id_key(&e->id), e);
	e->restarting = 0;
	a->handler->down(a->handler->context, old, 0);
	tell_up(e);
}

/* The leader only copies a full piece, which takes no longer than its encryption here. */
static bool is_full_piece(struct slice message)
{
	return message.len >= WINDOW_PIECE_FULL && window_is_piece(message);
}

static void charge_report(struct agent_session_end *e, struct slice message)
{
	if (is_full_piece(message))
		return;
	const uint64_t text_us = window_is_piece(message) ? 0 : message.len / 1024 * AGENTS_KB_US;

	if (e->confirmations && !text_us)
		e->confirmations--;
	else
		loop_charge(e->agents->loop, LANE_SESSIONS, AGENTS_MESSAGE_US + text_us);
}

static int on_agent_frame(struct channel *c, struct slice body)
{
	struct agent_session_end *e = c->context;
	struct agent_server *a = e->agents;
	char kind = body.len ? body.data[0] : '\0';

	if (e->closing)
		return 0;
	if (kind == 'H' && body.len == 5 && bytes_get_u32(body.data + 1) <= HEARTBEAT_MAX_MS) {
		e->period_ms = bytes_get_u32(body.data + 1);
		channel_relax(c, e->period_ms);
	} else if (kind != 'M' &&
		   (body.len > 1 || (kind != 'B' && !(kind == 'R' && e->restarting)))) {
		return errmsg_set(&c->why, ERR_CORRUPT, "it sent an invalid message");
	}
	channel_expect(c, (uint64_t)AGENTS_PERIODS * (e->period_ms ? e->period_ms : a->period_ms));
	charge_report(e, slice_skip(body, 1));
	if (kind == 'R')
		begin_next_session(e);
	else if (kind == 'M' && !e->restarting)
		a->handler->message(a->handler->context, e->id,
				    (struct slice){ body.data + 1, body.len - 1 });
	return 0;
}

static void on_agent_end(struct channel *c, int err, const struct errmsg *why)
{
	struct agent_session_end *e = c->context;
	struct agent_server *a = e->agents;
	uint64_t id = e->id;
	int is_silent = c->is_silent;

	/* A closed channel no longer has the node's id, but `up` reported it with this number. */
	if (!e->closing && err != ERR_UNAVAILABLE)
		log_printf(LOG_WARNING, "agents: connection %llu ended: %s", (unsigned long long)id,
			   why->text[0] ? why->text : err_text(err));
	end_free(e);
	a->handler->down(a->handler->context, id, is_silent);
}

int agent_server_take(struct agent_server *a, struct channel *c, struct ip address)
{
	char parameters[AGENTS_PARAMETERS];
	struct agent_session_end *e;

	if (a->ends.count == AGENTS_MAX)
		return errmsg_set(&c->why, ERR_LIMIT, "too many agents");
	e = mem_new(sizeof(*e));
	e->agents = a;
	e->channel = c;
	e->address = address;
	e->id = a->handler->draw(a->handler->context);
	assert(!find_session_end(a, e->id));
	(void)map_set(&a->ends, map_id_key(&e->id), e);
	c->context = e;
	c->ready = on_agent_open;
	c->frame = on_agent_frame;
	c->ended = on_agent_end;
	channel_enter(c, LANE_SESSIONS);
	channel_share(c, &a->memory);
	channel_keep(c, SESSION_REPORT_MAX + 1);
	channel_expect(c, (uint64_t)AGENTS_PERIODS * a->period_ms);
	bytes_put(parameters, 4, a->period_ms);
	bytes_put(parameters + 4, 4, a->window_ms + a->ends.count * AGENTS_SHAKE_MS);
	send_kind(e, 'P', (struct slice){ parameters, sizeof(parameters) });
	log_printf(LOG_INFO, "agents: connection %llu is with node %s",
		   (unsigned long long)e->id, channel_peer_name(c));
	tell_up(e);
	return 0;
}

void agent_server_send(struct agent_server *a, uint64_t id, struct slice body)
{
	struct agent_session_end *e = find_session_end(a, id);

	assert(body.len < AGENTS_MESSAGE_MAX);
	if (!e || e->closing || e->restarting)
		return;
	if (is_full_piece(body))
		e->confirmations += e->confirmations < WINDOW_INPUTS_MAX;
	else
		loop_charge(a->loop, LANE_SESSIONS, body.len / 1024 * AGENTS_SENT_KB_US);
	send_kind(e, 'M', body);
}

void agent_server_restart(struct agent_server *a, uint64_t id)
{
	struct agent_session_end *e = find_session_end(a, id);

	if (!e || e->closing || e->restarting)
		return;
	e->restarting = 1;
	send_kind(e, 'R', (struct slice){ NULL, 0 });
}

void agent_server_refuse(struct agent_server *a, uint64_t id)
{
	struct agent_session_end *e = find_session_end(a, id);

	if (!e || e->closing)
		return;
	log_printf(LOG_WARNING, "agents: connection %llu refused: node %s no longer belongs to "
		   "this swarm", (unsigned long long)id, channel_peer_name(e->channel));
	send_kind(e, 'X', (struct slice){ NULL, 0 });
	close_soon(e, AGENTS_LINGER_MS);
}

void agent_server_close(struct agent_server *a, uint64_t id)
{
	struct agent_session_end *e = find_session_end(a, id);

	if (e)
		close_soon(e, 0);
}

void agent_server_flush(struct agent_server *a)
{
	while (a->full) {
		struct agent_session_end *e = a->full;

		leave_full(e);
		channel_flush(e->channel);
	}
}

void agent_server_init(struct agent_server *a, struct loop *l,
		       const struct agent_server_handler *handler, uint32_t period_ms,
		       uint32_t window_ms)
{
	assert(period_ms > 0);
	*a = (struct agent_server){ .loop = l, .handler = handler, .period_ms = period_ms,
			      .window_ms = window_ms };
	map_init(&a->ends);
}

void agent_server_done(struct agent_server *a)
{
	agent_server_flush(a);
	while (a->ends.count) {
		struct agent_session_end *e = map_first(&a->ends)->value;

		channel_close(e->channel);
		end_free(e);
	}
	map_done(&a->ends);
}
