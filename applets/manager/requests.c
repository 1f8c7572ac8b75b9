/*
 * API requests on their way through several managers. Implements the requests part of private.h;
 * the stages of a request are in request_list.h.
 *
 * A manager keeps a request that needs the leader until it is answered: by this manager if it
 * leads, otherwise by the leader, and if that one fails, by the next. Each try carries the same
 * uid. A change that was already in the log of a failed leader is not made twice, because the state
 * stores its uid. A command or the reading of a key waits for its entry in the audit log, which is
 * not made twice for the same reason.
 *
 * Easy to get wrong: a request that was proposed here may still be committed after we lost the
 * leadership. Sending it to the next leader is right in both cases.
 */
#include <stdio.h>
#include "applets/manager/serving.h"
#include "base/bytes.h"

enum {
	/* A request fails after so long without a leader. Elections take well under a second. */
	LEADERLESS_MS = 10000,
	/* ... and after so long if no leader can be elected. Managers that start need less to
	 * connect. */
	HOPELESS_MS = 500,
	FORWARD_AGAIN_MS = 20,	/* the manager that we asked does not lead yet */
};

/* ---- replies --------------------------------------------------------------------- */

/* Returns the receiver of the effect; manager 0: not a client of another manager. */
static struct address address_of(const struct effect *x)
{
	switch ((int)x->kind) {
	case EFFECT_REPLY: return x->reply.to;
	case EFFECT_REPLY_CHUNK: return x->reply_chunk.to;
	case EFFECT_SESSION_SEND: return x->session_send.to;
	case EFFECT_SESSION_DROP: return x->session_drop.to;
	}
	return address_here(0);
}

/* Replaces the effect by a message, so that a step needs no additional room for effects. */
static void send_reply(struct step *s, struct address to, struct effect *x)
{
	struct peer_message message = { .id = to.id };

	if (x->kind == EFFECT_REPLY) {
		message.kind = PEER_REPLY;
		message.status = x->reply.status;
		message.more = x->reply.more;
		message.type = x->reply.type;
		message.headers = x->reply.headers;
		message.body = x->reply.body;
	} else {
		message.kind = PEER_CHUNK;
		message.status = x->reply_chunk.broken;
		message.more = x->reply_chunk.more;
		message.body = x->reply_chunk.body;
	}
	step_send_as(s, to.manager, &message, x);
}

void requests_outgoing(struct step *s)
{
	struct manager *m = s->m;

	for (uint32_t i = 0; i < s->fx->count; i++) {
		struct effect *x = &s->fx->items[i];
		struct address to = address_of(x);
		struct request *r;
		int more;

		if (!to.manager)
			continue;
		if (x->kind == EFFECT_SESSION_SEND || x->kind == EFFECT_SESSION_DROP) {
			sessions_outgoing(s, x);
			continue;
		}
		more = x->kind == EFFECT_REPLY ? x->reply.more : x->reply_chunk.more;
		r = request_list_find(&m->requests, REQUEST_STREAMING, to);
		send_reply(s, to, x);
		if (r && !more)
			request_list_end(&m->requests, r);
	}
}

/* ---- requests for the leader ------------------------------------------------------ */

/* Returns the leader that can get requests now, or 0. */
static uint64_t forward_target(const struct manager *m)
{
	if (m->leader == 0 || m->leader == m->raft.id || !membership_is_up(m, m->leader))
		return 0;
	return m->leader;
}

static void forward_request(struct step *s, struct request *r)
{
	struct peer_message message = {
		.kind = PEER_REQUEST,
		.id = r->number = ++s->m->last_forwarded,
		.uid = r->uid,
		.method = r->ev.request.method,
		.target = r->ev.request.target,
		.type = r->ev.request.type,
		.body = r->ev.request.body,
	};

	/* After a disk failure our state stops changing, so the leader must answer reads. But
	 * requests for certificates never go through the leader: it would have to trust us about
	 * which node asks. */
	if (r->kind == API_READ &&
	    (!s->m->disk_error || api_serves(r->ev.request.method, r->ev.request.target) != 1))
		message = (struct peer_message){ .kind = PEER_READ, .id = r->number };
	r->place = forward_target(s->m);
	if (r->place)
		step_send(s, r->place, &message);
}

