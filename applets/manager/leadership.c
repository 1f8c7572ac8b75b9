/*
 * Implements the leadership part of private.h.
 *
 * Easy to get wrong: Raft's leader does not lead the swarm at once, but only when its state has
 * every committed entry (raft_is_ready). Until then requests wait, because no manager can answer
 * them.
 */
#include "applets/manager/private.h"
#include "applets/manager/transfers/doomed_images.h"
#include "applets/manager/api/level_rise.h"
#include "base/mem.h"
#include "base/timefmt.h"

enum { MIGRATION_RETRY_MS = 1000 };	/* if the log has not taken its change */

/* Returns the swarm's time if our clock is behind it, else 0. Such a clock cannot tell how long the
 * swarm has had no leader. */
static int64_t find_gap_ns(const struct step *s)
{
	const int64_t logged_ns = s->m->state.time_ns;
	const int64_t now_ns = s->ev->wall_ns > logged_ns ? s->ev->wall_ns : logged_ns;

	return s->ev->wall_ns - s->m->ahead_ns + SECOND_NS < now_ns ? now_ns : 0;
}

static void begin_leadership(struct step *s)
{
	struct manager *m = s->m;
	const struct peer_message leading = { .kind = PEER_LEADING };

	m->lead = mem_new(sizeof(*m->lead));
	m->lead->pass_due = 1;
	m->lead->began_ms = s->ev->now_ms;
	m->lead->is_migrating = migrate_is_due(&m->state) && !m->config->is_safe_mode;
	m->lead->migration = migrate_begin(&m->state);
	if (migrate_is_held(&m->state))
		effects_log(s->fx, LOG_ERROR, "%s", level_rise_held(&m->state, &m->scratch));
	orchestrator_init(&m->lead->orchestrator);
	if (!m->config->is_safe_mode)
		orchestrator_all(&m->lead->orchestrator, &m->state);
	assignments_init(&m->lead->assignments);
	m->lead->orchestrator.volumes.era = m->lead->assignments.transfers.era =
		m->raft.hard.term / RAFT_FORCE_TERMS + 1;
	m->lead->orchestrator.volumes.gap_ns = find_gap_ns(s);
	m->lead->assignments.transfers.pushed = &m->lead->orchestrator.pushed;
	m->lead->offsite.era = m->lead->orchestrator.volumes.era;
	m->lead->offsite.node_id = m->config->node_id;
	autoscaler_init(&m->lead->autoscaler);
	audit_outcomes_init(&m->lead->outcomes);
	map_init(&m->lead->returning);
	reports_init(&m->lead->reports, &m->lead->assignments);
	for (struct map_entry *e = state_first(&m->state, OBJECT_NODE); e; e = map_next(e))
		monitor_absent(m->api.monitor, e->key.data, s->ev->wall_ns);
	reports_lead(&m->lead->reports, &m->state, s->ev->now_ms);
	for (uint32_t i = 0; i < m->members.up_count; i++)
		step_send(s, m->members.up[i].id, &leading);
}

void leadership_free(struct manager *m)
{
	struct leadership *lead = m->lead;

	m->lead = NULL;
	if (!lead)
		return;
	requests_drop_batch(lead);
	map_done(&lead->returning);
	reports_done(&lead->reports);
	assignments_done(&lead->assignments);
	backup_loop_done(&lead->offsite);
	audit_outcomes_done(&lead->outcomes);
	autoscaler_done(&lead->autoscaler);
	orchestrator_done(&lead->orchestrator);
	mem_free(lead);
}

static void end_leadership(struct step *s)
{
	sessions_lost(s);
	leadership_free(s->m);
	requests_lost(s);
	effects_log(s->fx, LOG_INFO, "no longer leading the swarm");
}

void leadership_seek(struct step *s)
{
	sessions_leader(s);
	s->m->forward_ms = s->ev->now_ms;
}

void leadership_keep_reading(struct step *s)
{
	struct manager *m = s->m;
	const int has_all_entries = raft_commit_alone(&m->raft, step_update(s));

	step_take(s);
	if (!has_all_entries || m->levels.is_stopped || !step_is_set_up(m))
		return;
	begin_leadership(s);
	membership_view(s);
	leadership_seek(s);
}

