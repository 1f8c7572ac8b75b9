/*
 * Agents' sessions. Implements the sessions part of private.h; see also model/session.h.
 *
 * An agent may connect to any manager, which passes the session on to the leader.
 *
 * Easy to get wrong: a session belongs to one leadership. After a change of the leader every agent
 * must open a new session, because the new leader does not know what the old one sent. The manager
 * restarts the sessions in groups, since each new one costs the leader a message with all tasks of
 * its node.
 */
#include <string.h>
#include <stdio.h>
#include "applets/manager/dispatch/recipient.h"
#include "applets/manager/health/tool_images.h"
#include "applets/manager/private.h"
#include "base/mem.h"
#include "codec/frames.h"
#include "codec/json.h"
#include "applets/lib/net/netmap.h"
#include "applets/lib/model/older.h"

enum {
	RESTARTS_AT_ONCE = 128,
	AGENTS_ALONE_MS = 5000,	/* an election takes well under a second */
	AGENTS_ALONE_MAX_MS = 40000,
	RESTARTS_EVERY_MS = 10,	/* lets reports pass between two groups */
};

static struct agent_session *find_session_at(const struct manager *m, struct address at)
{
	return map_get(&m->sessions.all, address_key(&at));
}

/* Appends the session to the list of local ones, as part of the current leadership. */
static void link_local(struct manager *m, struct agent_session *r)
{
	struct sessions *all = &m->sessions;

	r->leadership = all->leadership;
	r->next = NULL;
	r->previous = all->last;
	if (r->previous)
		r->previous->next = r;
	else
		all->first = r;
	all->last = r;
}

static void unlink_local(struct manager *m, struct agent_session *r)
{
	struct sessions *all = &m->sessions;

	if (r->previous)
		r->previous->next = r->next;
	else
		all->first = r->next;
	if (r->next)
		r->next->previous = r->previous;
	else
		all->last = r->previous;
}

static struct agent_session *add_session(struct manager *m, struct address at,
					 struct slice node_id)
{
	struct agent_session *r = mem_new(sizeof(*r));

	r->at = at;
	snprintf(r->node_id, sizeof(r->node_id), "%.*s", SLICE_ARGS(node_id));
	(void)map_set(&m->sessions.all, address_key(&at), r);
	if (!at.manager)
		link_local(m, r);
	return r;
}

static void forget_session(struct manager *m, struct agent_session *r)
{
	if (r->to)
		assignments_down(&m->lead->assignments, r->to);
	if (m->lead)
		duplicate_sessions_forget(&m->lead->assignments.rivals, r->at);
	(void)map_remove(&m->sessions.all, address_key(&r->at));
	if (!r->at.manager)
		unlink_local(m, r);
	mem_free(r);
}

void sessions_begin(struct manager *m)
{
	map_init(&m->sessions.all);
}

void sessions_done(struct manager *m)
{
	struct map_entry *e;

	while ((e = map_first(&m->sessions.all)))
		forget_session(m, e->value);
	older_nodes_done(&m->sessions.older);
}

int sessions_is_own(const struct manager *m, uint64_t session)
{
	const struct agent_session *r = find_session_at(m, address_here(session));

	return r && strcmp(r->node_id, m->config->node_id) == 0;
}

/* ---- at the leader ------------------------------------------------------------------- */

/* Returns true if the session gets no assignments until this manager has proved that it leads.
 * After a disk failure, that proof never comes. */
static bool needs_proof(const struct manager *m, const struct agent_session *r)
{
	if (m->disk_error)
		return strcmp(r->node_id, m->config->node_id) != 0;
	return m->raft.config.count > 1;
}

static void serve_session(struct step *s, struct agent_session *r)
{
	struct leadership *lead = s->m->lead;

	effects_log(s->fx, LOG_DEBUG, "session %llx of node %s begins",
		    (unsigned long long)r->at.id, r->node_id);
	r->to = assignments_up(&lead->assignments, r->at, r->node_id);
	if (needs_proof(s->m, r))
		assignments_doubt(r->to);
	monitor_new_session(s->m->api.monitor, &s->m->state, r->node_id);
	(void)map_remove(&lead->returning, slice_of(r->node_id));
	reports_session_begins(&lead->reports, r->node_id, r->address);
	lead->pass_due = 1;
}