/* Returns another manager's request with status 0: that manager then asks the next leader
 * itself. */
static void send_back(struct step *s, struct request *r)
{
	struct peer_message message = { .kind = PEER_REPLY, .id = r->from.id };

	step_send(s, r->from.manager, &message);
	request_list_end(&s->m->requests, r);
}

static void to_leader(struct step *s, struct request *r)
{
	if (r->from.manager) {
		send_back(s, r);
		return;
	}
	serving_await_leader(s, r);
	forward_request(s, r);
	if (!r->place)
		s->m->forward_ms = step_sooner(s->m->forward_ms, s->ev->now_ms);
}

static void api_forget(struct step *s, struct address from)
{
	struct api_context turn;

	step_api_turn(s, &turn, NULL);
	api_gone(&s->m->api, &turn, from);
}

/* Returns 1 if the disk has failed and no other manager can lead. It still leads if its state has
 * all committed entries (leadership_keep_reading). */
static int is_last_to_know(const struct manager *m)
{
	const struct raft_config *c = &m->raft.config;
	int others = 0;

	for (uint32_t i = 0; i < c->count; i++)
		others |= c->members[i].votes && c->members[i].id != m->raft.id;
	return m->disk_error && !others;
}

/* Handles a new request, or a request that waited for a leader. */
static void route_request(struct step *s, struct request *r)
{
	char why[ERRMSG_MAX];

	if (s->m->leaving.deadline_ms) {
		serving_refuse(s, r, "this node is leaving the swarm");
	} else if (is_last_to_know(s->m) && s->m->lead) {
		r->floor = s->m->state.applied;
		serving_run(s, r);	/* which refuses a change when it proposes it */
	} else if (is_last_to_know(s->m)) {
		snprintf(why, sizeof(why), "the log cannot be written: %s",
			 s->m->disk_error);
		serving_refuse(s, r, why);
	} else if (step_is_leader(s)) {
		if (r->stage != REQUEST_HELD)
			request_list_move(&s->m->requests, r, REQUEST_HELD);
		serving_lead(s, r);
	} else if (s->m->config->error) {
		serving_refuse(s, r, "this manager was removed from the swarm, or its "
				   "certificate has ended: ask another manager ('swarmbox info' "
				   "there says what to do)");
	} else {
		to_leader(s, r);
	}
}

/* Moves all to one list; requests_forward takes them from there as far as a step has room. */
void requests_lost(struct step *s)
{
	static const enum request_stage stages[] = { REQUEST_PROPOSED, REQUEST_READING,
						     REQUEST_HELD };
	struct manager *m = s->m;
	struct api_context turn;

	for (size_t i = 0; i < sizeof(stages) / sizeof(stages[0]); i++) {
		while (m->requests.stages[stages[i]].first)
			serving_await_leader(s, m->requests.stages[stages[i]].first);
	}
	m->forward_ms = s->ev->now_ms;
	step_api_turn(s, &turn, NULL);
	api_lost(&m->api, &turn);
}

/* Returns how long a request waits for a leader. Without a majority there can be none: a read fails
 * soon, and its client may ask for old values (?stale). A change waits for managers that restart,
 * unless they have been away for as long already: alone_wait_ms grows with that time. */
static uint64_t patience_ms(struct step *s, const struct request *r)
{
	struct api_context turn;

	step_api_turn(s, &turn, NULL);
	if (!api_has_majority(&turn) &&
	    (serving_is_read(r) || s->m->members.alone_wait_ms >= LEADERLESS_MS))
		return HOPELESS_MS;
	return LEADERLESS_MS;
}

