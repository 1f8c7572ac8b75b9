/* Holds tasks back while their volumes change, and reports the jobs with volumes to the leader. See
 * transfer_assignment.h. */
#include "applets/worker/transfers/transfer_assignment.h"
#include "applets/lib/model/volume.h"

enum {
	/* this many refused fetches of a copy are retried without a report to the leader */
	QUIET_TRIES = 20,
	REST_MAX_MS = 20000, /* the longest pause between two snapshots */
	TOO_SLOW_MS = 300000, /* the pause after a snapshot that froze the task for too long */
	/* the first pause before a failed restore, clear or removal is retried; the leader
	 * withdraws the job if it receives the failure's report */
	CHANGE_AGAIN_MS = 2500,
	CHANGE_AGAIN_MAX_MS = 60000,
	/* a move makes another preliminary copy if the first took longer, since much has changed
	 * meanwhile */
	QUICK_DRAFT_MS = 5000,
	/* like QUICK_DRAFT_MS, for the later preliminary copies, which mostly compare files */
	QUICK_REDRAFT_MS = 600000,
	LONG_DRAFT_MS = 60000,
	DRAFTS_MAX = 3,
	/* A leader below this level treats `is_full` as a failed copy, even after a success. */
	SHORTAGE_LEVEL = 8,
};

bool volume_transfers_is_draft(const struct transfer *x)
{
	return transfer_is_move(x) && !transfer_is_final(x);
}

bool volume_transfers_freezes(const struct transfer *x)
{
	return x->action == TRANSFER_SEND && x->slot && !transfer_is_final(x) &&
	       !transfer_is_move(x);
}

bool volume_transfers_is_resting(struct duties *duties, const struct transfer *x)
{
	const struct worker_task *t = task_get(duties->tasks, slice_of(x->task_id));

	return t && t->phase == PHASE_RESTARTABLE;
}

/* Returns true if the node may send the volumes now. A move's preliminary copy (a draft) need not
 * be consistent, so any container may run or start during it. */
bool volume_transfers_may_send(struct duties *duties, const struct transfer_assignment *assignment)
{
	const struct transfer *x = assignment->what;
	const struct worker_task *t = task_get(duties->tasks, slice_of(x->task_id));

	return duties->engine->state == ENGINE_UP &&
	       (!volume_transfers_freezes(x) || (t && t->running) ||
		volume_transfers_is_resting(duties, x)) &&
	       (!x->slot || volume_transfers_is_draft(x) || !writers_block(duties->tasks, x));
}

/* Returns true if the node must report this removal when it is done. Its list of volumes cannot
 * show that a copy or an anonymous volume is gone. The leader sets `level` in a removal if the node
 * has only a copy. */
bool volume_transfers_reports_removal(const struct transfer *x)
{
	return x->action == TRANSFER_REMOVE &&
	       (x->level || volume_name_is_anonymous(x->volumes.items[0]));
}

void volume_transfers_wake_tasks(struct duties *duties)
{
	for (struct map_entry *e = map_first(&duties->tasks->all); e; e = map_next(e)) {
		struct worker_task *t = e->value;

		if (task_awaits(t, NEED_VOLUMES) || t->phase == PHASE_READY)
			task_run(duties->tasks, t);
	}
}

/* Returns true if the job needs the marker that a move to this node has begun (MOVE_FOLDER). The
 * marker is needed until the move's data is in the volumes. */
static bool needs_move_note(const struct transfer *x)
{
	return transfer_is_move(x) || x->action == TRANSFER_RESTORE;
}

bool volume_transfers_keep_copy(const struct duties *duties, const char *slot)
{
	const bool is_move_note = slice_has_prefix(slice_of(slot), MOVE_FOLDER);
	const char *name = is_move_note ? slot + strlen(MOVE_FOLDER) : slot;

	for (struct map_entry *e = map_first(&duties->all); e; e = map_next(e)) {
		const struct transfer *x = ((struct transfer_assignment *)e->value)->what;

		if (!slice_is(slice_of(x->slot), name))
			continue;
		if (!is_move_note || needs_move_note(x))
			return true;
	}
	/* Keep every copy until the leader's complete list of assignments has arrived, because that
	 * list may name this copy. */
	return !duties->session->settled;
}