static void take_images(struct manager *m, const char *node_id, const struct session_images *in)
{
	struct transfer_plan *plan = &m->lead->assignments.transfers;

	if (pushed_report(&m->lead->orchestrator.pushed, &m->lead->orchestrator.queue, &m->state,
			  node_id, in))
		plan->is_due = plan->has_images = 1;
	if (state_cluster(&m->state) && state_cluster(&m->state)->doomed_images.count)
		m->lead->pass_due = 1;
}

static void tell_needed_images(struct step *s, const struct recipient *to, uint64_t id)
{
	struct session_needed needed = { id, pushed_needed_keys(&s->m->scratch, &s->m->state) };

	tool_images_add(&s->m->scratch, &s->m->state, &s->m->lead->assignments.netmap.routes,
			&needed.keys);
	recipient_send(to, &(struct session_order){ .needed = &needed }, s->fx);
}

static void take_node_condition(struct step *s, const char *node_id,
				const struct session_report *report)
{
	struct manager *m = s->m;
	const struct pass turn = { .state = &m->state, .arena = &m->scratch, .fx = s->fx,
				   .sessions = &m->lead->assignments, .wall_ns = s->ev->wall_ns };

	monitor_condition(m->api.monitor, &turn, node_id, report);
}

static void stop_serving(struct step *s, struct agent_session *r)
{
	struct manager *m = s->m;
	struct api_context turn;

	if (m->lead)
		duplicate_sessions_forget(&m->lead->assignments.rivals, r->at);
	if (!r->to)
		return;
	effects_log(s->fx, LOG_DEBUG, "session %llx of node %s ends",
		    (unsigned long long)r->at.id, r->node_id);
	inventory_forget(&m->lead->orchestrator.volumes, r->node_id);
	take_images(m, r->node_id, NULL);
	if (state_node(&m->state, r->node_id))
		monitor_absent(m->api.monitor, r->node_id, s->ev->wall_ns);
	reports_session_ends(&m->lead->reports, &m->state, r->node_id, s->ev->now_ms);
	step_api_turn(s, &turn, NULL);
	api_session_down(&m->api, &turn, r->at);
	assignments_down(&m->lead->assignments, r->to);
	r->to = NULL;
	m->lead->pass_due = 1;
}

/* The agent's connection has ended. */
static void lose_session(struct step *s, struct agent_session *r, int is_silent)
{
	bool was_served = r->to != NULL;

	stop_serving(s, r);
	if (is_silent && was_served)
		reports_silent(&s->m->lead->reports, r->node_id, s->ev->now_ms);
	forget_session(s->m, r);
}

static void drop_session(struct step *s, struct agent_session *r, enum session_end end)
{
	r->announced = 0;
	r->is_held = false;
	effects_add(s->fx, EFFECT_SESSION_DROP)->session_drop =
		(struct effect_session_drop){ r->at, end };
}

/* Ends the session and may free it. Its agent may open another one. */
static void end_session(struct step *s, struct agent_session *r, enum session_end end)
{
	drop_session(s, r, end);
	if (r->at.manager)
		lose_session(s, r, 0);
	else
		stop_serving(s, r);
}

/* Ends a node's old session, if it is still served: a node has at most one. */
static void end_other(struct step *s, struct address old)
{
	struct agent_session *r = find_session_at(s->m, old);

	if (!r || !r->to)
		return;
	effects_log(s->fx, LOG_WARNING, "node %s opened a new session: ending the previous one",
		    r->node_id);
	end_session(s, r, SESSION_CLOSE);
}

static void hold_rival(struct step *s, struct agent_session *r, struct address other,
		       uint64_t until_ms)
{
	struct duplicate_session rival = { .at = r->at, .address = r->address, .probed = other,
			       .until_ms = until_ms };
	const struct agent_session *first = other.id ? find_session_at(s->m, other) : NULL;

	if (first && first->to)
		first->to->is_doubted = 1;
	memcpy(rival.node_id, r->node_id, sizeof(rival.node_id));
	if (duplicate_sessions_add(&s->m->lead->assignments.rivals, &rival, s->fx) < 0)
		end_session(s, r, SESSION_CLOSE);
}

