/* Decides when the job of an assignment starts, and passes its end on. A job is one attempt, which
 * the driver carries out. See transfer_assignment.h. */
#include "applets/worker/transfers/transfer_assignment.h"

enum {
	/* concurrent jobs for each action, separately for images and volumes; each is a process */
	JOBS_MAX = 4,
	AGAIN_MAX_MS = 2000, /* the longest pause after the other node has refused a job */
};

/* The sender and the receiver each compute this text, and must get the same result. */
const char *transfer_jobs_request(struct duties *duties, const struct transfer *x)
{
	return arena_printf(duties->step->arena, "%s %ju %d%s", x->task_id, x->generation,
			    transfer_is_final(x), transfer_is_move(x) ? " move" : "");
}

static unsigned *jobs_like(struct duties *duties, const struct transfer_assignment *assignment)
{
	return &duties->jobs[assignment->what->action][assignment->what->is_image];
}

/* Returns true if starting this job would leave all concurrent jobs of its kind talking to the same
 * node, which may hang. */
static bool would_starve_others(struct duties *duties, const struct transfer_assignment *assignment)
{
	unsigned same = 0;

	if (*jobs_like(duties, assignment) < JOBS_MAX - 1 || !assignment->what->peer)
		return false;
	for (struct map_entry *e = map_first(&duties->all); e; e = map_next(e)) {
		const struct transfer_assignment *o = e->value;

		same += o->job && jobs_like(duties, o) == jobs_like(duties, assignment) &&
			slice_is(slice_of(o->what->peer), assignment->what->peer);
	}
	return same == JOBS_MAX - 1;
}

/* Returns true if the assignment fetches volumes into a staging folder that another fetch is
 * writing to. That happens when a volume moves to the node that also receives its periodic copy.
 * The second job would keep its sender waiting. */
static bool is_folder_busy(const struct duties *duties,
			   const struct transfer_assignment *assignment)
{
	if (assignment->what->action != TRANSFER_FETCH || !assignment->what->slot)
		return false;
	for (struct map_entry *e = map_first(&duties->all); e; e = map_next(e)) {
		const struct transfer_assignment *o = e->value;

		if (o == assignment || !o->job || o->what->action != TRANSFER_FETCH ||
		    o->is_unpacking)
			continue;
		/* Ignore a job that dials a sender which it is known not to reach. */
		if (o->is_dialling && reverse_dial_is_needed(duties, o))
			continue;
		if (slice_is(slice_of(o->what->slot), assignment->what->slot))
			return true;
	}
	return false;
}

static struct strings list_kept_slots(struct duties *duties)
{
	struct strings slots = { 0 };

	for (struct map_entry *e = map_first(&duties->all); e; e = map_next(e)) {
		const char *slot = ((struct transfer_assignment *)e->value)->what->slot;

		if (slot)
			slots = strings_with(duties->step->arena, &slots,
					     arena_str(duties->step->arena, slice_of(slot)));
	}
	return slots;
}

