/* Decides when the job of an assignment starts, and passes its end on. A job is one attempt, which
 * the driver carries out. See transfer_assignment.h. */
#include "applets/worker/transfers/transfer_assignment.h"

enum {
	/* concurrent jobs for each action, separately for images and volumes; each is a process */
	JOBS_MAX = 4,
	AGAIN_MAX_MS = 2000, /* the longest pause after a refusal */
};

/* Both ends must agree on the request. */
const char *transfer_jobs_request(struct duties *duties, const struct transfer *x)
{
	return arena_printf(duties->step->arena, "%s %ju %d%s", x->task_id, x->generation,
			    transfer_is_final(x), transfer_is_move(x) ? " move" : "");
}

static unsigned *jobs_like(struct duties *duties, const struct transfer_assignment *d)
{
	return &duties->jobs[d->what->action][d->what->is_image];
}

/* Returns 1 if the assignment would give one node all job slots of a kind. That node may hang. */
static int would_starve_others(struct duties *duties, const struct transfer_assignment *d)
{
	unsigned same = 0;

	if (*jobs_like(duties, d) < JOBS_MAX - 1 || !d->what->peer)
		return 0;
	for (struct map_entry *e = map_first(&duties->all); e; e = map_next(e)) {
		const struct transfer_assignment *o = e->value;

		same += o->job && jobs_like(duties, o) == jobs_like(duties, d) &&
			slice_is(slice_of(o->what->peer), d->what->peer);
	}
	return same == JOBS_MAX - 1;
}

/* Returns true if d fetches volumes while another fetch writes to the same folder, as a copy and a
 * move to the peer do. The second job would keep its sender waiting. */