/* Returns 1 if the agent has the node id of the manager to which it is connected. */
static int is_managers_agent(const struct manager *m, const struct agent_session *r)
{
	const struct peer_up *peer = membership_peer(m, r->at.manager);

	return strcmp(r->node_id, peer ? peer->node_id : m->config->node_id) == 0;
}

static int has_other_address(const struct state *state, const struct agent_session *r)
{
	const struct node *n = state_node(state, r->node_id);
	struct ip known;

	return n && n->status.state != NODE_DOWN &&
	       ip_parse(slice_of(n->status.addr), &known) == 0 && !ip_equal(known, r->address);
}

/* Serves a new session, unless another host may be its node (dispatch/duplicate_sessions.h). A new
 * leader first gives the host at the node's known address the time to connect. */
static void admit_session(struct step *s, struct agent_session *r)
{
	const struct leadership *lead = s->m->lead;
	const struct address other = assignments_session(&lead->assignments, r->node_id);
	const uint64_t settled_ms = lead->began_ms + DUPLICATE_WAIT_MS;
	const bool is_waiting = ip_equal(r->address, WAITING_ADDRESS);

	r->is_held = false;
	older_nodes_release(&s->m->sessions.older, r->node_id);
	if (!is_waiting && is_managers_agent(s->m, r) &&
	    (!other.id || other.manager != r->at.manager)) {
		end_other(s, other);
		serve_session(s, r);
	} else if (other.id || is_waiting) {
		hold_rival(s, r, other, s->ev->now_ms + DUPLICATE_WAIT_MS);
	} else if (s->ev->now_ms < settled_ms && has_other_address(&s->m->state, r)) {
		reports_heard(&s->m->lead->reports, r->node_id);
		hold_rival(s, r, other, settled_ms);
	} else {
		serve_session(s, r);
	}
}

static void hold_session(struct step *s, struct agent_session *r)
{
	r->is_held = true;
	older_nodes_hold(&s->m->sessions.older, r->node_id, r->at);
}

/* The session of an older node waits for a description that shows its upgrade. */
static void open_session(struct step *s, struct agent_session *r, struct ip address)
{
	const struct node *n = state_node(&s->m->state, r->node_id);

	r->address = address;
	if (n && node_is_older(n))
		hold_session(s, r);
	else
		admit_session(s, r);
}

/* The winner's reports were ignored, so it must open a new session. */
static void let_rival_win(struct step *s)
{
	const struct duplicate_session *winner =
		duplicate_sessions_next(&s->m->lead->assignments.rivals);

	if (!winner || winner->until_ms > s->ev->now_ms)
		return;
	if (!ip_equal(winner->address, WAITING_ADDRESS))
		end_other(s, winner->probed);
	end_session(s, find_session_at(s->m, winner->at), SESSION_RESTART);
}

/* Returns 1 if the report is a rival's, which says nothing about the node; r may then be freed. */
static int take_rivals_report(struct step *s, struct agent_session *r,
			      const struct session_report *report)
{
	const struct address from = r->at;
	const int is_rival = !r->to || report->clone_name;

	if (r->to)
		r->to->is_doubted = 0;
	if (r->to && report->clone_name) {
		stop_serving(s, r);
		hold_rival(s, r, address_here(0), 0);
	}
	duplicate_sessions_report(&s->m->lead->assignments.rivals, from, report, s->fx);
	return is_rival;
}

static int runs_task(const struct state *s, const char *node_id, const char *task_id)
{
	const struct task *t = task_id ? state_task(s, task_id) : NULL;

	return t && t->node_id && strcmp(t->node_id, node_id) == 0;
}

