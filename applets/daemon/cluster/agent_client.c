/*
 * Implements agent_client.h. A callback must not close its own channel: it returns an error, which
 * ends the channel.
 */
#include "applets/daemon/cluster/agent_client.h"
#include <assert.h>
#include <stdio.h>
#include <string.h>
#include "base/bytes.h"
#include "base/mem.h"
#include "applets/lib/net/netmap.h"
#include "applets/daemon/cluster/agent_server.h"
#include "io/entropy.h"
#include "io/log.h"
#include "applets/lib/model/session.h"

static const struct slice nothing = { NULL, 0 };

/* Checks a manager's first frame, its hello. */
static int check_manager(struct channel *c, const char *unit, struct slice body)
{
	struct hello h;
	int err = hello_parse(body, &h);

	if (err == ERR_UNSUPPORTED)
		return hello_refuse(&c->why, "managers", h.version, HELLO_VERSION);
	if (err < 0)
		return errmsg_set(&c->why, err, "it is not a manager");
	if (unit && strcmp(channel_peer_unit(c), unit) != 0)
		return errmsg_set(&c->why, ERR_DENIED, "it does not have a manager's certificate");
	return 0;
}

static struct channel *channel_new(struct loop *l, const struct channel_config *config,
				   void *context)
{
	struct channel *c = mem_new(sizeof(*c));

	c->context = context;
	channel_init(c, l, config, HELLO_MAX);
	return c;
}

/* ---- connecting ---- */

static void dial_later(struct agent_client *a, uint64_t wait_ms)
{
	if (!a->removed)
		loop_timer_set(a->loop, &a->timer,
			       loop_now_ms(a->loop) + (a->caller.port ? 0 : wait_ms));
}

static void redial_later(struct agent_client *a)
{
	uint64_t half = a->wait_ms / 2;

	dial_later(a, half + rng_below(&a->rng, half + 1));
	a->wait_ms = a->wait_ms < AGENT_RETRY_MAX_MS / 2 ? 2 * a->wait_ms : AGENT_RETRY_MAX_MS;
}

/* Picks a random manager other than the last one, if there is one. */
static struct agent_manager draw_manager(struct agent_client *a)
{
	uint32_t i = (uint32_t)rng_below(&a->rng, a->manager_count);
	struct agent_manager *m = &a->managers[i];

	if (ip_equal(m->address, a->last.address) && m->port == a->last.port &&
	    a->manager_count > 1)
		m = &a->managers[(i + 1 + rng_below(&a->rng, a->manager_count - 1)) %
				 a->manager_count];
	return *m;
}

static void await_manager(struct channel *c);
static int on_manager_frame(struct channel *c, struct slice body);
static void on_manager_end(struct channel *c, int err, const struct errmsg *why);

static void dial_manager(struct agent_client *a)
{
	if (a->manager_count == 0)
		return;
	a->is_waiting = a->must_wait && a->must_wait(a->handler->context);
	if (a->is_waiting)
		loop_timer_set(a->loop, &a->wait_timer, loop_now_ms(a->loop) + AGENT_LOOK_MS);
	else
		loop_timer_clear(a->loop, &a->wait_timer);
	a->last = a->caller.port ? a->caller : draw_manager(a);
	a->caller.port = 0;
	a->frames = 0;
	a->channel = channel_new(a->loop, a->channels, a);
	a->channel->ready = await_manager;
	a->channel->frame = on_manager_frame;
	a->channel->ended = on_manager_end;
	channel_dial(a->channel, a->last.address, a->last.port);
}

static void on_wait_timer(struct loop_timer *t)
{
	struct agent_client *a = t->context;

	if (a->must_wait(a->handler->context)) {
		loop_timer_set(a->loop, t, loop_now_ms(a->loop) + AGENT_LOOK_MS);
		return;
	}
	agent_client_done(a);
	dial_later(a, 0);
}

/* The worker reports its load once in each period. The beat waits a little for that report. */
static void plan_next_beat(struct agent_client *a)
{
	const uint32_t period_ms = a->relaxed_ms ? a->relaxed_ms : a->period_ms;

	loop_timer_set(a->loop, &a->timer, loop_now_ms(a->loop) + period_ms + a->period_ms / 8);
}

