/*
 * The manager's step. Implements manager.h and the manager.c part of private.h.
 *
 * Easy to get wrong: replies need not wait for the disk. A user's request is answered when its
 * entry is applied; that happens after Raft has committed the entry, so it is durable on a majority
 * of the managers. Raft's messages need not wait either: Raft itself delays those that depend on
 * records that are not durable yet.
 */
#include "applets/manager/private.h"
#include <assert.h>
#include <string.h>
#include "applets/manager/api/audit.h"
#include "applets/manager/mounts/whole_copy.h"
#include "base/mem.h"
#include "base/timefmt.h"
#include "codec/metrics.h"
#include "applets/lib/model/window.h"

enum {
	STOP_MS = 2000,		/* to hand over the leadership and answer open requests */
	STOP_LEAST_MS = 100,	/* for requests that may be on their way on idle connections */
	OUT_MAX = 80 << 20,	/* the largest answer (SERVER_OUT_MAX) with its headers */
	OUT_MS = 10000,		/* a leaving manager waits so long to be removed from Raft's
				 * configuration */
	OUT_ALONE_MS = 1000,	/* the same without a majority, which alone can remove it */
};

struct manager *manager_new(const struct manager_config *config, uint64_t seed)
{
	struct manager *m = mem_new(sizeof(*m));

	m->config = config;
	rng_init(&m->rng, seed);
	raft_init(&m->raft, config->raft_id, rng_next(&m->rng));
	state_init(&m->state);
	api_init(&m->api, config);
	api_watch(&m->api, &m->state);
	snapshots_init(m);
	membership_init(m);
	unlock_key_init(m);
	sessions_begin(m);
	arena_init(&m->scratch);
	buf_init(&m->out, OUT_MAX);
	return m;
}

void manager_free(struct manager *m)
{
	sessions_done(m);
	leadership_free(m);
	request_list_done(&m->requests);
	snapshots_done(m);
	unlock_key_done(m);
	api_done(&m->api);
	state_done(&m->state);
	raft_done(&m->raft);
	arena_done(&m->scratch);
	buf_done(&m->out);
	mem_free(m->disk_error);
	mem_free(m);
}

int manager_recover_record(struct manager *m, uint64_t number, struct slice record,
			   struct errmsg *msg)
{
	if (raft_load_record(&m->raft, number, record) < 0)
		return errmsg_set(msg, ERR_CORRUPT, "log record %llu does not match the previous "
				  "one", (unsigned long long)number);
	levels_note_record(m, record);
	return 0;
}

int manager_is_ready(const struct manager *m)
{
	if (m->disk_error || !step_is_set_up(m))
		return 0;
	return m->lead || (m->leader && m->leader != m->raft.id && membership_is_whole(m));
}

int manager_only_reads(const struct manager *m)
{
	return m->disk_error && m->lead;
}

int manager_is_behind(const struct manager *m)
{
	const struct raft *r = &m->raft;

	return r->commit < m->shown_index ||
	       (r->commit < m->maybe_shown_index && r->commit < r->base_index + r->count);
}

const struct state *manager_state(const struct manager *m)
{
	return &m->state;
}

const struct raft *manager_raft(const struct manager *m)
{
	return &m->raft;
}

void manager_metrics(const struct manager *m, struct metrics *out)
{
	metrics_single(out, "swarm_manager_leader gauge 1 on the leader.", m->lead != NULL);
	monitor_metrics(m->api.monitor, &m->state, m->ahead_ns, out);
}

/* ---- called by the other files --------------------------------------------------- */

int step_propose(struct step *s, struct slice entry, uint64_t *index)
{
	int err = raft_propose(&s->m->raft, entry, index, step_update(s));

	if (err == 0)
		step_take(s);
	return err;
}

/* ---- log and state ---------------------------------------------------------------- */

static void note_change(void *context, const struct change *change)
{
	struct manager *m = context;

	m->members.purge_due |= change->kind == OBJECT_NODE;
	if (change->kind == OBJECT_VOLUME && !change->object)
		whole_copy_forget(&m->state, change->old);
	if (m->lead)	/* its draft borrows the objects */
		requests_drop_batch(m->lead);
	api_changed(&m->api, change);
	monitor_note(&m->api, &m->state, change, change->time_ns >= m->started_ns);
	if (m->lead && !m->config->is_safe_mode)	/* a new leader checks all objects anyway */
		leadership_note(m->lead, change);
}