void leadership_changed(struct step *s)
{
	static const char *const roles[] = { "follower", "pre-candidate", "candidate", "leader" };
	struct manager *m = s->m;
	int ready = raft_is_ready(&m->raft);
	uint64_t leader = m->raft.leader;

	effects_log(s->fx, LOG_DEBUG, "election: term %llu: this manager (%llx) is %s%s, leader "
		    "%llx", (unsigned long long)m->raft.hard.term, (unsigned long long)m->raft.id,
		    roles[m->raft.role], ready ? " and ready" : "", (unsigned long long)leader);
	if (m->lead && !ready) {
		end_leadership(s);
	} else if (!m->lead && ready) {
		begin_leadership(s);
		effects_log(s->fx, LOG_INFO, "leading the swarm in term %llu",
			    (unsigned long long)m->raft.hard.term);
	}
	if (leader == m->raft.id && !ready)
		leader = 0;
	if (leader == m->leader && m->raft.hard.term == m->leader_term)
		return;
	m->leader = leader;
	m->leader_term = m->raft.hard.term;
	m->forward_ms = s->ev->now_ms;
	if (leader)
		leadership_seek(s);
}

/* ---- the leader's own transactions --------------------------------------------------- */

void leadership_note(struct leadership *lead, const struct change *change)
{
	orchestrator_note(&lead->orchestrator, change);
	assignments_note(&lead->assignments, change);
	backup_loop_note(&lead->offsite, change);
	autoscaler_note(&lead->autoscaler, change);
	rollout_status_note(&lead->verdicts, change);
	lead->changes++;
	lead->pass_due = 1;
}

void leadership_applied(struct manager *m, uint64_t index, int err)
{
	struct leadership *lead = m->lead;

	if (lead->own_index != index)
		return;
	lead->own_index = 0;
	lead->pass_due = 1;
	lead->users_first = 1;
	if (err < 0)
		orchestrator_refused(&lead->orchestrator, &m->state);
}

static int may_run_pass(const struct step *s)
{
	return step_is_leader(s) && !leadership_has_txn(s->m->lead) &&
	       !s->m->lead->is_migrating && !s->m->config->is_safe_mode;
}

/* Returns when the control loops must run again although nothing has changed; 0 = never. */
static uint64_t next_pass_ms(const struct step *s, const struct pass *pass)
{
	if (!pass->next_ns)
		return 0;
	if (pass->next_ns <= s->ev->wall_ns)
		return s->ev->now_ms + 1;
	return s->ev->now_ms + 1 + (uint64_t)((pass->next_ns - s->ev->wall_ns) / MS_NS);
}

static void propose_pass(struct step *s, struct txn *txn)
{
	struct leadership *lead = s->m->lead;
	struct slice entry;
	uint64_t index;
	int err;

	if (txn->count == 0 && txn->audits.count == 0)
		return;
	err = txn_finish(txn, &entry);
	if (err == ERR_UNSUPPORTED)
		effects_log(s->fx, LOG_ERROR, "the leader's own change is not stored: %s needs "
			    "level %u", txn->need.what, txn->need.level);
	if (err == 0 && step_propose(s, entry, &index) == 0)
		lead->own_index = index;
	else
		orchestrator_refused(&lead->orchestrator, &s->m->state);
}

static struct pass begin_pass(struct step *s, struct txn *txn)
{
	return (struct pass){
		.state = &s->m->state,
		.sessions = &s->m->lead->assignments,
		.rng = &s->m->rng,
		.arena = &s->m->scratch,
		.wall_ns = s->ev->wall_ns,
		.ahead_ns = s->m->ahead_ns,
		.txn = txn,
		.fx = s->fx,
	};
}

static bool is_pass_due(const struct step *s)
{
	const struct leadership *lead = s->m->lead;

	return lead->pass_due || (lead->pass_ms && s->ev->now_ms >= lead->pass_ms);
}

static bool may_migrate(const struct manager *m)
{
	return m->lead->is_migrating && !leadership_has_txn(m->lead) && !migrate_is_held(&m->state);
}

/* A leader whose disk has failed runs it, too: mostly there is nothing to write. */
static void run_migration(struct step *s)
{
	struct leadership *lead = s->m->lead;
	struct pass pass;
	struct txn txn;

	if (!may_migrate(s->m) || !is_pass_due(s))
		return;
	txn_init(&txn, s->ev->wall_ns);
	txn_limit(&txn, &s->m->state);
	pass = begin_pass(s, &txn);
	lead->is_migrating = !migrate_run(&lead->migration, &pass);
	lead->pass_due = !lead->is_migrating;
	lead->pass_ms = lead->is_migrating ? s->ev->now_ms + MIGRATION_RETRY_MS : 0;
	if (txn_is_full(&txn))
		effects_log(s->fx, LOG_ERROR, "a migration's change is too large for the log");
	propose_pass(s, &txn);
	txn_done(&txn);
}