bool volume_transfers_copy_task(struct duties *duties, const struct task *t)
{
	for (struct map_entry *e = map_first(&duties->all); e; e = map_next(e)) {
		const struct transfer *x = ((struct transfer_assignment *)e->value)->what;

		if (x->slot && writers_mounts(duties->tasks, t, &x->volumes))
			return true;
	}
	return false;
}

static bool is_held_by(struct duties *duties, const struct transfer_assignment *assignment,
		       const struct task *t)
{
	const struct transfer *x = assignment->what;
	const bool sends_final = x->action == TRANSFER_SEND && transfer_is_final(x);

	/* Hold the task back while a job replaces the content of its volumes, or sends their final
	 * state from this node. */
	if (assignment->job && (assignment->is_change || sends_final))
		return writers_mounts(duties->tasks, t, &x->volumes);
	/* Otherwise only a pending change holds tasks back, and not after it has failed. */
	if (!assignment->is_change || assignment->is_over || assignment->has_failed)
		return false;
	if (!writers_mounts(duties->tasks, t, &x->volumes))
		return false;
	/* While a restore, clear or removal still waits for a running task to end, it holds back no
	 * other task, because that one may be the running task's replacement. */
	return !writers_block(duties->tasks, x);
}

bool volume_transfers_hold_task(struct duties *duties, const struct worker_task *t)
{
	if (!t->spec)
		return false;
	int is_checked = !t->spec->awaits_check;

	for (struct map_entry *e = map_first(&duties->all); e; e = map_next(e)) {
		const struct transfer_assignment *assignment = e->value;

		if (assignment->what->action == TRANSFER_CHECK &&
		    strcmp(assignment->what->task_id, t->id) == 0)
			is_checked = assignment->is_over && assignment->is_passed;
		if (is_held_by(duties, assignment, t->spec))
			return true;
	}
	/* A container starts only after the check of its volumes has passed (start_checks.c). */
	return t->phase == PHASE_READY && !is_checked;
}

/* Returns true while a volume of the task must still be restored or cleared. The check before the
 * start must wait, because it would write version counters that hide this. */
bool volume_transfers_await_content(struct duties *duties, const struct worker_task *t)
{
	for (struct map_entry *e = map_first(&duties->all); e; e = map_next(e)) {
		const struct transfer_assignment *assignment = e->value;
		const struct transfer *x = assignment->what;

		if (assignment->is_change && !assignment->is_over && x->action != TRANSFER_REMOVE &&
		    writers_mounts(duties->tasks, t->spec, &x->volumes))
			return true;
	}
	return false;
}

void volume_transfers_needed(struct duties *duties, struct map *names)
{
	for (struct map_entry *e = map_first(&duties->all); e; e = map_next(e)) {
		const struct transfer *x = ((struct transfer_assignment *)e->value)->what;

		/* A node keeps a copy in a separate folder, and needs no volume of that name. */
		if (x->action == TRANSFER_REMOVE ||
		    (x->action == TRANSFER_FETCH && !transfer_is_move(x)))
			continue;
		for (uint32_t i = 0; i < x->volumes.count; i++)
			map_set(names, slice_of(x->volumes.items[i]), duties);
	}
}

static uint64_t cause_of_job(int err)
{
	if (err == ERR_NO_COPY || err == ERR_NO_VOLUME)
		return err == ERR_NO_COPY ? CAUSE_COPY_LOST : CAUSE_VOLUME_LOST;
	return err < 0 ? (uint64_t)CAUSE_OTHER : 0;
}