/* Each manager logs the audit log's new entries, unless it only repeats its log after a start. */
static void print_audit_entry(struct step *s, uint64_t number)
{
	struct manager *m = s->m;
	const struct audit_entry entry = audit_log_at(&m->state.audit, number);

	if (entry.time_ns >= m->started_ns && effects_room(s->fx) > EFFECTS_MAX / 2)
		audit_print(s->fx, &m->scratch, &entry);
}

static void apply_entry(struct step *s, const struct raft_entry *e)
{
	struct manager *m = s->m;
	const uint64_t audited = m->state.audit.last;
	struct errmsg msg = { { 0 } };
	int err = 0;

	if (e->index <= m->state.applied)
		return;
	if (e->kind == RAFT_COMMAND)
		err = state_apply(&m->state, e->index, e->data, note_change, m, &msg);
	else
		m->state.applied = e->index;
	if (err == ERR_UNSUPPORTED) {
		levels_stop(s, &msg);
		return;
	}
	if (err == ERR_INVALID)
		effects_log(s->fx, LOG_ERROR, "log entry %ju is invalid, and has no effect: %s",
			    e->index, msg.text);
	for (uint64_t n = audited + 1; n <= m->state.audit.last; n++)
		print_audit_entry(s, n);
	if (m->lead)
		leadership_applied(m, e->index, err);
	unlock_key_run(s);	/* before the reply: after "autolock is on" this manager must be
				 * locked, too */
	if (e->kind == RAFT_COMMAND)
		requests_applied(s, e->index, err, &msg);
}

static void take_sends(struct step *s, const struct raft_send *send)
{
	for (; send; send = send->next) {
		if (membership_is_up(s->m, send->message.to) &&
		    levels_may_send(s->m, &send->message))
			step_send_raft(s, &send->message);
	}
}

void step_take(struct step *s)
{
	struct manager *m = s->m;
	/* apply_entry may call Raft again, which overwrites s->update: so work on a copy. */
	const struct raft_update u = s->update;

	s->update = (struct raft_update){ 0 };
	for (struct raft_append *a = u.append; a; a = a->next) {
		levels_note_record(m, a->body);
		levels_mark(s);
		effects_add(s->fx, EFFECT_WAL_APPEND)->wal_append =
			(struct effect_wal_append){ a->number, a->body };
	}
	take_sends(s, u.send);
	if (m->raft.flush_due && !m->flushing) {
		m->flushing = 1;
		effects_add(s->fx, EFFECT_FLUSH);
	}
	for (uint32_t i = 0; i < u.committed_count && !m->levels.is_stopped; i++)
		apply_entry(s, &u.committed[i]);
	if (u.piece_drop)
		snapshots_drop(s);
	if (u.piece)
		snapshots_piece(s, u.piece);
	for (const struct raft_want *w = u.want; w; w = w->next)
		snapshots_want(s, w);
	if (u.outdated && u.outdated->type == RAFT_HAD)
		membership_outdated(s, u.outdated);
	else if (u.outdated)
		outdated_forked(s);
	if (u.config_changed)
		membership_connect(s);
	if (u.role_changed)
		leadership_changed(s);
	if (u.config_changed || u.role_changed || membership_is_settled(m))
		membership_view(s);
}

/* Never retries a failed write: afterwards the content of the disk is not known. Hands over the
 * leadership; the node still answers reads, and the driver restarts it from its disk when the
 * disk is writable again. */
static void on_disk_failed(struct step *s)
{
	struct manager *m = s->m;
	const int had_stopped = m->disk_error != NULL;
	struct effect_restart *x;

	mem_free(m->disk_error);
	m->disk_error = mem_new(s->ev->wal_failed.why.len + 1);
	memcpy(m->disk_error, s->ev->wal_failed.why.data, s->ev->wal_failed.why.len);
	raft_disk_failed(&m->raft, step_update(s));
	step_take(s);
	effects_log(s->fx, LOG_ERROR, "the log cannot be written: %s; this node accepts no changes "
		    "until it can", m->disk_error);
	if (!had_stopped)
		leadership_keep_reading(s);
	x = &effects_add(s->fx, EFFECT_RESTART)->restart;
	x->why = arena_copy(&s->fx->arena, s->ev->wal_failed.why);
}

/* A read with ?stale must not show an older state than before the restart. */
static void load_earlier_commit(struct manager *m, const struct event_start *ev)
{
	if (m->config->begin != RAFT_JOIN) {	/* it is about to commit its whole log */
		m->shown_index = m->raft.base_index + m->raft.count;
		return;
	}
	if (!raft_load_commit(&m->raft, ev->commit, ev->commit_term) || !ev->is_commit_exact)
		m->maybe_shown_index = m->raft.base_index + m->raft.count;
	m->shown_index = ev->commit;
}