static void refuse_leaderless(struct step *s, struct request *r)
{
	struct api_context turn;

	if (r->kind == API_KEY && api_may_be_stale(&r->ev.request)) {
		serving_run(s, r);
		return;
	}
	step_api_turn(s, &turn, NULL);
	api_no_leader(&turn, r->from);
	serving_finish(s, r);
}

/* Sends or refuses a request that waits for a leader. Returns when to call it again; 0 = after a
 * reply or a change of the leader. */
static uint64_t forward_one(struct step *s, struct request *r)
{
	struct manager *m = s->m;
	uint64_t to = forward_target(m), end_ms;

	if (step_is_leader(s) || is_last_to_know(m)) {
		route_request(s, r);
		return 0;
	}
	if (r->from.manager) {
		send_back(s, r);
		return 0;
	}
	if (to && r->place == to)
		return 0;
	if (r->place)
		serving_await_leader(s, r);
	end_ms = r->ev.now_ms + patience_ms(s, r);
	if (s->ev->now_ms >= end_ms) {
		refuse_leaderless(s, r);
		return 0;
	}
	if (to) {
		forward_request(s, r);
		return 0;
	}
	/* A failed handover of the leadership causes no event: so look again soon. */
	return m->lead ? s->ev->now_ms + FORWARD_AGAIN_MS : end_ms;
}

/* Refuses a read whose entry we did not apply in time. Returns when to call it again. */
static uint64_t local_one(struct step *s, struct request *r)
{
	if (s->ev->now_ms < r->ev.now_ms + LEADERLESS_MS)
		return r->ev.now_ms + LEADERLESS_MS;
	serving_refuse(s, r, "this manager is too far behind the leader: try again");
	return 0;
}

/* Breaks off an answer in pieces when the leader that sent them has failed: a list without its end
 * must not look complete. */
static uint64_t receiving_one(struct step *s, struct request *r)
{
	if (r->place == 0) {
		effects_add(s->fx, EFFECT_REPLY_CHUNK)->reply_chunk =
			(struct effect_reply_chunk){ .to = r->from, .broken = 1 };
		request_list_end(&s->m->requests, r);
	}
	return 0;
}

/* Looks at all requests that wait for another manager, as far as the step has room for replies. */
void requests_forward(struct step *s)
{
	static const struct {
		enum request_stage stage;
		uint64_t (*look)(struct step *s, struct request *r);
	} waiting[] = {
		{ REQUEST_FORWARDED, forward_one }, { REQUEST_LOCAL, local_one },
		{ REQUEST_RECEIVING, receiving_one },
	};
	struct manager *m = s->m;
	struct request *next;

	m->forward_ms = 0;
	for (size_t i = 0; i < sizeof(waiting) / sizeof(waiting[0]); i++) {
		for (struct request *r = m->requests.stages[waiting[i].stage].first; r; r = next) {
			next = r->next;
			if (effects_room(s->fx) < EFFECTS_MAX / 4) {
				m->forward_ms = s->ev->now_ms;
				return;
			}
			m->forward_ms = step_sooner(m->forward_ms, waiting[i].look(s, r));
		}
	}
}

/* ---- incoming --------------------------------------------------------------------- */

/* Handles requests that every manager answers itself, without the leader. */
static void run_here(struct step *s)
{
	struct api_context turn;
	struct txn txn;

	txn_init(&txn, s->ev->wall_ns);
	step_api_turn(s, &turn, &txn);
	if (api_request(&s->m->api, &turn, &s->ev->request) == API_LEAVE)
		step_leave(s);
	txn_done(&txn);
}

/* Does not count requests that the API answers later. The API limits those itself: watches may last
 * for hours. */
static int queue_is_full(const struct requests *q)
{
	return q->count - q->stages[REQUEST_STREAMING].count >= MANAGER_REQUESTS_MAX;
}

/* A request for a key goes to the leader, which records it. Without a leader, this manager answers
 * a request that allows stale data. */
static enum api_place choose_place(const struct step *s)
{
	const enum api_place place = api_place(&s->ev->request);