/* Returns true if the report is an older node's, or its session has ended; r may then be freed. */
static bool take_older_report(struct step *s, struct agent_session *r,
			      const struct session_report *report)
{
	struct manager *m = s->m;
	const struct address at = r->at;
	const bool is_older = report->description &&
			      node_is_older(&(struct node){ .description = *report->description });

	if (r->is_held && report->description && !is_older) {
		admit_session(s, r);
		return !find_session_at(m, at);
	}
	if (r->to && is_older && state_node(&m->state, r->node_id)) {
		stop_serving(s, r);	/* an older binary was installed by hand */
		hold_session(s, r);
	}
	if (!r->is_held)
		return false;
	reports_older(&m->lead->reports, &m->state, r->node_id, report, s->ev->now_ms);
	m->lead->pass_due = 1;
	if (older_nodes_refuse(&m->sessions.older, &m->state, r->node_id, report, s->fx))
		end_session(s, r, SESSION_RESTART);
	return true;
}

/* Lets a worker know that it must wait (worker/session/older_swarm.c). */
static void tell_older_swarm(struct step *s, const struct agent_session *r)
{
	effects_send(s->fx, r->at, SLICE("{\"Node\":{}}"));
}

static void feed_control_loops(struct step *s, struct agent_session *r,
			       const struct session_report *report)
{
	struct manager *m = s->m;

	if (report->usage && runs_task(&m->state, r->node_id, report->usage->task_id)) {
		autoscaler_measured(&m->lead->autoscaler, report->usage, s->ev->wall_ns);
		monitor_usage(m->api.monitor, report->usage, s->ev->now_ms);
	}
	autoscaler_counted(&m->lead->autoscaler, r->node_id, &report->traffic, s->ev->wall_ns);
	if (report->copied)
		copies_report(&m->lead->orchestrator.volumes, &m->state, r->node_id, report->copied,
			      s->ev->wall_ns);
	if (report->holdings) {
		sizes_report(&m->api.sizes, r->node_id, report->holdings, s->ev->now_ms);
		inventory_report(&m->lead->orchestrator.volumes, r->node_id, report->holdings,
				 s->ev->wall_ns);
		copies_note_listed(&m->lead->orchestrator.volumes, &m->state, &m->scratch,
				   r->node_id, report->holdings, s->ev->wall_ns);
	}
	if (report->backup)
		backup_loop_report(&m->lead->offsite, &m->state, r->node_id, report->backup);
	if (report->images)
		take_images(m, r->node_id, report->images);
	if (report->asks_images && state_node(&m->state, r->node_id))
		tell_needed_images(s, r->to, report->asks_images);
	if (report->resync)
		assignments_resync(&m->lead->assignments, r->to);
	m->lead->pass_due = 1;
}

static void take_session_report(struct step *s, struct agent_session *r, struct slice body)
{
	struct manager *m = s->m;
	struct session_report report;
	struct api_context turn;
	struct errmsg msg = { "it has too many values" };
	struct slice bytes = { NULL, 0 };
	int err = ERR_LIMIT;

	if (!r->to && !r->is_held && !duplicate_sessions_find(&m->lead->assignments.rivals, r->at))
		return;
	m->lead->has_report = 1;
	/* Docker's client prints a node's texts as they are. Line breaks occur in certificates. */
	if (session_report_fits(body)) {
		bytes = session_cut_bytes(&body);
		err = model_parse(&m->scratch, &session_report_table, MODEL_STORE,
				  json_shown(&m->scratch, body, 1), &report, &msg);
	}
	if (err < 0 && r->is_held)
		return;		/* it would connect again at once */
	if (err < 0) {
		effects_log(s->fx, LOG_ERROR, "node %s: invalid report, so its session ends: %s",
			    r->node_id, msg.text);
		end_session(s, r, SESSION_CLOSE);
		return;
	}
	if (take_older_report(s, r, &report) || take_rivals_report(s, r, &report))
		return;
	if (report.load || report.problems || report.answers.count) {
		if (state_node(&m->state, r->node_id))
			take_node_condition(s, r->node_id, &report);
		return;
	}
	if (report.figures) {
		monitor_figures(m->api.monitor, r->node_id, report.figures, s->ev->now_ms);
		return;
	}
	if (report.round) {
		if (!m->config->is_safe_mode)
			idle_copies_report(s, r->node_id, report.round);
		return;
	}
	if (report.output) {
		report.output->bytes = bytes;
		api_output(&m->api, s->fx, r->at, report.output);
		return;
	}
	if (report.log) {
		report.log->bytes = bytes;
		step_api_turn(s, &turn, NULL);
		api_log(&m->api, &turn, r->at, report.log);
		return;
	}
	reports_limit_times(&report, s->ev->wall_ns);
	if (report.description)
		assignments_described(r->to);
	if (report.description && migrate_is_held(&m->state))
		tell_older_swarm(s, r);
	assignments_confirm(r->to, &m->state, &report.statuses);
	err = reports_report(&m->lead->reports, &m->state, r->node_id, &report);
	if (err < 0)
		effects_log(s->fx, LOG_WARNING, "node %s: ignoring a part of its report: %s",
			    r->node_id, err == ERR_DENIED ? "it is about another node's task" :
					err == ERR_INVALID ? "invalid amount of resources" :
				     "too long, or too many containers");
	if (!m->config->is_safe_mode)
		feed_control_loops(s, r, &report);
}