static void on_start(struct step *s)
{
	struct manager *m = s->m;
	int err;

	m->started_ns = s->ev->wall_ns;
	unlock_key_start(m);
	load_earlier_commit(m, &s->ev->start);
	err = raft_start(&m->raft, s->ev->start.record, m->config->begin, m->members.about,
			 step_update(s));
	if (err < 0) {
		effects_log(s->fx, LOG_ERROR, "%s: restore the data folder from a backup",
			    err == ERR_LIMIT ?
			    "the log's term or last index is impossibly high" :
			    "records are missing between the snapshot and the log");
		effects_add(s->fx, EFFECT_EXIT)->exit.status = 1;
		return;
	}
	step_take(s);
	membership_connect(s);
	membership_view(s);
}

static void on_peer_message(struct step *s)
{
	struct manager *m = s->m;
	struct raft_message message;
	struct peer_message p;

	if (peer_message_parse(s->ev->peer_message.body, &p) < 0)
		return;
	if (!membership_hears(s, &p)) {
		if (p.kind == PEER_REPORT)	/* a former manager's sessions tell nothing */
			sessions_peer_down(s, s->ev->peer_message.id);
		return;
	}
	if (!levels_hears(s, p.kind))
		return;
	if (p.kind != PEER_RAFT && s->ev->peer_message.body.len >= WINDOW_PIECE_MAX)
		raft_crowded(&m->raft, s->ev->now_ms);
	switch (p.kind) {
	case PEER_RAFT:
		if (raft_message_parse(&s->fx->arena, p.body, &message) < 0)
			return;
		membership_raft(s, s->ev->peer_message.id, &message);
		break;
	case PEER_JOIN:
	case PEER_LEAVE:
		membership_wish(s, &p);
		break;
	case PEER_LEFT:
		membership_left(s, p.id);
		break;
	case PEER_ASK_LEADER:
		membership_ask_leader(s, &p);
		break;
	case PEER_MEMBERS:
		outdated_told(s, &p);
		break;
	case PEER_LEVEL:
		levels_told(s, &p);
		break;
	case PEER_CLOCK:
		clocks_told(s, &p);
		break;
	case PEER_CONFIRMED:
		idle_copies_told(s, &p);
		break;
	case PEER_LEADING:
		if (s->ev->peer_message.id == m->leader)
			leadership_seek(s);
		break;
	case PEER_REQUEST:
	case PEER_GONE:
	case PEER_REPLY:
	case PEER_CHUNK:
	case PEER_READ:
	case PEER_INDEX:
	case PEER_SENT:
		requests_peer(s, s->ev->peer_message.id, &p);
		break;
	case PEER_SESSION_UP:
	case PEER_SESSION_DOWN:
	case PEER_REPORT:
	case PEER_ORDER:
	case PEER_SESSION_DROP:
		sessions_peer(s, s->ev->peer_message.id, &p);
		break;
	}
}

static void on_peer(struct step *s, uint64_t peer, int up)
{
	struct manager *m = s->m;

	if (up) {
		membership_up(s, peer);
		raft_peer_up(&m->raft, peer, step_update(s));
		step_take(s);
		if (peer == m->leader)
			leadership_seek(s);
	} else {
		membership_down(s, peer);
		sessions_peer_down(s, peer);
		if (s->ev->peer_down.is_silent)
			sessions_peer_silent(s, peer);
		requests_peer_down(s, peer);
		raft_peer_down(&m->raft, peer, step_update(s));
		step_take(s);
	}
	membership_view(s);
}

/* ---- leaving -------------------------------------------------------------------------- */

void step_leave(struct step *s)
{
	if (leaving_begin(&s->m->leaving, s->ev, OUT_MS + LEAVE_MS, s->fx))
		s->m->members.ask_ms = 0;
}

/* Returns 1 if a leaving manager should still wait for the others. */
static int may_be_removed(struct step *s)
{
	uint64_t until_ms = s->m->leaving.deadline_ms - LEAVE_MS;
	struct api_context turn;

	step_api_turn(s, &turn, NULL);
	if (!api_has_majority(&turn))
		until_ms -= OUT_MS - OUT_ALONE_MS;
	if (s->ev->now_ms < until_ms)
		return 1;
	effects_log(s->fx, LOG_WARNING, "leaving: the other managers did not remove this one in "
		    "time; there, run 'swarmbox node demote' and 'swarmbox node rm'");
	return 0;
}