	if (place != API_KEY)
		return place;
	if (api_may_be_stale(&s->ev->request) && !step_is_leader(s) && !forward_target(s->m))
		return API_HERE;
	return API_KEY;
}

void requests_request(struct step *s)
{
	struct manager *m = s->m;
	enum api_place place = choose_place(s);
	struct request *r;

	/* After a disk failure our state stops changing, and the leader answers reads. */
	if (place == API_HERE ||
	    (place == API_READ && !m->disk_error && api_is_confirmed(&s->ev->request))) {
		run_here(s);
		return;
	}
	if (queue_is_full(&m->requests)) {
		api_error(s->fx, address_here(s->ev->request.id), 503,
			  "too many requests wait for the log: try again");
		return;
	}
	r = request_list_add(&m->requests, s->ev, place);
	bytes_put(r->uid.bytes, 8, rng_next(&m->rng));
	bytes_put(r->uid.bytes + 8, 8, rng_next(&m->rng));
	route_request(s, r);
}

static void note_sent(struct step *s, struct address from, uint64_t pieces)
{
	api_sent(&s->m->api, from);
	api_passed(&s->m->api, s->fx, from, pieces, s->ev->now_ms);
}

void requests_sent(struct step *s, uint64_t id)
{
	struct address from = address_here(id);
	struct request *r = request_list_find(&s->m->requests, REQUEST_RECEIVING, from);
	uint8_t pieces[8];

	if (!r) {
		note_sent(s, from, UINT64_MAX);
		return;
	}
	bytes_put(pieces, sizeof(pieces), r->pieces);
	step_send(s, r->place, &(struct peer_message){ .kind = PEER_SENT, .id = r->number,
		.body = { (char *)pieces, sizeof(pieces) } });
}

void requests_gone(struct step *s, uint64_t id)
{
	struct manager *m = s->m;
	struct peer_message message = { .kind = PEER_GONE };
	struct address from = address_here(id);

	for (int stage = 0; stage < REQUEST_STAGES; stage++) {
		struct request *r = request_list_find(&m->requests, (enum request_stage)stage,
						      from);

		if (!r)
			continue;
		message.id = r->number;
		if (stage == REQUEST_FORWARDED || stage == REQUEST_RECEIVING)
			step_send(s, r->place, &message);
		request_list_end(&m->requests, r);
		return;
	}
	api_forget(s, from);
}

/* PEER_REQUEST, PEER_READ. */
static void peer_request(struct step *s, uint64_t peer, const struct peer_message *message)
{
	struct manager *m = s->m;
	struct peer_message back = { .kind = PEER_REPLY, .id = message->id };
	struct event ev = { .kind = EVENT_REQUEST,
			    .now_ms = s->ev->now_ms,
			    .wall_ns = s->ev->wall_ns,
			    .request = { .id = message->id } };
	enum api_place place = API_READ;
	struct request *r;

	/* PEER_READ asks only for the index: ignore its other fields. */
	if (message->kind == PEER_REQUEST) {
		ev.request.method = message->method;
		ev.request.target = message->target;
		ev.request.body = message->body;
		ev.request.type = message->type;
		place = api_place(&ev.request);
	}

	if (!step_is_leader(s) || queue_is_full(&m->requests) || place == API_HERE) {
		step_send(s, peer, &back);
		return;
	}
	r = request_list_add(&m->requests, &ev, place);
	r->uid = message->uid;
	r->from.manager = peer;
	serving_lead(s, r);
}

static struct request *find_remote(struct manager *m, struct address from)
{
	struct request *r = NULL;

	for (int stage = 0; stage < REQUEST_STAGES && !r; stage++)
		r = request_list_find(&m->requests, (enum request_stage)stage, from);
	return r;
}

static void forget_remote(struct step *s, struct request *r)
{
	struct address from = r->from;
	int streams = r->stage == REQUEST_STREAMING;

	request_list_end(&s->m->requests, r);
	if (streams)
		api_forget(s, from);
}