void sessions_prove(struct step *s)
{
	struct raft *raft = &s->m->raft;
	struct leadership *lead = s->m->lead;

	if (lead->assignments.doubts && !lead->proof &&
	    raft_read(raft, &lead->proof, step_update(s)) == 0) {
		assignments_prove(&lead->assignments);
		step_take(s);
	}
	if (lead->proof && raft->read_confirmed >= lead->proof) {
		lead->proof = 0;
		assignments_proved(&lead->assignments);
	}
}

/* ---- of agents that are connected to us ------------------------------------------------ */

/* Returns 1 if the current leader knows the session. */
static int is_announced(const struct manager *m, const struct agent_session *r)
{
	return r->announced && r->leadership == m->sessions.leadership;
}

/* Returns the node's address: an agent on this host connects through the loopback interface. */
static struct ip address_of_agent(const struct manager *m, struct slice connects_from)
{
	struct ip address = IP_ANY_V4;

	if (ip_parse(connects_from, &address) == 0 && !ip_is_loopback(address))
		return address;
	address = IP_ANY_V4;
	(void)ip_parse_port(slice_of(m->config->advertise_addr), &address, &(uint16_t){ 0 });
	return address;
}

/* Tells the current leader (maybe ourself) about the session. */
static void announce_session(struct step *s, struct agent_session *r, struct ip address)
{
	struct manager *m = s->m;
	struct peer_message message = { .kind = PEER_SESSION_UP, .id = r->at.id,
					.body = slice_of(r->node_id) };
	char text[IP_TEXT_MAX];

	message.target = slice_of(ip_format(address, text));
	r->announced = 1;
	if (m->lead)
		open_session(s, r, address);
	else if (m->leader && m->leader != m->raft.id && membership_is_up(m, m->leader))
		step_send(s, m->leader, &message);
	else
		r->announced = 0;
}

void sessions_up(struct step *s)
{
	const struct event_session_up *up = &s->ev->session_up;
	struct address at = address_here(up->id);

	if (up->node_id.len <= ID_LEN && !find_session_at(s->m, at))
		announce_session(s, add_session(s->m, at, up->node_id),
				 address_of_agent(s->m, up->address));
	if (sessions_is_own(s->m, up->id))
		monitor_stopped(s->m->api.monitor, &s->m->state, &(struct session_report){ 0 });
}

void sessions_down(struct step *s)
{
	struct manager *m = s->m;
	struct peer_message message = { .kind = PEER_SESSION_DOWN, .id = s->ev->session_down.id,
					.status = s->ev->session_down.is_silent };
	struct agent_session *r = find_session_at(m, address_here(s->ev->session_down.id));

	if (!r)
		return;
	if (!m->lead && is_announced(m, r))
		step_send(s, m->leader, &message);
	lose_session(s, r, s->ev->session_down.is_silent);
}

/* Without a leader, `health` has no other news of this node's tasks. */
static void take_unled_report(struct manager *m, struct slice body)
{
	struct session_report report;

	if (model_parse(&m->scratch, &session_report_table, MODEL_STORE, body, &report, NULL) < 0)
		return;
	if (report.has_stopped)
		monitor_stopped(m->api.monitor, &m->state, &report);
}