static void on_agent_timer(struct loop_timer *t)
{
	struct agent_client *a = t->context;

	if (!a->channel) {
		dial_manager(a);
		return;
	}
	channel_send_kind(a->channel, 'B', nothing);
	channel_flush(a->channel);
	plan_next_beat(a);
}

/* ---- the channel's callbacks ---- */

static void await_manager(struct channel *c)
{
	(void)c;
}

static uint32_t clamp_ms(uint32_t value, uint32_t low, uint32_t high)
{
	return value < low ? low : value > high ? high : value;
}

/* Handles the second frame: the manager accepts us. */
static int open_session(struct agent_client *a, struct slice body)
{
	if (body.len != 1 + AGENTS_PARAMETERS || body.data[0] != 'P')
		return errmsg_set(&a->channel->why, ERR_CORRUPT, "it does not serve agents");
	a->period_ms = clamp_ms(bytes_get_u32(body.data + 1), AGENT_PERIOD_MIN_MS,
				AGENT_PERIOD_MAX_MS);
	a->window_ms = clamp_ms(bytes_get_u32(body.data + 5), 0, AGENT_WINDOW_MAX_MS);
	a->wait_ms = AGENT_RETRY_MIN_MS;
	a->is_up = 1;
	a->logged = 0;
	a->why.text[0] = '\0';
	channel_keep(a->channel, AGENTS_MESSAGE_MAX);
	a->relaxed_ms = 0;
	plan_next_beat(a);
	a->handler->up(a->handler->context);
	return 0;
}

static int is_known(const struct agent_client *a, const char *node_id)
{
	for (uint32_t i = 0; i < a->known_count; i++) {
		if (strcmp(a->known[i], node_id) == 0)
			return 1;
	}
	return a->known_count == 0;
}

static int greet_manager(struct agent_client *a, struct slice body)
{
	uint8_t hello[AGENT_LEN];
	int err = check_manager(a->channel, a->manager_unit, body);

	if (err < 0)
		return err;
	if (!is_known(a, channel_peer_name(a->channel)))
		return errmsg_set(&a->channel->why, ERR_DENIED, "node %s is not one of the swarm's "
				  "managers; if it became one while this node was disconnected, "
				  "restart this node", channel_peer_name(a->channel));
	agent_hello_build(hello);
	channel_send(a->channel, a->is_waiting ? SLICE(WAITING_GREETING) :
						 (struct slice){ (char *)hello, AGENT_LEN });
	return 0;
}

static int on_manager_frame(struct channel *c, struct slice body)
{
	struct agent_client *a = c->context;
	char kind = body.len ? body.data[0] : '\0';

	a->frames += a->frames < 2;
	if (!a->is_up)
		return a->frames == 1 ? greet_manager(a, body) : open_session(a, body);
	if (kind == 'M') {
		a->handler->message(a->handler->context,
				    (struct slice){ body.data + 1, body.len - 1 });
		return 0;
	}
	if (kind == 'R' && body.len == 1) {
		channel_send_kind(c, 'R', nothing);
		a->handler->down(a->handler->context);
		a->handler->up(a->handler->context);
		return 0;
	}
	a->removed = kind == 'X' && body.len == 1;
	return errmsg_set(&c->why, ERR_CORRUPT, "it sent an invalid message");
}

static void on_manager_end(struct channel *c, int err, const struct errmsg *why)
{
	struct agent_client *a = c->context;
	int was_up = a->is_up;
	char at[IP_TEXT_MAX];

	ip_format_port(a->last.address, a->last.port, at);
	errmsg_set(&a->why, err, "%s: %s", at, why->text[0] ? why->text : err_text(err));
	if (a->removed)
		log_printf(LOG_WARNING, "agent: the swarm has removed this node");
	else if (was_up || a->logged != err)
		log_printf(LOG_INFO, "agent: %s manager %s",
			   was_up ? "connection ended with" : "no connection with", a->why.text);
	if (!was_up)
		a->logged = err;
	mem_free(c);
	a->channel = NULL;
	a->is_up = 0;
	loop_timer_clear(a->loop, &a->timer);
	if (was_up)
		dial_later(a, rng_below(&a->rng, (uint64_t)a->window_ms + 1));
	else
		redial_later(a);
	if (was_up)
		a->handler->down(a->handler->context);
	if (a->removed)
		a->handler->removed(a->handler->context);
}