static void begin_job(struct duties *duties, struct transfer_assignment *assignment, int may_dial)
{
	struct effect_transfer *x = &effects_add(duties->step->fx, EFFECT_TRANSFER)->transfer;
	struct transfer *what = transfer_clone(duties->step->arena, assignment->what);

	for (uint32_t i = 0; i < what->volumes.count; i++)
		lineage_add(duties->step->arena, &what->marks,
			    volume_report_known(duties->volumes, what->volumes.items[i]));
	if (what->action == TRANSFER_SEND && transfer_is_copy(what))
		what->as.copy.receiver_step = assignment->step;
	if (what->action == TRANSFER_CHECK)
		start_checks_begin(duties, assignment, what);
	if (what->action == TRANSFER_REMOVE)
		what->as.remove.kept_slots = list_kept_slots(duties);
	if (assignment->is_unpacking)
		*what = transfer_to_precopy(what);
	else
		assignment->started_ms = duties->step->now_ms;
	what->address = may_dial ? what->address : NULL;
	assignment->is_dialling = what->address != NULL;
	assignment->idle.step = assignment->idle.round = 0;
	++*jobs_like(duties, assignment);
	x->id = assignment->job = ++duties->step->last_id;
	x->what = what;
	x->engine_dir = arena_str(duties->step->arena, slice_of(duties->engine->dir));
	x->request = transfer_jobs_request(duties, assignment->what);
	if (what->action == TRANSFER_SEND && assignment->is_dialling)
		x->request = arena_printf(duties->step->arena, "%s+" REVERSE_REQUEST, x->request);
	if (!volume_transfers_freezes(what))
		return;
	writers_list(duties->tasks, task_get(duties->tasks, slice_of(what->task_id)), x);
	assignment->needs_rest = volume_transfers_is_resting(duties, what);
	if (assignment
		    ->needs_rest) { /* the first writer is stopped, and has no process to freeze */
		x->writers++;
		x->writer_count--;
	}
}

void transfer_jobs_cancel(struct duties *duties, const struct transfer_assignment *assignment)
{
	if (!assignment->job)
		return;
	--*jobs_like(duties, assignment);
	effects_add(duties->step->fx, EFFECT_TRANSFER)->transfer.id = assignment->job;
}

/* Returns true if an incoming connection may start the job. It replaces a job that is still
 * connecting, unless that job's direction is known to work. */
static bool may_accept(struct duties *duties, const struct transfer_assignment *assignment)
{
	const int sends = assignment->what->action == TRANSFER_SEND;
	const int is_early = duties->step->now_ms < assignment->due_ms;

	if (assignment->awaits_list || is_folder_busy(duties, assignment))
		return false;
	if (sends ? is_early || !volume_transfers_may_send(duties, assignment) :
		    !reverse_dial_is_needed(duties, assignment) ||
			    (is_early && assignment->drafts && !assignment->tries))
		return false;
	if (assignment->job)
		return assignment->is_dialling &&
		       !(sends && reverse_dial_is_needed(duties, assignment));
	return *jobs_like(duties, assignment) < JOBS_MAX &&
	       !would_starve_others(duties, assignment);
}

void transfer_jobs_asked(struct duties *duties, const struct event_transfer_asked *ev)
{
	struct slice rest = ev->request;
	const struct slice request = slice_cut(&rest, '+');
	const enum transfer_action action =
		slice_is(rest, REVERSE_REQUEST) ? TRANSFER_FETCH : TRANSFER_SEND;
	uint64_t step = 0; /* the version counter of the receiver's copy */

	if (rest.len && action == TRANSFER_SEND &&
	    slice_to_u64(rest, LINEAGE_NUMBER_MAX, &step) < 0)
		return;
	for (struct map_entry *e = map_first(&duties->all); e; e = map_next(e)) {
		struct transfer_assignment *assignment = e->value;
		const struct transfer *x = assignment->what;

		if (x->action != action || !slice_equal(ev->node_id, slice_of(x->peer)) ||
		    !slice_is(request, transfer_jobs_request(duties, x)) || (x->slot && !rest.len))
			continue;
		if (may_accept(duties, assignment)) {
			transfer_jobs_cancel(duties, assignment);
			assignment->step = step;
			begin_job(duties, assignment, 0);
		}
		reverse_dial_asked(duties, assignment);
		return;
	}
}