void sessions_message(struct step *s)
{
	struct manager *m = s->m;
	const struct event_session_message *report = &s->ev->session_message;
	struct peer_message message = { .kind = PEER_REPORT, .id = report->id,
					.body = report->body };
	struct agent_session *r = find_session_at(m, address_here(report->id));

	if (!m->leader && sessions_is_own(m, report->id))
		take_unled_report(m, report->body);
	if (!r || !is_announced(m, r))
		return;		/* the agent opens a new session when there is a leader */
	if (m->lead)
		take_session_report(s, r, report->body);
	else
		step_send(s, m->leader, &message);
}

/* ---- of agents that are connected to other managers -------------------------------------- */

static void peer_session_up(struct step *s, struct address at, const struct peer_message *message)
{
	struct slice body = message->body;
	struct ip address = IP_ANY_V4;

	if (!at.id || body.len > ID_LEN)
		return;
	(void)ip_parse(message->target, &address);
	open_session(s, add_session(s->m, at, body), address);
}

static bool is_leader_older(const struct manager *m)
{
	const struct peer_up *leader = membership_peer(m, m->leader);

	return leader && level_of_number(leader->log_level) < LEVEL_OLDEST;
}

/* Handles the leader's message for an agent that is connected to us. */
static void from_leader(struct step *s, const struct peer_message *message)
{
	struct agent_session *r = find_session_at(s->m, address_here(message->id));

	if (!r)
		return;
	if (message->kind == PEER_SESSION_DROP)
		drop_session(s, r, (enum session_end)message->status);
	else if (sessions_is_own(s->m, r->at.id) && is_leader_older(s->m))
		tell_older_swarm(s, r);
	else
		effects_send(s->fx, r->at, message->body);
}

void sessions_peer(struct step *s, uint64_t peer, const struct peer_message *message)
{
	struct manager *m = s->m;
	struct peer_message unknown = { .kind = PEER_SESSION_DROP, .id = message->id };
	struct address at = { peer, message->id };
	struct agent_session *r;

	if (message->kind == PEER_ORDER || message->kind == PEER_SESSION_DROP) {
		if (peer == m->leader && !m->lead)
			from_leader(s, message);
		return;
	}
	if (!m->lead)
		return;		/* that manager learns who leads, and its agents open new
				 * sessions */
	if (message->kind == PEER_SESSION_DOWN && message->id == 0) {
		sessions_peer_down(s, peer);
		return;
	}
	r = find_session_at(m, at);
	if (message->kind == PEER_SESSION_UP) {
		if (!r)
			peer_session_up(s, at, message);
	} else if (!r) {
		step_send(s, peer, &unknown);
	} else if (message->kind == PEER_SESSION_DOWN) {
		lose_session(s, r, message->status);
	} else {
		take_session_report(s, r, message->body);
	}
}

void sessions_peer_down(struct step *s, uint64_t peer)
{
	struct address first = { .manager = peer };
	struct map_entry *e = map_from(&s->m->sessions.all, address_key(&first)), *next;

	for (; e; e = next) {
		struct agent_session *r = e->value;

		next = map_next(e);
		if (r->at.manager != peer)
			break;
		lose_session(s, r, 0);
	}
}

void sessions_peer_silent(struct step *s, uint64_t peer)
{
	const struct raft_member *member = raft_member(&s->m->raft, peer);
	struct slice about = slice_of(member ? member->about : NULL);

	if (!s->m->lead || !member)
		return;
	reports_silent(&s->m->lead->reports, arena_str(&s->m->scratch, slice_cut(&about, ' ')),
		       s->ev->now_ms);
	s->m->lead->pass_due = 1;
}

void sessions_outgoing(struct step *s, struct effect *x)
{
	struct peer_message message = { .kind = PEER_ORDER };
	struct address to;

	if (x->kind == EFFECT_SESSION_DROP) {
		to = x->session_drop.to;
		message.kind = PEER_SESSION_DROP;
		message.status = x->session_drop.end;
	} else {
		to = x->session_send.to;
		message.body = x->session_send.body;
	}
	message.id = to.id;
	step_send_as(s, to.manager, &message, x);
}