/* First leaves Raft's configuration (afterwards no manager would answer), then has our agent remove
 * its containers. */
static void run_leave(struct step *s)
{
	struct manager *m = s->m;

	leaving_run(&m->leaving, s->ev->now_ms, s->fx);
	if (!m->leaving.deadline_ms || m->leaving.ended)
		return;
	if (!m->leave_asked) {
		if (!membership_leave(s) && may_be_removed(s))
			return;
		m->leave_asked = 1;
		m->leaving.deadline_ms = s->ev->now_ms + LEAVE_MS;
		m->members.ask_ms = 0;
	}
	/* The agent may have opened a new session since the last order. */
	for (struct agent_session *r = m->sessions.first; r; r = r->next) {
		if (!sessions_is_own(m, r->at.id) || r->told_leave)
			continue;
		leaving_order(r->at.id, s->fx);
		r->told_leave = 1;
	}
}

/* Passes our agent's messages on, except "left", for which run_leave waits. */
static void on_session_message(struct step *s)
{
	struct manager *m = s->m;
	struct session_report report;

	if (!m->leave_asked || !sessions_is_own(m, s->ev->session_message.id) ||
	    model_parse(&m->scratch, &session_report_table, MODEL_STORE,
			s->ev->session_message.body, &report, NULL) < 0 ||
	    !leaving_report(&m->leaving, &report, s->fx))
		sessions_message(s);
}

/* ---- the step --------------------------------------------------------------------------- */

static void on_stop(struct step *s)
{
	struct manager *m = s->m;

	if (m->stop_ms)
		return;
	m->stop_ms = s->ev->now_ms + STOP_MS;
	m->stop_after_ms = m->raft.config.count > 1 ? s->ev->now_ms + STOP_LEAST_MS : 0;
	m->stop_led = m->lead && m->raft.config.count > 1;
	/* Fails if there is no other manager. */
	(void)raft_transfer(&m->raft, 0, step_update(s));
	step_take(s);
}

/* Exits when the leadership is handed over, our vote for the next leader is given, and all requests
 * are answered. */
static void run_stop(struct step *s)
{
	struct manager *m = s->m;
	int busy = m->requests.count > 0 || m->api.listings.count > 0 ||
		   s->ev->now_ms < m->stop_after_ms ||
		   (m->stop_led && (!m->leader || m->leader == m->raft.id));

	if (m->stop_ms && (!busy || s->ev->now_ms >= m->stop_ms || m->disk_error))
		effects_add(s->fx, EFFECT_EXIT);
}

static void take_raft_event(struct step *s)
{
	struct raft *r = &s->m->raft;

	switch ((int)s->ev->kind) {
	case EVENT_TIMER:
		raft_tick(r, step_update(s));
		break;
	case EVENT_FLUSH:
		s->m->flushing = 0;
		raft_flush(r, step_update(s));
		break;
	case EVENT_WAL_DONE:
		raft_persisted(r, s->ev->wal_done.record, step_update(s));
		break;
	}
	step_take(s);
}

static void dispatch_event(struct step *s)
{
	switch (s->ev->kind) {
	case EVENT_START: on_start(s); break;
	case EVENT_TIMER:
	case EVENT_FLUSH:
	case EVENT_WAL_DONE: take_raft_event(s); break;
	case EVENT_WAL_FAILED: on_disk_failed(s); break;
	case EVENT_SNAPSHOT_SAVED:
		snapshots_saved(s);
		break;
	case EVENT_SNAPSHOT_FAILED:
		snapshots_failed(s);
		break;
	case EVENT_SNAPSHOT_PIECE:
		snapshots_read(s);
		break;
	case EVENT_SNAPSHOT_STORED:
		snapshots_stored(s);
		break;
	case EVENT_PEER_UP: on_peer(s, s->ev->peer_up.id, 1); break;
	case EVENT_PEER_DOWN: on_peer(s, s->ev->peer_down.id, 0); break;
	case EVENT_PEER_MESSAGE: on_peer_message(s); break;
	case EVENT_REMOVED: outdated_removed(s); break;
	case EVENT_REQUEST:
		requests_request(s);
		break;
	case EVENT_REQUEST_SENT:
		requests_sent(s, s->ev->request_sent.id);
		break;
	case EVENT_REQUEST_GONE:
		requests_gone(s, s->ev->request_gone.id);
		break;
	case EVENT_SESSION_UP:
		sessions_up(s);
		break;
	case EVENT_SESSION_DOWN:
		sessions_down(s);
		break;
	case EVENT_SESSION_MESSAGE: on_session_message(s); break;
	case EVENT_STOP: on_stop(s); break;
	case EVENT_ENGINE_REPLY:
	case EVENT_ENGINE_DATA:
	case EVENT_PROCESSES:
	case EVENT_PORTS_STATUS:
	case EVENT_TRAFFIC:
	case EVENT_REQUESTS:
	case EVENT_TASK_FILES:
	case EVENT_PUBLISHED:
	case EVENT_LINKS:
	case EVENT_NETWORK_DONE:
	case EVENT_FIREWALL:
	case EVENT_SILENT:
	case EVENT_CONNECTED:
	case EVENT_SOCKETS:
	case EVENT_TRANSFER_ASKED:
	case EVENT_TRANSFER_DONE:
	case EVENT_STORED:
	case EVENT_CHECKED:
		break;		/* the worker's */
	}
}