static void peer_reply(struct step *s, uint64_t peer, const struct peer_message *message)
{
	struct manager *m = s->m;
	struct request *r = request_list_numbered(&m->requests, REQUEST_FORWARDED, message->id);
	struct effect_reply *x;

	if (!r || r->place != peer)
		return;		/* a late answer of an earlier try */
	if (!outcome_status_is_valid((uint64_t)message->status)) {
		r->place = 0;	/* that manager is not the leader (yet) */
		s->m->forward_ms = step_sooner(s->m->forward_ms, s->ev->now_ms + FORWARD_AGAIN_MS);
		return;
	}
	x = &effects_add(s->fx, EFFECT_REPLY)->reply;
	x->to = r->from;
	x->status = message->status;
	x->more = message->more;
	x->type = arena_copy(&s->fx->arena, message->type);
	x->headers = arena_copy(&s->fx->arena, message->headers);
	x->body = arena_copy(&s->fx->arena, message->body);
	if (message->more)
		request_list_move(&m->requests, r, REQUEST_RECEIVING);
	else
		request_list_end(&m->requests, r);
}

/* The leader has confirmed the read: answer it when we have applied that entry. */
static void peer_index(struct step *s, uint64_t peer, const struct peer_message *message)
{
	struct manager *m = s->m;
	struct request *r = request_list_numbered(&m->requests, REQUEST_FORWARDED, message->id);

	if (!r || r->place != peer || message->body.len != 8 || r->kind != API_READ)
		return;
	request_list_move(&m->requests, r, REQUEST_LOCAL);
	r->place = bytes_get_u64(message->body.data);
	r->ev.now_ms = s->ev->now_ms;
	m->forward_ms = step_sooner(m->forward_ms, s->ev->now_ms + LEADERLESS_MS);
}

static void peer_chunk(struct step *s, uint64_t peer, const struct peer_message *message)
{
	struct request *r = request_list_numbered(&s->m->requests, REQUEST_RECEIVING, message->id);
	struct effect_reply_chunk *x;

	if (!r || r->place != peer)
		return;
	r->pieces++;
	x = &effects_add(s->fx, EFFECT_REPLY_CHUNK)->reply_chunk;
	x->to = r->from;
	x->more = message->more;
	x->broken = message->status != 0;
	x->body = arena_copy(&s->fx->arena, message->body);
	if (!message->more)
		request_list_end(&s->m->requests, r);
}

void requests_peer(struct step *s, uint64_t peer, const struct peer_message *message)
{
	struct address from = { peer, message->id };
	struct request *r;

	switch ((int)message->kind) {
	case PEER_REQUEST:
		if (api_serves(message->method, message->target) == 1)
			peer_request(s, peer, message);
		break;
	case PEER_READ:
		peer_request(s, peer, message);
		break;
	case PEER_REPLY:
		peer_reply(s, peer, message);
		break;
	case PEER_CHUNK:
		peer_chunk(s, peer, message);
		break;
	case PEER_INDEX:
		peer_index(s, peer, message);
		break;
	case PEER_SENT:
		r = find_remote(s->m, from);
		if (r)
			note_sent(s, from, message->body.len == 8 ?
				  bytes_get_u64(message->body.data) : UINT64_MAX);
		break;
	case PEER_GONE:
		r = find_remote(s->m, from);
		if (r)
			forget_remote(s, r);
		break;
	}
}

void requests_peer_down(struct step *s, uint64_t peer)
{
	struct manager *m = s->m;
	struct request *next;

	for (int stage = 0; stage < REQUEST_STAGES; stage++) {
		for (struct request *r = m->requests.stages[stage].first; r; r = next) {
			next = r->next;
			if (r->from.manager == peer) {
				forget_remote(s, r);
			} else if (stage == REQUEST_FORWARDED && r->place == peer) {
				serving_await_leader(s, r);
				m->forward_ms = s->ev->now_ms;
			} else if (stage == REQUEST_RECEIVING && r->place == peer) {
				r->place = 0;
				m->forward_ms = s->ev->now_ms;
			}
		}
	}
}
