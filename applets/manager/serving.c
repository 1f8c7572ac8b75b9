/* Runs API requests at this manager: reads once they are confirmed, changes one at a time, and
 * commands and keys after their entry in the audit log. Implements serving.h, and a part of the
 * requests of private.h. requests.c brings each request to the right manager. */
#include "applets/manager/serving.h"
#include <assert.h>
#include <string.h>
#include "applets/manager/api/audit.h"
#include "applets/manager/api/level_rise.h"
#include "base/bytes.h"

void step_api_turn(struct step *s, struct api_context *turn, struct txn *txn)
{
	struct manager *m = s->m;

	*turn = (struct api_context){
		.state = &m->state,
		.dispatch = m->lead ? &m->lead->assignments : NULL,
		.offsite = m->lead ? &m->lead->offsite : NULL,
		.set_faults = m->lead ? &m->lead->orchestrator.volumes.faults : NULL,
		.returning = m->lead ? &m->lead->returning : NULL,
		.rng = &m->rng,
		.arena = &m->scratch,
		.fx = s->fx,
		.now_ms = s->ev->now_ms,
		.wall_ns = s->ev->wall_ns,
		.clock_ns = s->ev->wall_ns - m->ahead_ns,
		.leader_clock = clocks_read(s),
		.managers = m->members.list,
		.manager_count = m->members.count,
		.ready = m->leaving.deadline_ms == 0 && step_is_set_up(m),
		.disk_error = m->disk_error,
		.lacks_level = levels_lacking(m),
		.is_behind = manager_is_behind(m),
		.txn = txn,
		.next_index = m->raft.base_index + m->raft.count + 1,
	};
}

/* One step may commit all of them, and then has to answer each. */
enum { PROPOSED_MAX = EFFECTS_MAX / 2 };

void serving_finish(struct step *s, struct request *r)
{
	if (r->from.manager)
		request_list_move(&s->m->requests, r, REQUEST_STREAMING);
	else
		request_list_end(&s->m->requests, r);
}

void serving_refuse(struct step *s, struct request *r, const char *why)
{
	api_error(s->fx, r->from, 503, "%s", why);
	serving_finish(s, r);
}

void serving_await_leader(struct step *s, struct request *r)
{
	if (r->stage != REQUEST_FORWARDED)
		request_list_move(&s->m->requests, r, REQUEST_FORWARDED);
	r->place = 0;
	r->ev.now_ms = s->ev->now_ms;
}

/* ---- as leader ------------------------------------------------------------------- */

int serving_is_read(const struct request *r)
{
	return r->kind == API_READ || r->kind == API_AGENTS || r->kind == API_KEY;
}

/* Lets the request run again, with the reads that are confirmed. */
static void resume_recorded(struct step *s, struct request *r)
{
	r->is_recorded = 1;
	r->place = 0;
	request_list_move(&s->m->requests, r, REQUEST_READING);
}

static void await_commit(struct step *s, struct request *r, struct api_context *turn, int is_txn)
{
	struct manager *m = s->m;
	struct slice entry = turn->entry;
	uint64_t index = 0;
	int err = 0;

	if (is_txn) {
		err = txn_reply(turn->txn, r->uid, &(struct outcome){ turn->reply_status,
								      turn->reply_body });
		if (err == 0)
			err = txn_finish(turn->txn, &entry);
	}
	if (err == ERR_UNSUPPORTED) {
		api_error(s->fx, r->from, 400, "%s", level_rise_refusal(turn, &turn->txn->need));
		serving_finish(s, r);
		return;
	}
	if (err == 0)
		err = step_propose(s, entry, &index);
	if (err < 0) {
		if (m->disk_error)
			api_error(s->fx, r->from, 503, "the log cannot be written: %s",
				  m->disk_error);
		else
			api_error(s->fx, r->from, 503,
				  "the change cannot be written to the log: %s", err_text(err));
		serving_finish(s, r);
		return;
	}
	/* With a single manager the entry may be committed by now, but it is not applied before the
	 * disk has synced it. */
	r->place = index;
	if (is_txn)
		m->lead->user_index = index;
}