/* ---- functions of agent_client.h ---- */

void agent_client_init(struct agent_client *a, struct loop *l,
		       const struct agent_client_handler *handler,
		       const struct channel_config *channels, const char *manager_unit)
{
	uint64_t seed;

	*a = (struct agent_client){ .loop = l, .handler = handler, .channels = channels,
			     .manager_unit = manager_unit, .wait_ms = AGENT_RETRY_MIN_MS };
	a->timer = (struct loop_timer){ .call = on_agent_timer, .context = a };
	entropy_fill(&seed, sizeof(seed));
	rng_init(&a->rng, seed);
}

void agent_client_wait_while(struct agent_client *a, int (*must_wait)(void *context))
{
	a->must_wait = must_wait;
	a->wait_timer = (struct loop_timer){ .call = on_wait_timer, .context = a };
}

void agent_client_done(struct agent_client *a)
{
	agent_client_flush(a);
	loop_timer_clear(a->loop, &a->wait_timer);
	loop_timer_clear(a->loop, &a->timer);
	if (a->channel)
		channel_close(a->channel);
	mem_free(a->channel);
	a->channel = NULL;
	a->is_up = 0;
}

void agent_client_know(struct agent_client *a, const struct manager_address *managers,
		       uint32_t count)
{
	a->known_count = 0;
	for (uint32_t i = 0; i < count && count <= AGENT_MANAGERS_MAX; i++) {
		if (managers[i].node_id.len)
			snprintf(a->known[a->known_count++], sizeof(a->known[0]), "%.*s",
				 SLICE_ARGS(managers[i].node_id));
	}
}

void agent_client_managers(struct agent_client *a, const struct strings *addresses)
{
	a->manager_count = 0;
	for (uint32_t i = 0; i < addresses->count; i++) {
		const char *text = addresses->items[i];
		struct agent_manager *m = &a->managers[a->manager_count];

		m->port = 0;	/* the text must have a port */
		if (a->manager_count == AGENT_MANAGERS_MAX)
			log_printf(LOG_ERROR, "agent: too many managers: ignoring %s", text);
		else if (ip_parse_port(slice_of(text), &m->address, &m->port) < 0)
			log_printf(LOG_ERROR, "agent: ignoring an invalid address: %s", text);
		else
			a->manager_count++;
	}
	/* From the loop, because connecting may fail at once. */
	if (a->manager_count > 0 && !a->channel && !a->timer.place)
		dial_later(a, 0);
}

void agent_client_follow(struct agent_client *a, const char *node_id, struct slice address)
{
	struct agent_manager m = { .port = 0 };

	if (ip_parse_port(address, &m.address, &m.port) < 0)
		return;
	if (!is_known(a, node_id) && a->known_count < AGENT_MANAGERS_MAX)
		snprintf(a->known[a->known_count++], sizeof(a->known[0]), "%s", node_id);
	if (a->channel && ip_equal(m.address, a->last.address) && m.port == a->last.port)
		return;
	a->caller = m;
	if (a->channel)
		channel_limit(a->channel, 0);
	else
		dial_later(a, 0);
}

void agent_client_send(struct agent_client *a, struct slice body)
{
	assert(body.len <= SESSION_REPORT_MAX);
	if (!a->is_up || a->is_waiting)
		return;
	channel_send_kind(a->channel, 'M', body);
	plan_next_beat(a);
}

void agent_client_relax(struct agent_client *a, uint32_t period_ms)
{
	char period[4];

	if (!a->is_up || period_ms == a->relaxed_ms)
		return;
	a->relaxed_ms = period_ms;
	bytes_put(period, sizeof(period), period_ms);
	channel_send_kind(a->channel, 'H', (struct slice){ period, sizeof(period) });
	channel_relax(a->channel, period_ms);
	plan_next_beat(a);
}

void agent_client_flush(struct agent_client *a)
{
	if (a->channel)
		channel_flush(a->channel);
}

/* ---- requesting a certificate ---- */