static bool is_folder_busy(const struct duties *duties, const struct transfer_assignment *d)
{
	if (d->what->action != TRANSFER_FETCH || !d->what->slot)
		return false;
	for (struct map_entry *e = map_first(&duties->all); e; e = map_next(e)) {
		const struct transfer_assignment *o = e->value;

		if (o == d || !o->job || o->what->action != TRANSFER_FETCH || o->is_unpacking)
			continue;
		/* The other job is not expected to reach its sender. */
		if (o->is_dialling && reverse_dial_is_needed(duties, o))
			continue;
		if (slice_is(slice_of(o->what->slot), d->what->slot))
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

static void begin_job(struct duties *duties, struct transfer_assignment *d, int may_dial)
{
	struct effect_transfer *x = &effects_add(duties->step->fx, EFFECT_TRANSFER)->transfer;
	struct transfer *what = transfer_clone(duties->step->arena, d->what);

	for (uint32_t i = 0; i < what->volumes.count; i++)
		lineage_add(duties->step->arena, &what->marks,
			    volume_report_known(duties->volumes, what->volumes.items[i]));
	if (what->action == TRANSFER_SEND && transfer_is_copy(what))
		what->as.copy.receiver_step = d->step;
	if (what->action == TRANSFER_CHECK)
		start_checks_begin(duties, d, what);
	if (what->action == TRANSFER_REMOVE)
		what->as.remove.kept_slots = list_kept_slots(duties);
	if (d->is_unpacking)
		*what = transfer_to_precopy(what);
	else
		d->started_ms = duties->step->now_ms;
	what->address = may_dial ? what->address : NULL;
	d->is_dialling = what->address != NULL;
	d->idle.step = d->idle.round = 0;
	++*jobs_like(duties, d);
	x->id = d->job = ++duties->step->last_id;
	x->what = what;
	x->engine_dir = arena_str(duties->step->arena, slice_of(duties->engine->dir));
	x->request = transfer_jobs_request(duties, d->what);
	if (what->action == TRANSFER_SEND && d->is_dialling)
		x->request = arena_printf(duties->step->arena, "%s+" REVERSE_REQUEST, x->request);
	if (!volume_transfers_freezes(what))
		return;
	writers_list(duties->tasks, task_get(duties->tasks, slice_of(what->task_id)), x);
	d->needs_rest = volume_transfers_is_resting(duties, what);
	if (d->needs_rest) { /* the first writer is stopped, and has no process to freeze */
		x->writers++;
		x->writer_count--;
	}
}

void transfer_jobs_cancel(struct duties *duties, const struct transfer_assignment *d)
{
	if (!d->job)
		return;
	--*jobs_like(duties, d);
	effects_add(duties->step->fx, EFFECT_TRANSFER)->transfer.id = d->job;
}

/* Returns 1 if an incoming connection may start the job. It replaces a job that is still
 * connecting, unless that job's direction is known to work. */
static int may_accept(struct duties *duties, const struct transfer_assignment *d)
{
	const int sends = d->what->action == TRANSFER_SEND;
	const int is_early = duties->step->now_ms < d->due_ms;

	if (d->awaits_list || is_folder_busy(duties, d))
		return 0;
	if (sends ? is_early || !volume_transfers_may_send(duties, d) :
		    !reverse_dial_is_needed(duties, d) || (is_early && d->drafts && !d->tries))
		return 0;
	if (d->job)
		return d->is_dialling && !(sends && reverse_dial_is_needed(duties, d));
	return *jobs_like(duties, d) < JOBS_MAX && !would_starve_others(duties, d);
}

void transfer_jobs_asked(struct duties *duties, const struct event_transfer_asked *ev)
{
	struct slice rest = ev->request;
	const struct slice request = slice_cut(&rest, '+');
	const enum transfer_action action =
		slice_is(rest, REVERSE_REQUEST) ? TRANSFER_FETCH : TRANSFER_SEND;
	uint64_t step = 0; /* the step of the receiver's copy */

	if (rest.len && action == TRANSFER_SEND &&
	    slice_to_u64(rest, LINEAGE_NUMBER_MAX, &step) < 0)
		return;
	for (struct map_entry *e = map_first(&duties->all); e; e = map_next(e)) {
		struct transfer_assignment *d = e->value;
		const struct transfer *x = d->what;

		if (x->action != action || !slice_equal(ev->node_id, slice_of(x->peer)) ||
		    !slice_is(request, transfer_jobs_request(duties, x)) || (x->slot && !rest.len))
			continue;
		if (may_accept(duties, d)) {
			transfer_jobs_cancel(duties, d);
			d->step = step;
			begin_job(duties, d, 0);
		}
		reverse_dial_asked(duties, d);
		return;
	}
}

static void fetching_ended(struct duties *duties, struct transfer_assignment *d,
			   const struct event_transfer_done *ev)
{
	const int is_quiet = reverse_dial_ended(duties, d, ev->err);

	/* No engine event reports new files, so list the volumes again. The leader must know of
	 * other data under these names before it gets the draft's report, because it then stops the
	 * tasks. */
	if (d->is_unpacking) {
		volume_report_changed(duties->volumes, 0);
		d->checked_id = duties->step->last_id;
		d->awaits_list = ev->err == 0;
	}
	d->is_unpacking = !d->is_unpacking && ev->err == 0 && volume_transfers_is_draft(d->what);
	if (d->is_unpacking) {
		begin_job(duties, d, 0);
		return;
	}
	d->due_ms = duties->step->now_ms + worker_backoff(duties->step, ++d->tries, FIRST_TRY_MS,
							  ev->err == ERR_DENIED ?
								  AGAIN_MAX_MS :
								  transfer_interval_ms(d->what));
	if (d->what->is_image && ev->err != ERR_DENIED)
		retained_changed(duties->retained);
	if (!is_quiet && !d->awaits_list)
		(transfer_is_second_copy(d->what) ? image_transfers_copy_ended :
		 d->what->is_image		  ? image_transfers_fetch_ended :
						    volume_transfers_fetch_ended)(duties, d, ev);
}

static void take_job_end(struct duties *duties, struct transfer_assignment *d,
			 const struct event_transfer_done *ev)
{
	d->job = 0;
	--*jobs_like(duties, d);
	if (d->what->action == TRANSFER_SEND) {
		if (!reverse_dial_ended(duties, d, ev->err))
			volume_transfers_send_ended(duties, d, ev->err);
		else if (transfer_is_final(d->what))
			volume_transfers_wake_tasks(duties);
	} else if (d->what->action == TRANSFER_FETCH) {
		fetching_ended(duties, d, ev);
	} else if (d->what->action == TRANSFER_BACKUP) {
		backup_results_ended(duties, d, ev);
	} else {
		volume_report_changed(duties->volumes,
				      d->what->action != TRANSFER_CHECK || ev->err < 0);
		(d->is_change ? volume_transfers_change_ended : start_checks_ended)(duties, d, ev);
	}
}

void transfer_jobs_ended(struct duties *duties, const struct event_transfer_done *ev)
{
	if (idle_rounds_ended(duties, ev))
		return;
	for (struct map_entry *e = map_first(&duties->all); e; e = map_next(e)) {
		struct transfer_assignment *d = e->value;

		if (d->job == ev->id) {
			take_job_end(duties, d, ev);
			return;
		}
	}
	/* A cancelled job may have done a part of its work. */
	volume_report_changed(duties->volumes, 0);
}

static bool may_start_check(struct duties *duties, const struct transfer_assignment *d)
{
	const struct worker_task *t = task_get(duties->tasks, slice_of(d->what->task_id));

	if (!t || !t->spec)
		return false;
	const bool is_about_to_start = t->phase == PHASE_READY;
	const bool lacks_files = d->needs_files && t->state >= TASK_STARTING;

	if (!is_about_to_start && !lacks_files)
		return false;
	return !volume_transfers_await_content(duties, t);
}

static bool may_start_change(struct duties *duties, const struct transfer_assignment *d)
{
	if (duties->engine->state != ENGINE_UP)
		return false;
	/* Until the node has all its tasks, it cannot tell which of them use the volume. */
	if (!duties->session->settled)
		return false;
	return !writers_block(duties->tasks, d->what);
}

static bool may_start_job(struct duties *duties, const struct transfer_assignment *d)
{
	const struct transfer *x = d->what;
	const bool has_engine = duties->engine->state == ENGINE_UP;

	if (d->job || d->is_over || d->awaits_list)
		return false;
	switch (x->action) {
	case TRANSFER_SEND: /* only a sender of volumes dials; the others wait to be asked */
		return x->address && x->slot && volume_transfers_may_send(duties, d);
	case TRANSFER_FETCH: /* a task's image comes before a second copy */
		return !transfer_is_second_copy(x) || (!duties->fetcher[0] && has_engine);
	case TRANSFER_RESTORE:
	case TRANSFER_CLEAR:
	case TRANSFER_REMOVE:
		return may_start_change(duties, d);
	case TRANSFER_CHECK:
		return may_start_check(duties, d);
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
static void update_assignment(struct duties *duties, struct transfer_assignment *d)
{
	/* The job froze nothing, so its copy would be inconsistent once the stopped container
	 * starts. */
	if (d->job && d->needs_rest && !volume_transfers_is_resting(duties, d->what)) {
		transfer_jobs_cancel(duties, d);
		d->job = 0;
	}
	if (d->what->action == TRANSFER_CHECK)
		start_checks_pump(duties, d);
	/* The leader has now received the list of volumes, so the draft may be reported. */
	if (d->awaits_list && volume_report_is_sent(duties->volumes, d->checked_id)) {
		d->awaits_list = 0;
		volume_transfers_fetch_ended(duties, d, &(struct event_transfer_done){ .err = 0 });
	}
}

static bool has_room_for_job(struct duties *duties, const struct transfer_assignment *d)
{
	return *jobs_like(duties, d) < (d->what->is_image ? 1 : JOBS_MAX) &&
	       !would_starve_others(duties, d) && !is_folder_busy(duties, d);
}

static void start_when_due(struct duties *duties, struct transfer_assignment *d)
{
	if (duties->step->now_ms < d->due_ms)
		worker_retry_at(duties->step, d->due_ms);
	else if (d->what->action == TRANSFER_SEND && duties->step->now_ms < d->call_ms)
		worker_retry_at(duties->step, d->call_ms);
	else if (!idle_rounds_replace_fetch(duties, d) && has_room_for_job(duties, d))
		begin_job(duties, d, 1);
}

void transfer_jobs_pump(struct duties *duties)
{
	const struct worker_task *fetcher = task_get(duties->tasks, slice_of(duties->fetcher));
	int is_answered = 0, sources = 0;

	idle_rounds_expire(duties);
	if (duties->fetcher[0] && (!fetcher || !task_awaits_image(fetcher, IMAGE_STEP_FETCH)))
		image_transfers_end_fetch(duties, 0, 0);
	for (struct map_entry *e = map_first(&duties->all); e; e = map_next(e)) {
		struct transfer_assignment *d = e->value;

		/* Of the images for tasks, only that of the task whose turn it is gets a job. */
		if (d->what->is_image && !transfer_is_second_copy(d->what)) {
			if (strcmp(d->what->task_id, duties->fetcher) != 0)
				continue;
			is_answered = 1;
			sources += d->what->action == TRANSFER_FETCH && !d->is_over;
		}
		update_assignment(duties, d);
		if (may_start_job(duties, d))
			start_when_due(duties, d);
	}
	if (fetcher && duties->fetcher[0] && !sources)
		image_transfers_await_sources(duties, fetcher, is_answered);
}

int transfer_jobs_is_fetching(const struct duties *duties)
{
	return duties->jobs[TRANSFER_FETCH][1] > 0;
}