/* Proposes an entry for the audit log. It changes no object, so it need not wait for other
 * transactions. */
static void await_record(struct step *s, struct request *r, const struct audit_entry *audit)
{
	struct slice entry;
	struct txn txn;
	int err;

	txn_init(&txn, s->ev->wall_ns);
	txn_limit(&txn, &s->m->state);
	txn_add_audit(&txn, audit);
	err = txn_reply(&txn, r->uid, &(struct outcome){ .status = 200 });
	if (err == 0)
		err = txn_finish(&txn, &entry);
	request_list_move(&s->m->requests, r, REQUEST_PROPOSED);
	if (err == 0)
		err = step_propose(s, entry, &r->place);
	txn_done(&txn);
	if (err == 0)
		return;
	if (!step_is_leader(s)) {	/* the leadership is being handed over */
		serving_await_leader(s, r);
		s->m->forward_ms = s->ev->now_ms;
		return;
	}
	audit_print(s->fx, &s->m->scratch, audit);
	resume_recorded(s, r);
}

/* Tells the other manager our commit index. It answers its client's read when it has applied that
 * entry. */
static void tell_index(struct step *s, struct request *r)
{
	uint8_t index[8];
	struct peer_message message = { .kind = PEER_INDEX, .id = r->from.id,
					.body = { (char *)index, sizeof(index) } };

	bytes_put(index, sizeof(index), r->floor);
	step_send(s, r->from.manager, &message);
	request_list_end(&s->m->requests, r);
}

void requests_drop_batch(struct leadership *lead)
{
	batch_free(lead->batch);
	lead->batch = NULL;
}

void serving_run(struct step *s, struct request *r)
{
	int is_txn = r->kind == API_CHANGE;
	struct step one = *s;
	enum api_outcome outcome;
	struct api_context turn;
	struct txn txn;

	if (r->from.manager && r->ev.request.target.len == 0) {	/* PEER_READ */
		tell_index(s, r);
		return;
	}
	r->ev.now_ms = s->ev->now_ms;
	r->ev.wall_ns = s->ev->wall_ns;
	one.ev = &r->ev;
	if (is_txn) {
		txn_init(&txn, s->ev->wall_ns);
		txn_limit(&txn, &s->m->state);
	}
	step_api_turn(&one, &turn, is_txn ? &txn : NULL);
	turn.manager = r->from.manager;
	turn.request_id = r->uid;
	if (is_txn && step_is_leader(s))
		turn.batch = &s->m->lead->batch;
	if (r->is_recorded)
		turn.recording = RECORDING_DONE;
	else if (s->m->lead && !s->m->disk_error)
		turn.recording = RECORDING_DUE;
	outcome = api_request(&s->m->api, &turn, &r->ev.request);
	switch (outcome) {
	case API_UNFINISHED:
		s->m->lead->batch_id = r->uid;
		s->m->lead->users_first = 0;	/* also if the batch ends without an entry */
		break;
	case API_WAITS:
	case API_REPLIED:
		serving_finish(&one, r);
		break;
	case API_PROPOSED:
	case API_KV:
		request_list_move(&s->m->requests, r, REQUEST_PROPOSED);
		await_commit(&one, r, &turn, is_txn);
		break;
	case API_RECORD:
		await_record(&one, r, turn.audit);
		break;
	case API_LEAVE:
	case API_UNLOCK:
	case API_INIT:
	case API_JOIN:
		assert(0);	/* handled before, in run_here, or only outside a swarm */
		break;
	}
	if (is_txn)
		txn_done(&txn);
	if (turn.batch && outcome != API_UNFINISHED && s->m->lead)
		requests_drop_batch(s->m->lead);
}

static void read_later(struct step *s, struct request *r)
{
	if (raft_read(&s->m->raft, &r->place, step_update(s)) < 0) {
		serving_refuse(s, r, "this manager no longer leads: try again");
		return;
	}
	/* Our commit index now. Followers learn it from the heartbeat that confirms the read. */
	r->floor = s->m->raft.commit;
	request_list_move(&s->m->requests, r, REQUEST_READING);
	step_take(s);
}