/* Writes agents' reports and the control loops' decisions into one transaction. */
static void run_pass(struct step *s)
{
	struct manager *m = s->m;
	struct leadership *lead = m->lead;
	const struct revision *failed;
	struct api_context view;
	struct pass pass;
	struct txn txn;

	if (!may_run_pass(s) || !is_pass_due(s))
		return;
	lead->pass_due = 0;
	lead->owes_assignments = state_is_large(&m->state);
	step_api_turn(s, &view, NULL);
	reports_settle(&lead->reports, &view, m->config, &m->state);
	txn_init(&txn, s->ev->wall_ns);
	txn_limit(&txn, &m->state);
	view.txn = &txn;
	pass = begin_pass(s, &txn);
	failed = rollout_status_run(&lead->verdicts, &pass);
	if (failed && txn.count == 0) {		/* a rollback needs a transaction of its own */
		rollback_failed(&m->api, &view, failed);
		propose_pass(s, &txn);
		txn_done(&txn);
		return;
	}
	lead->pass_ms = next_pass_ms(s, &pass);
	reports_write(&lead->reports, &view, m->config, s->ev->now_ms);
	if (state_cluster(&m->state)) {
		orchestrator_run(&lead->orchestrator, &pass);
		autoscaler_run(&lead->autoscaler, &lead->assignments, &pass);
		backup_loop_run(&lead->offsite, &pass);
		audit_outcomes_run(&lead->outcomes, &pass);
	}
	levels_raise(s, &view);
	logins_follow_clock(&view);
	if (state_cluster(&m->state))
		doomed_images_run(&lead->orchestrator.pushed, &pass);
	lead->pass_ms = step_sooner(lead->pass_ms, next_pass_ms(s, &pass));
	lead->pass_ms = step_sooner(lead->pass_ms, reports_deadline_ms(&lead->reports));
	propose_pass(s, &txn);
	txn_done(&txn);
}

/* ---- the step ------------------------------------------------------------------------ */

static int may_assign(const struct manager *m)
{
	return m->leaving.deadline_ms == 0 && !m->lead->is_migrating && !m->config->is_safe_mode;
}

static void run_assignments(struct step *s)
{
	struct manager *m = s->m;

	if (!may_assign(m))
		return;
	assignments_run(&m->lead->assignments, &m->state, s->fx);
	sessions_prove(s);
}

/* Returns true if a pass or a piece of a batch has put off work of run_assignments. */
static bool is_owed_work_due(const struct leadership *lead)
{
	if (!lead->owes_assignments)
		return false;
	return assignments_is_due(&lead->assignments) || lead->assignments.doubts || lead->proof;
}

/* In a large swarm, a step does one thing: it applies changes, or runs a pass or a piece of a
 * batch, or sends assignments. These get their turn after each pass and each piece. */
void leadership_run(struct step *s)
{
	enum { CHANGES_PER_STEP = 100 };	/* about a millisecond to apply them */
	struct manager *m = s->m;
	int must_wait;

	if (!m->lead)
		return;
	requests_reads(s);
	must_wait = m->lead->changes > (state_is_large(&m->state) ? 0 : CHANGES_PER_STEP) ||
		    m->lead->has_report;
	m->lead->has_report = 0;
	m->lead->changes = 0;
	/* The timer's step follows at once. Before it, a large change gets its reply, and the loop
	 * reads more reports: with a pass for each report, thousands of agents would wait. */
	if (must_wait)
		return;
	if (is_owed_work_due(m->lead)) {
		m->lead->owes_assignments = false;
		run_assignments(s);
		return;
	}
	m->lead->owes_assignments = false;
	if (m->lead->batch && s->ev->kind == EVENT_TIMER) {
		m->lead->owes_assignments = true;
		requests_continue(s);
		return;
	}
	run_migration(s);
	if (m->lead->users_first)
		requests_held(s);
	run_pass(s);
	requests_held(s);
	if (!m->lead->owes_assignments)
		run_assignments(s);
}

uint64_t leadership_deadline_ms(const struct step *s)
{
	const struct manager *m = s->m;
	const struct leadership *lead = m->lead;

	if (!lead)
		return 0;
	if (lead->batch || is_owed_work_due(lead))
		return s->ev->now_ms;
	if (may_assign(m) && assignments_is_due(&lead->assignments))
		return s->ev->now_ms;
	if (!may_migrate(m) && !may_run_pass(s))
		return 0;
	return lead->pass_due ? s->ev->now_ms : lead->pass_ms;
}