static void run_api(struct step *s)
{
	struct api_context turn;

	if (!api_is_due(&s->m->api, s->ev->now_ms))
		return;
	step_api_turn(s, &turn, NULL);
	if (s->ev->kind == EVENT_TIMER) {
		api_listings(&s->m->api, &turn);
		view_run(&s->m->api, &turn);
	}
	api_due(&s->m->api, &turn, s->ev->now_ms);
	api_follow(&s->m->api, &turn);
}

static void request_timer(struct step *s)
{
	struct manager *m = s->m;
	uint64_t next = m->raft.deadline_ms;

	next = step_sooner(next, leadership_deadline_ms(s));
	if (requests_may_go(s) || requests_may_read(m))
		next = s->ev->now_ms;
	next = step_sooner(next, m->leaving.deadline_ms);
	next = step_sooner(next, m->stop_ms && s->ev->now_ms < m->stop_after_ms ?
				 m->stop_after_ms : m->stop_ms);
	next = step_sooner(next, m->forward_ms);
	next = step_sooner(next, step_sooner(m->members.ask_ms, m->members.alone_ms));
	next = step_sooner(next, sessions_deadline_ms(m));
	next = step_sooner(next, api_deadline(&m->api));	/* 1 = at once */
	effects_add(s->fx, EFFECT_TIMER)->timer.deadline_ms = next;
}

/* Returns this host's time, but never an earlier one than the swarm has used, because tasks and
 * updates are ordered by it. While the clock is behind, the swarm's time follows the monotonic
 * clock: a step from 1970 to nearly the right time must not be added to it. A leader keeps its
 * lead through an idle time, or a copy would seem younger than it is. */
static int64_t swarm_time(struct manager *m, const struct event *ev)
{
	const int64_t steady_ns = m->time_ns + (int64_t)(ev->now_ms - m->time_ms) * MS_NS;
	/* The two clocks are read at different moments, so a small difference is no jump. */
	const int has_kept_up =
		ev->wall_ns >= m->time_ns && ev->wall_ns + SECOND_NS / 2 >= steady_ns;

	if (ev->wall_ns >= m->state.time_ns && (!m->lead || has_kept_up))
		m->time_ns = ev->wall_ns;
	else if (m->time_ns < m->state.time_ns)
		m->time_ns = m->state.time_ns;
	else
		m->time_ns = steady_ns;
	/* Of two tasks with one time stamp, the older task might count as its slot's newest. */
	if (m->time_ns == m->state.time_ns && ev->wall_ns < m->time_ns)
		m->time_ns++;
	m->time_ms = ev->now_ms;
	m->ahead_ns = m->time_ns - ev->wall_ns;
	return m->time_ns;
}

void manager_step(struct manager *m, const struct event *event, struct effects *fx)
{
	struct event own = *event;
	struct step s = { .m = m, .ev = &own, .fx = fx };

	own.wall_ns = swarm_time(m, event);
	arena_reset(&m->scratch);
	dispatch_event(&s);
	if (m->leaving.ended)
		return;
	run_leave(&s);
	if (m->leaving.ended)
		return;
	own.wall_ns = swarm_time(m, event);	/* the event may have applied later entries */
	clocks_run(&s);
	leadership_run(&s);
	membership_run(&s);
	if (m->forward_ms && own.now_ms >= m->forward_ms)
		requests_forward(&s);
	requests_local(&s);
	membership_purge(&s);
	sessions_run(&s);
	run_api(&s);
	unlock_key_run(&s);
	levels_mark(&s);
	snapshots_save(&s);
	requests_outgoing(&s);
	run_stop(&s);
	request_timer(&s);
}