/* ---- leaderships ----------------------------------------------------------------------- */

void sessions_leader(struct step *s)
{
	struct manager *m = s->m;
	const struct peer_message all = { .kind = PEER_SESSION_DOWN };

	m->sessions.leadership++;
	m->sessions.end = SESSION_RESTART;
	/* It may be the same leader as before, which missed that the connection was lost and that
	 * sessions have ended meanwhile. */
	if (m->leader != m->raft.id && membership_is_up(m, m->leader))
		step_send(s, m->leader, &all);
}

static int is_stale(const struct manager *m)
{
	return m->sessions.first && m->sessions.first->leadership != m->sessions.leadership;
}

uint64_t sessions_deadline_ms(const struct manager *m)
{
	const struct duplicate_session *next =
		m->lead ? duplicate_sessions_next(&m->lead->assignments.rivals) : NULL;
	uint64_t due_ms = step_sooner(is_stale(m) ? m->sessions.next_ms : 0, m->sessions.alone_ms);

	due_ms = step_sooner(due_ms, next ? next->until_ms : 0);
	return step_sooner(due_ms, m->lead ? m->lead->calls.due_ms : 0);
}

/* Without a leader this manager is useless to its agents, while another manager may have one: this
 * one may be cut off, or removed since it was away. So it closes their connections, and they try
 * others. Where no manager has a leader, they change less and less often. */
static void send_agents_away(struct step *s)
{
	struct sessions *all = &s->m->sessions;

	if (s->m->leader || s->m->lead) {
		all->alone_ms = all->alone_wait_ms = 0;
		return;
	}
	if (s->ev->now_ms < all->alone_ms)
		return;
	if (all->alone_ms) {
		all->leadership++;
		all->end = SESSION_CLOSE;
		all->next_ms = s->ev->now_ms;
	}
	/* A removed manager will never have a leader again. */
	all->alone_wait_ms = s->m->config->error || s->m->members.out || !all->alone_wait_ms ?
		AGENTS_ALONE_MS : 2 * all->alone_wait_ms;
	if (all->alone_wait_ms > AGENTS_ALONE_MAX_MS)
		all->alone_wait_ms = AGENTS_ALONE_MAX_MS;
	all->alone_ms = s->ev->now_ms + all->alone_wait_ms;
}

/* In its next session, a removed node learns of its removal as any other does. */
static void restart_removed(struct step *s)
{
	for (int i = 0; i < RESTARTS_AT_ONCE; i++) {
		const struct address at =
			older_nodes_next_removed(&s->m->sessions.older, &s->m->state);
		struct agent_session *r = find_session_at(s->m, at);

		if (!at.id)
			return;
		if (r)
			end_session(s, r, SESSION_RESTART);
	}
}

void sessions_run(struct step *s)
{
	struct sessions *all = &s->m->sessions;

	send_agents_away(s);
	if (s->m->lead) {
		let_rival_win(s);
		restart_removed(s);
		worker_calls_run(&s->m->lead->calls, &s->m->lead->assignments, &s->m->state,
				 s->ev->now_ms, s->fx);
	}
	if (!is_stale(s->m) || s->ev->now_ms < all->next_ms)
		return;
	for (int i = 0; i < RESTARTS_AT_ONCE && is_stale(s->m); i++) {
		struct agent_session *r = all->first;

		unlink_local(s->m, r);
		link_local(s->m, r);
		if (all->end == SESSION_RESTART || !sessions_is_own(s->m, r->at.id))
			drop_session(s, r, all->end);
	}
	all->next_ms = s->ev->now_ms + RESTARTS_EVERY_MS;
}

void sessions_lost(struct step *s)
{
	struct manager *m = s->m;
	struct map_entry *next;

	for (struct map_entry *e = map_first(&m->sessions.all); e; e = next) {
		struct agent_session *r = e->value;

		next = map_next(e);
		if (r->at.manager) {
			forget_session(m, r);
			continue;
		}
		if (r->to)
			assignments_down(&m->lead->assignments, r->to);
		r->to = NULL;
		r->is_held = false;
		r->announced = 0;
	}
	older_nodes_done(&m->sessions.older);
}