void volume_transfers_fetch_ended(struct duties *duties, struct transfer_assignment *assignment,
				  const struct event_transfer_done *ev)
{
	const struct transfer *x = assignment->what;
	uint64_t took_ms = duties->step->now_ms - assignment->started_ms;
	struct session_copied copied = { .task_id = x->task_id,
					 .generation = x->generation,
					 .age_ms = took_ms,
					 .is_final = transfer_is_final(x),
					 .is_draft = volume_transfers_is_draft(x),
					 .err = arena_str(duties->step->arena, ev->why),
					 .causes = cause_of_job(ev->err) };
	struct slice result = ev->result;
	struct slice head = slice_cut(&result, ' ');

	if (ev->err == 0) /* a preliminary copy has no result, and leaves `step` at 0 */
		(void)slice_to_u64(slice_cut(&head, ','), LINEAGE_NUMBER_MAX, &copied.step);
	const bool lacks_room = slice_is(slice_cut(&head, ','), TRANSFER_RESULT_FULL);

	copied.is_full = ev->err == ERR_FULL || (x->level >= SHORTAGE_LEVEL && lacks_room);
	copied.obstacle = result.len ? arena_str(duties->step->arena, result) : NULL;
	if (ev->err == 0) {
		assignment->tries = 0;
		assignment->due_ms = reverse_dial_next_copy_ms(duties, assignment);
		idle_rounds_fetched(duties, assignment, &copied, head);
	}
	if (ev->err == 0 && copied.is_draft) {
		uint64_t quick_ms = assignment->drafts ? QUICK_REDRAFT_MS : QUICK_DRAFT_MS;

		if (++assignment->drafts < DRAFTS_MAX && took_ms > quick_ms &&
		    !assignment->has_failed)
			return;
		/* This was the last preliminary copy, so the managers now stop the tasks. Start no
		 * further one, because the tasks' end would cancel its unpacking. */
		assignment->due_ms = duties->step->now_ms + TOO_SLOW_MS;
	}
	if (ev->err == ERR_DENIED && (assignment->tries < QUIET_TRIES || assignment->has_failed))
		return;
	/* Retry a long preliminary copy that broke off, without a report: a report would end the
	 * move, although the next attempt continues where this one stopped. */
	if (ev->err == ERR_IO && copied.is_draft && took_ms > LONG_DRAFT_MS &&
	    ++assignment->failures <= DRAFTS_MAX)
		return;
	assignment->has_failed = ev->err < 0;
	status_usage(duties->session, &(struct session_report){ .copied = &copied });
}

void volume_transfers_change_ended(struct duties *duties, struct transfer_assignment *assignment,
				   const struct event_transfer_done *ev)
{
	struct session_copied copied = { .task_id = assignment->what->task_id,
					 .generation = assignment->what->generation,
					 .err = arena_str(duties->step->arena, ev->why),
					 .causes = cause_of_job(ev->err) };

	assignment->is_over = ev->err == 0;
	volume_transfers_wake_tasks(duties);
	if (assignment->is_over && volume_transfers_reports_removal(assignment->what))
		status_usage(duties->session,
			     &(struct session_report){ .copied = &(struct session_copied){
							       .task_id = copied.task_id,
							       .generation = copied.generation } });
	if (assignment->is_over || duties->engine->state != ENGINE_UP)
		return; /* a failure of the engine is not a failure of the volume */
	assignment->has_failed = 1;
	assignment->due_ms =
		duties->step->now_ms + worker_backoff(duties->step, ++assignment->tries,
						      CHANGE_AGAIN_MS, CHANGE_AGAIN_MAX_MS);
	status_usage(duties->session, &(struct session_report){ .copied = &copied });
}

/* Delays the next copy after sending one, so that neither frequent requests nor a large volume keep
 * the task frozen most of the time. */
static void rest_after_sending(struct duties *duties, struct transfer_assignment *assignment,
			       int err)
{
	uint64_t ms = (duties->step->now_ms - assignment->started_ms) / 2 +
		      transfer_interval_ms(assignment->what) / 8;

	assignment->due_ms = duties->step->now_ms + (err == ERR_TIMEOUT ? TOO_SLOW_MS :
						     ms < REST_MAX_MS	? ms :
									  REST_MAX_MS);
}

void volume_transfers_send_ended(struct duties *duties, struct transfer_assignment *assignment,
				 int err)
{
	if (!transfer_is_move(assignment->what) || err < 0)
		rest_after_sending(duties, assignment, err);
	if (!assignment->what->slot)
		return;
	if (err == ERR_NO_VOLUME &&
	    assignment->step) /* the managers may not know the peer's copy */
		status_usage(duties->session,
			     &(struct session_report){ .copied = &(struct session_copied){
							       assignment->what->task_id,
							       assignment->what->generation,
							       .causes = CAUSE_VOLUME_LOST,
							       .step = assignment->step } });
	/* for later copies, the receiver reports the counter */
	if (err < 0 || !assignment->has_marked)
		volume_report_changed(duties->volumes, 0);
	assignment->has_marked = err == 0;
	/* A copy has no version counter while one of its volumes does not exist yet. */
	for (uint32_t i = 0; i < assignment->what->volumes.count; i++) {
		if (!volume_report_known(duties->volumes, assignment->what->volumes.items[i])
			     .generation)
			assignment->has_marked = 0;
	}
	if (transfer_is_final(assignment->what))
		volume_transfers_wake_tasks(duties);
}