static void enrol_end(struct enrol *e, int status, struct slice body)
{
	struct buf answer = e->answer;
	void *context = e->context;

	/* The callback may free the struct, but body points into the answer: free that
	 * afterwards. */
	e->answer.data = NULL;
	loop_timer_clear(e->loop, &e->timer);
	e->done(context, status, body);
	buf_done(&answer);
}

static void enrol_open(struct channel *c)
{
	(void)c;
}

static int enrol_frame(struct channel *c, struct slice body)
{
	struct enrol *e = c->context;
	struct slice answer;
	struct buf out;
	int err;

	if (e->greeted) {
		err = enrol_answer_parse(body, &e->status, &answer);
		if (err < 0 || e->status < 100)
			return errmsg_set(&c->why, ERR_CORRUPT, "it sent an invalid answer");
		buf_add_slice(&e->answer, answer);
		return ERR_EXISTS;	/* the answer is complete: end the channel */
	}
	err = check_manager(c, e->manager_unit, body);
	if (err < 0)
		return err;
	e->greeted = 1;
	e->number = channel_peer_number(c);
	buf_init(&out, GREETING_MAX);
	enrol_build(&out, e->request);
	channel_send(c, buf_slice(&out));
	mem_wipe(out.data, out.len);	/* it may contain a join token */
	buf_done(&out);
	channel_keep(c, ENROL_ANSWER_MAX);
	channel_limit(c, ENROL_WAIT_MS);
	channel_flush(c);
	return 0;
}

static void enrol_ended(struct channel *c, int err, const struct errmsg *why)
{
	struct enrol *e = c->context;
	struct agent_manager *m = &e->managers[e->next - 1];
	char at[IP_TEXT_MAX];

	mem_free(c);
	e->channel = NULL;
	if (e->status && (e->status < 500 || e->next == e->manager_count)) {
		enrol_end(e, e->status, buf_slice(&e->answer));
		return;
	}
	buf_reset(&e->answer);
	if (e->next < e->manager_count) {
		loop_timer_set(e->loop, &e->timer, 0);
		return;
	}
	buf_printf(&e->answer, "%s: %s", ip_format_port(m->address, m->port, at),
		   why->text[0] ? why->text : err_text(err));
	enrol_end(e, err, buf_slice(&e->answer));
}

static void enrol_ask_next(struct loop_timer *t)
{
	struct enrol *e = t->context;
	struct agent_manager *m = &e->managers[e->next++];

	e->greeted = 0;
	e->status = 0;
	e->channel = channel_new(e->loop, e->channels, e);
	e->channel->ready = enrol_open;
	e->channel->frame = enrol_frame;
	e->channel->ended = enrol_ended;
	channel_dial(e->channel, m->address, m->port);
}

int enrol_start(struct enrol *e, const struct strings *addresses, struct errmsg *msg)
{
	e->manager_count = 0;
	e->next = 0;
	e->channel = NULL;
	if (e->request.len > GREETING_MAX - ENROL_HEAD)
		return errmsg_set(msg, ERR_LIMIT, "the request for a certificate is too long");
	for (uint32_t i = 0; i < addresses->count; i++) {
		const char *text = addresses->items[i];
		struct agent_manager *m = &e->managers[e->manager_count];

		m->port = 0;	/* the text must have a port */
		if (e->manager_count == AGENT_MANAGERS_MAX)
			return errmsg_set(msg, ERR_LIMIT, "too many managers");
		if (ip_parse_port(slice_of(text), &m->address, &m->port) < 0)
			return errmsg_set(msg, ERR_INVALID, "%s: must be ADDRESS:PORT, with an "
					  "IP address", text);
		e->manager_count++;
	}
	if (e->manager_count == 0)
		return errmsg_set(msg, ERR_INVALID, "no manager's address is given");
	buf_init(&e->answer, ENROL_ANSWER_MAX);
	e->timer = (struct loop_timer){ .call = enrol_ask_next, .context = e };
	loop_timer_set(e->loop, &e->timer, 0);	/* from the loop, because connecting may fail at
						 * once */
	return 0;
}

void enrol_done(struct enrol *e)
{
	loop_timer_clear(e->loop, &e->timer);
	if (e->channel)
		channel_close(e->channel);
	mem_free(e->channel);
	e->channel = NULL;
	buf_done(&e->answer);
}