static void fetching_ended(struct duties *duties, struct transfer_assignment *assignment,
			   const struct event_transfer_done *ev)
{
	const int is_quiet = reverse_dial_ended(duties, assignment, ev->err);

	/* No engine event reports new files, so list the volumes again. The leader must know of
	 * other data under these names before it learns that a move's preliminary copy is unpacked,
	 * because it then stops the tasks. */
	if (assignment->is_unpacking) {
		volume_report_changed(duties->volumes, 0);
		assignment->checked_id = duties->step->last_id;
		assignment->awaits_list = ev->err == 0;
	}
	assignment->is_unpacking = !assignment->is_unpacking && ev->err == 0 &&
				   volume_transfers_is_draft(assignment->what);
	if (assignment->is_unpacking) {
		begin_job(duties, assignment, 0);
		return;
	}
	assignment->due_ms =
		duties->step->now_ms +
		worker_backoff(duties->step, ++assignment->tries, FIRST_TRY_MS,
			       ev->err == ERR_DENIED ? AGAIN_MAX_MS :
						       transfer_interval_ms(assignment->what));
	if (assignment->what->is_image && ev->err != ERR_DENIED)
		retained_changed(duties->retained);
	if (!is_quiet && !assignment->awaits_list)
		(transfer_is_second_copy(assignment->what) ? image_transfers_copy_ended :
		 assignment->what->is_image ? image_transfers_fetch_ended :
					      volume_transfers_fetch_ended)(duties, assignment, ev);
}

static void take_job_end(struct duties *duties, struct transfer_assignment *assignment,
			 const struct event_transfer_done *ev)
{
	assignment->job = 0;
	--*jobs_like(duties, assignment);
	if (assignment->what->action == TRANSFER_SEND) {
		if (!reverse_dial_ended(duties, assignment, ev->err))
			volume_transfers_send_ended(duties, assignment, ev->err);
		else if (transfer_is_final(assignment->what))
			volume_transfers_wake_tasks(duties);
	} else if (assignment->what->action == TRANSFER_FETCH) {
		fetching_ended(duties, assignment, ev);
	} else if (assignment->what->action == TRANSFER_BACKUP) {
		backup_results_ended(duties, assignment, ev);
	} else {
		volume_report_changed(duties->volumes,
				      assignment->what->action != TRANSFER_CHECK || ev->err < 0);
		(assignment->is_change ? volume_transfers_change_ended :
					 start_checks_ended)(duties, assignment, ev);
	}
}

void transfer_jobs_ended(struct duties *duties, const struct event_transfer_done *ev)
{
	if (idle_rounds_ended(duties, ev))
		return;
	for (struct map_entry *e = map_first(&duties->all); e; e = map_next(e)) {
		struct transfer_assignment *assignment = e->value;

		if (assignment->job == ev->id) {
			take_job_end(duties, assignment, ev);
			return;
		}
	}
	/* A cancelled job may have done a part of its work. */
	volume_report_changed(duties->volumes, 0);
}

static bool may_start_check(struct duties *duties, const struct transfer_assignment *assignment)
{
	const struct worker_task *t = task_get(duties->tasks, slice_of(assignment->what->task_id));

	if (!t || !t->spec)
		return false;
	const bool is_about_to_start = t->phase == PHASE_READY;
	const bool lacks_files = assignment->needs_files && t->state >= TASK_STARTING;

	if (!is_about_to_start && !lacks_files)
		return false;
	return !volume_transfers_await_content(duties, t);
}

static bool may_start_change(struct duties *duties, const struct transfer_assignment *assignment)
{
	if (duties->engine->state != ENGINE_UP)
		return false;
	/* Until the node has all its tasks, it cannot tell which of them use the volume. */
	if (!duties->session->settled)
		return false;
	return !writers_block(duties->tasks, assignment->what);
}