/* Runs one change at a time: each is checked against a state that has all earlier ones applied, so
 * that two users never get the same port, name or subnet. */
static int may_run_now(const struct manager *m, const struct request *r)
{
	/* Under a hold no migration can begin, and the API says so. */
	if (m->lead->is_migrating && !migrate_is_held(&m->state))
		return 0;
	switch ((enum api_place)r->kind) {
	case API_CHANGE:
		return !leadership_has_txn(m->lead) && m->requests.stages[REQUEST_HELD].first == r;
	case API_COMMAND:
		return m->requests.stages[REQUEST_PROPOSED].count < PROPOSED_MAX;
	case API_READ:
	case API_AGENTS:
	case API_KEY:
	case API_STREAM:
	case API_HERE:
		break;
	}
	return 1;
}

void serving_lead(struct step *s, struct request *r)
{
	struct manager *m = s->m;
	const struct outcome *outcome = state_recent(&m->state, r->uid);

	r->is_recorded |= outcome && serving_is_read(r);
	if (outcome && !serving_is_read(r)) {
		api_applied(s->fx, r->from, outcome);
		serving_finish(s, r);
		return;
	}
	if (!may_run_now(m, r))
		return;
	if (serving_is_read(r))
		read_later(s, r);
	else
		serving_run(s, r);
}

int requests_may_read(const struct manager *m)
{
	const struct request *r = m->requests.stages[REQUEST_READING].first;

	return m->lead && r && r->place <= m->raft.read_confirmed;
}

void requests_reads(struct step *s)
{
	struct request_list *l = &s->m->requests.stages[REQUEST_READING];

	while (requests_may_read(s->m) && effects_room(s->fx) > EFFECTS_MAX / 4 &&
	       s->fx->arena.used < API_STEP_BYTES)
		serving_run(s, l->first);
}

void requests_local(struct step *s)
{
	struct request *next;

	for (struct request *r = s->m->requests.stages[REQUEST_LOCAL].first; r; r = next) {
		next = r->next;
		if (r->place > s->m->state.applied)
			continue;
		if (s->fx->arena.used >= API_STEP_BYTES ||
		    effects_room(s->fx) < EFFECTS_MAX / 4) {
			s->m->forward_ms = s->ev->now_ms;
			return;
		}
		serving_run(s, r);
	}
}

int requests_may_go(const struct step *s)
{
	const struct request *r = s->m->requests.stages[REQUEST_HELD].first;

	return r && step_is_leader(s) && may_run_now(s->m, r);
}

void requests_held(struct step *s)
{
	while (requests_may_go(s) && effects_room(s->fx) > EFFECTS_MAX / 2)
		serving_lead(s, s->m->requests.stages[REQUEST_HELD].first);
}

/* The client may have left, or the leadership may be about to end. */
void requests_continue(struct step *s)
{
	struct request *r = s->m->requests.stages[REQUEST_HELD].first;
	struct leadership *lead = s->m->lead;

	if (r && memcmp(&r->uid, &lead->batch_id, sizeof(r->uid)) == 0 && step_is_leader(s))
		serving_run(s, r);
	else
		requests_drop_batch(lead);
}

void requests_applied(struct step *s, uint64_t index, int err, const struct errmsg *msg)
{
	struct manager *m = s->m;
	struct request *r = m->requests.stages[REQUEST_PROPOSED].first;

	if (m->lead && m->lead->user_index == index) {
		m->lead->user_index = 0;
		m->lead->users_first = 0;
	}
	if (!r || r->place != index)
		return;
	if (err == 0 && serving_is_read(r)) {
		resume_recorded(s, r);
		return;
	}
	if (err < 0)
		api_refused(s->fx, r->from, err, msg);
	else
		api_applied(s->fx, r->from, &m->state.outcome);
	serving_finish(s, r);
}