static bool may_start_job(struct duties *duties, const struct transfer_assignment *assignment)
{
	const struct transfer *x = assignment->what;
	const bool has_engine = duties->engine->state == ENGINE_UP;

	if (assignment->job || assignment->is_over || assignment->awaits_list)
		return false;
	switch (x->action) {
	case TRANSFER_SEND: /* only a sender of volumes dials; the others wait to be asked */
		return x->address && x->slot && volume_transfers_may_send(duties, assignment);
	case TRANSFER_FETCH: /* a task's image comes before a second copy */
		return !transfer_is_second_copy(x) || (!duties->fetcher[0] && has_engine);
	case TRANSFER_RESTORE:
	case TRANSFER_CLEAR:
	case TRANSFER_REMOVE:
		return may_start_change(duties, assignment);
	case TRANSFER_CHECK:
		return may_start_check(duties, assignment);
	case TRANSFER_BACKUP:
		return has_engine;
	case TRANSFER_NONE:
	case TRANSFER_KEEP:
	case TRANSFER_LIST:
	case TRANSFER_EXPORT:
	case TRANSFER_STAGE:
	case TRANSFER_RELEASE:
	case TRANSFER_DISCARD:
	case TRANSFER_COMPARE:
		break;
	}
	return false;
}

/* Follows what has happened to tasks and to the list of volumes since the last step. */
static void update_assignment(struct duties *duties, struct transfer_assignment *assignment)
{
	/* The job froze nothing, so its copy would be inconsistent once the stopped container
	 * starts. */
	if (assignment->job && assignment->needs_rest &&
	    !volume_transfers_is_resting(duties, assignment->what)) {
		transfer_jobs_cancel(duties, assignment);
		assignment->job = 0;
	}
	if (assignment->what->action == TRANSFER_CHECK)
		start_checks_pump(duties, assignment);
	/* The leader has now received the list of volumes, so the move's preliminary copy may be
	 * reported. */
	if (assignment->awaits_list &&
	    volume_report_is_sent(duties->volumes, assignment->checked_id)) {
		assignment->awaits_list = 0;
		volume_transfers_fetch_ended(duties, assignment,
					     &(struct event_transfer_done){ .err = 0 });
	}
}

static bool has_room_for_job(struct duties *duties, const struct transfer_assignment *assignment)
{
	return *jobs_like(duties, assignment) < (assignment->what->is_image ? 1 : JOBS_MAX) &&
	       !would_starve_others(duties, assignment) && !is_folder_busy(duties, assignment);
}

static void start_when_due(struct duties *duties, struct transfer_assignment *assignment)
{
	if (duties->step->now_ms < assignment->due_ms)
		worker_retry_at(duties->step, assignment->due_ms);
	else if (assignment->what->action == TRANSFER_SEND &&
		 duties->step->now_ms < assignment->call_ms)
		worker_retry_at(duties->step, assignment->call_ms);
	else if (!idle_rounds_replace_fetch(duties, assignment) &&
		 has_room_for_job(duties, assignment))
		begin_job(duties, assignment, 1);
}

void transfer_jobs_pump(struct duties *duties)
{
	const struct worker_task *fetcher = task_get(duties->tasks, slice_of(duties->fetcher));
	int is_answered = 0, sources = 0;

	idle_rounds_expire(duties);
	if (duties->fetcher[0] && (!fetcher || !task_awaits_image(fetcher, IMAGE_STEP_FETCH)))
		image_transfers_end_fetch(duties, 0, 0);
	for (struct map_entry *e = map_first(&duties->all); e; e = map_next(e)) {
		struct transfer_assignment *assignment = e->value;

		/* Of the images for tasks, only that of the task whose turn it is gets a job. */
		if (assignment->what->is_image && !transfer_is_second_copy(assignment->what)) {
			if (strcmp(assignment->what->task_id, duties->fetcher) != 0)
				continue;
			is_answered = 1;
			sources +=
				assignment->what->action == TRANSFER_FETCH && !assignment->is_over;
		}
		update_assignment(duties, assignment);
		if (may_start_job(duties, assignment))
			start_when_due(duties, assignment);
	}
	if (fetcher && duties->fetcher[0] && !sources)
		image_transfers_await_sources(duties, fetcher, is_answered);
}

bool transfer_jobs_is_fetching(const struct duties *duties)
{
	return duties->jobs[TRANSFER_FETCH][1] > 0;
}
