/*
 * Decides when this node fetches or sends an image or volumes, and when it checks, restores, clears
 * or removes volumes. See transfers.h.
 *
 * A duty is one entry of the leader's list of transfers. A job is one attempt, which the driver
 * carries out. A duty that leaves the list loses its job at once: that fences a former home or
 * peer.
 */
#include "applets/worker/transfers/transfer_assignment.h"
#include <stdio.h>
#include "base/mem.h"
#include "applets/lib/model/persistent.h"
#include "applets/lib/model/tracked.h"
#include "applets/lib/model/volume.h"

enum {
	JOBS_MAX = 4,		/* of each action, for images and for volumes: a process each */
	FIRST_TRY_MS = 100,	/* the other end gets its list at about the same time */
	AGAIN_MAX_MS = 2000,	/* after a refusal */
	QUIET_TRIES = 20,	/* refusals that are not worth a report */
	IMAGE_TRIES = 300,	/* refusals of a busy source */
	SOURCES_MS = 10000,	/* for the leader to name sources */
	HOLDERS_MS = 10000,	/* an image's holders redial within AGENT_RETRY_MAX_MS */
	SPARE_FIRST_MS = 1000,	/* a task may bring the image meanwhile, or a holder report it */
	SPARE_AGAIN_MAX_MS = 60000,	/* between two attempts to get a second copy */
	SPARE_TRIES = 3,	/* then another node tries, too */
	REST_MAX_MS = 20000,	/* between two captures */
	TOO_SLOW_MS = 300000,	/* after a capture that froze the task for too long */
	CHANGE_AGAIN_MS = 2500,	/* the leader withdraws a failed duty, if it gets the report */
	CHANGE_AGAIN_MAX_MS = 60000,
	QUICK_DRAFT_MS = 5000,	/* during a slower one, so much has changed that another follows */
	QUICK_REDRAFT_MS = 600000,	/* likewise for a later one, which mostly looks at files */
	LONG_DRAFT_MS = 60000,
	DRAFTS_MAX = 3,
};

/* Both ends must agree on the request. */
static const char *request_of_transfer(struct duties *duties, const struct transfer *x)
{
	return arena_printf(duties->step->arena, "%s %ju %d%s", x->task_id, x->generation,
			    transfer_is_final(x), transfer_is_move(x) ? " move" : "");
}

static unsigned *jobs_like(struct duties *duties, const struct transfer_assignment *d)
{
	return &duties->jobs[d->what->action][d->what->is_image];
}

/* Returns 1 if the duty would give its peer all jobs of a kind. That peer may hang. */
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

static int is_draft_duty(const struct transfer *x)
{
	return transfer_is_move(x) && !transfer_is_final(x);
}

static int freezes_writers(const struct transfer *x)
{
	return x->action == TRANSFER_SEND && x->slot && !transfer_is_final(x) &&
	       !transfer_is_move(x);
}

static int is_task_resting(struct duties *duties, const struct transfer *x)
{
	const struct worker_task *t = task_get(duties->tasks, slice_of(x->task_id));

	return t && t->phase == PHASE_RESTARTABLE;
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

static void begin_duty(struct duties *duties, struct transfer_assignment *d, int may_dial)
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
	++*jobs_like(duties, d);
	x->id = d->job = ++duties->step->last_id;
	x->what = what;
	x->request = request_of_transfer(duties, d->what);
	if (what->action == TRANSFER_SEND && d->is_dialling)
		x->request = arena_printf(duties->step->arena, "%s+" REVERSE_REQUEST, x->request);
	if (!freezes_writers(what))
		return;
	writers_list(duties->tasks, task_get(duties->tasks, slice_of(what->task_id)), x);
	d->needs_rest = is_task_resting(duties, what);
	if (d->needs_rest) {	/* the first has no process to freeze */
		x->writers++;
		x->writer_count--;
	}
}

static void cancel_duty_job(struct duties *duties, const struct transfer_assignment *d)
{
	if (!d->job)
		return;
	--*jobs_like(duties, d);
	effects_add(duties->step->fx, EFFECT_TRANSFER)->transfer.id = d->job;
}

/* Runs the tasks that duties_hold_task may have held. */
static void wake_held_tasks(struct duties *duties)
{
	for (struct map_entry *e = map_first(&duties->tasks->all); e; e = map_next(e)) {
		struct worker_task *t = e->value;

		if (task_awaits(t, NEED_VOLUMES) || t->phase == PHASE_READY)
			task_run(duties->tasks, t);
	}
}

static void drop_unlisted(struct duties *duties)
{
	int wakes = 0;

	for (struct map_entry *e = map_first(&duties->all), *next; e; e = next) {
		struct transfer_assignment *d = e->value;

		next = map_next(e);
		if (d->is_listed) {
			d->is_listed = 0;
			continue;
		}
		cancel_duty_job(duties, d);
		if (transfer_is_second_copy(d->what) && d->has_failed)
			problems_clear(&duties->step->problems, PROBLEM_SECOND_COPY,
				       transfer_as_image(d->what)->name);
		wakes |= d->is_change || d->what->action == TRANSFER_CHECK ||
			 (d->job && transfer_is_final(d->what));
		mem_free(map_remove(&duties->all, e->key));
	}
	if (wakes)
		wake_held_tasks(duties);
}

static int is_valid_duty(const struct transfer_message *x, int is_change)
{
	if (x->action == TRANSFER_KEEP)
		return !x->image;
	if (x->action == TRANSFER_BACKUP)
		return x->task_id && x->backup && !x->image;
	if (x->action == TRANSFER_CHECK)
		return x->task_id && !x->image;
	if (x->action == TRANSFER_RESTORE)
		return is_change && !x->image && x->slot;
	if (x->action == TRANSFER_CLEAR || x->action == TRANSFER_REMOVE)
		return is_change && !x->image;
	return x->action != TRANSFER_LIST && x->task_id && !x->image != !x->slot;
}

/* Workers come before managers, unless they only lend. index: in the leader's list. */
static struct slice key_of_duty(struct duties *duties, const struct transfer_message *x,
				uint32_t index)
{
	const struct transfer what = transfer_from_message(x);
	struct arena *a = duties->step->arena;

	if (x->action == TRANSFER_KEEP)
		return slice_of(arena_printf(a, "keep %u", index));
	return slice_of(arena_printf(a, "%d %d %s %s %s %ju",
				     x->lent_key && !x->is_trusted ? 2 : x->is_trusted, x->action,
				     request_of_transfer(duties, &what), x->peer ? x->peer : "",
				     x->slot ? x->slot : "", x->restores));
}

/* The list of volumes cannot show that a copy or an anonymous volume is gone, so a report must.
 * The leader gives a removal a `level` if the node has only a copy. */
static int is_unlisted_removal(const struct transfer *x)
{
	return x->action == TRANSFER_REMOVE &&
	       (x->level || volume_name_is_anonymous(x->volumes.items[0]));
}

/* What a move demands of its target depends on the files that its ties have here now. */
static void list_moving_ties(struct duties *duties, const struct transfer *x)
{
	for (uint32_t i = 0; transfer_is_move(x) && i < x->volumes.count; i++) {
		if (x->action == TRANSFER_SEND && persistent_is_tie(x->volumes.items[i]))
			volume_report_changed(duties->volumes, 0);
	}
}

void duties_assign(struct duties *duties, const struct list *transfers, int is_new_session)
{
	struct arena old = duties->arena;

	if (!duties->step->config.transfer_port)
		return;
	arena_init(&duties->arena);
	for (uint32_t i = 0; i < transfers->count && !duties->session->leaving; i++) {
		const struct transfer_message *m = LIST_AT(transfers, struct transfer_message, i);
		const struct transfer listed = transfer_from_message(m), *x = &listed;
		const struct list tracked = transfer_tracked(x);
		struct slice key;
		struct transfer_assignment *d;

		if (!is_valid_duty(m, transfer_changes_volume(x)))
			continue;
		key = key_of_duty(duties, m, i);
		d = map_get(&duties->all, key);
		if (!d) {
			d = mem_new(sizeof(*d));
			d->is_change = transfer_changes_volume(x);
			map_set(&duties->all, key, d);
			list_moving_ties(duties, x);
		}
		if (d->what && (x->action == TRANSFER_CHECK || x->action == TRANSFER_REMOVE) &&
		    !transfer_equal(d->what, x))
			d->is_over = 0;
		const struct list had = d->what ? transfer_tracked(d->what) : (struct list){ 0 };

		if (tracked.count && !model_equal_lists(&tracked_folder_table, &had, &tracked)) {
			cancel_duty_job(duties, d);	/* it would bring other files */
			d->job = 0;
			d->needs_files = 1;
		}
		if (is_new_session && is_unlisted_removal(x))
			d->is_over = 0;		/* the last leader may have lost the report */
		int is_fresh = !d->what || is_new_session ||
			       transfer_interval_ms(d->what) != transfer_interval_ms(x);

		if (is_fresh)
			d->due_ms = x->action != TRANSFER_FETCH ? 0 :
				    duties->step->now_ms +
				    (transfer_is_second_copy(x) ? SPARE_FIRST_MS : FIRST_TRY_MS);
		d->what = transfer_clone(&duties->arena, x);
		d->is_listed = 1;
		if (d->result)
			backup_results_repeat(duties, d, is_new_session);
		if (is_fresh)
			reverse_dial_begin(duties, d);
	}
	drop_unlisted(duties);
	arena_done(&old);
	volume_report_assign(duties->volumes, transfers);
	retained_assign(duties->retained, transfers);
	if (!duties->session->is_recalled)
		duties->alone_ms = 0;
	reverse_dial_listen(duties);
}

void duties_done(struct duties *duties)
{
	map_done_with_values(&duties->all);
	map_done(&duties->reversed);
	arena_done(&duties->arena);
}

int duties_keep_copy(const struct duties *duties, const char *slot)
{
	const int is_move = slice_has_prefix(slice_of(slot), MOVE_FOLDER);

	for (struct map_entry *e = map_first(&duties->all); e; e = map_next(e)) {
		const struct transfer *x = ((struct transfer_assignment *)e->value)->what;

		if (slice_is(slice_of(x->slot), slot + (is_move ? strlen(MOVE_FOLDER) : 0)) &&
		    (!is_move || transfer_is_move(x) || x->action == TRANSFER_RESTORE))
			return 1;
	}
	return !duties->session->settled;
}

int duties_copy_task(struct duties *duties, const struct task *t)
{
	for (struct map_entry *e = map_first(&duties->all); e; e = map_next(e)) {
		const struct transfer *x = ((struct transfer_assignment *)e->value)->what;

		if (x->slot && writers_mounts(duties->tasks, t, &x->volumes))
			return 1;
	}
	return 0;
}

/* A change that waits for a running task holds no other task: that one may be its successor. */
int duties_hold_task(struct duties *duties, const struct worker_task *t)
{
	int is_checked = t->spec && !t->spec->awaits_check;

	if (!t->spec)
		return 0;
	for (struct map_entry *e = map_first(&duties->all); e; e = map_next(e)) {
		const struct transfer_assignment *d = e->value;
		const struct transfer *x = d->what;
		int is_next = d->is_change && !d->is_over && !d->has_failed;
		int is_final = x->action == TRANSFER_SEND && transfer_is_final(x);
		int is_busy = d->job && (d->is_change || is_final);

		if (x->action == TRANSFER_CHECK && strcmp(x->task_id, t->id) == 0)
			is_checked = d->is_over && d->is_passed;
		if ((is_busy || is_next) && writers_mounts(duties->tasks, t->spec, &x->volumes) &&
		    (is_busy || !writers_block(duties->tasks, x)))
			return 1;
	}
	return t->phase == PHASE_READY && !is_checked;
}

void duties_volumes(struct duties *duties, struct map *names)
{
	for (struct map_entry *e = map_first(&duties->all); e; e = map_next(e)) {
		const struct transfer *x = ((struct transfer_assignment *)e->value)->what;

		/* A peer has the copy in its own folder, and needs no volume of that name. */
		if (x->action == TRANSFER_REMOVE ||
		    (x->action == TRANSFER_FETCH && !transfer_is_move(x)))
			continue;
		for (uint32_t i = 0; i < x->volumes.count; i++)
			map_set(names, slice_of(x->volumes.items[i]), duties);
	}
}

void duties_doubt(struct duties *duties)
{
	for (struct map_entry *e = map_first(&duties->all); e; e = map_next(e)) {
		struct transfer_assignment *d = e->value;

		if (d->what->action == TRANSFER_CHECK ||
		    (d->is_change && d->what->action != TRANSFER_REMOVE))
			d->is_over = 0;
	}
}

/* A draft is of no single moment, so any container may run or start. */
static int may_send_now(struct duties *duties, const struct transfer_assignment *d)
{
	const struct transfer *x = d->what;
	const struct worker_task *t = task_get(duties->tasks, slice_of(x->task_id));

	return duties->engine->state == ENGINE_UP &&
	       (!freezes_writers(x) || (t && t->running) || is_task_resting(duties, x)) &&
	       (!x->slot || is_draft_duty(x) || !writers_block(duties->tasks, x));
}

/* A job that is still dialling gives way, unless its direction has worked. */
static int may_accept(struct duties *duties, const struct transfer_assignment *d)
{
	const int sends = d->what->action == TRANSFER_SEND;
	const int is_early = duties->step->now_ms < d->due_ms;

	if (d->awaits_list)
		return 0;
	if (sends ? is_early || !may_send_now(duties, d) :
		    !reverse_dial_is_needed(duties, d) || (is_early && d->drafts && !d->tries))
		return 0;
	if (d->job)
		return d->is_dialling && !(sends && reverse_dial_is_needed(duties, d));
	return *jobs_like(duties, d) < JOBS_MAX && !would_starve_others(duties, d);
}

void duties_asked(struct duties *duties, const struct event_transfer_asked *ev)
{
	struct slice rest = ev->request;
	const struct slice request = slice_cut(&rest, '+');
	const enum transfer_action action =
		slice_is(rest, REVERSE_REQUEST) ? TRANSFER_FETCH : TRANSFER_SEND;
	uint64_t step = 0; /* of the receiver's copy */

	if (rest.len && action == TRANSFER_SEND &&
	    slice_to_u64(rest, LINEAGE_NUMBER_MAX, &step) < 0)
		return;
	for (struct map_entry *e = map_first(&duties->all); e; e = map_next(e)) {
		struct transfer_assignment *d = e->value;
		const struct transfer *x = d->what;

		if (x->action != action || !slice_equal(ev->node_id, slice_of(x->peer)) ||
		    !slice_is(request, request_of_transfer(duties, x)) ||
		    (x->slot && !rest.len))
			continue;
		if (may_accept(duties, d)) {
			cancel_duty_job(duties, d);
			d->step = step;
			begin_duty(duties, d, 0);
		}
		reverse_dial_asked(duties, d);
		return;
	}
}

/* ---- images: one task fetches, and the others wait for its result ---- */

void duties_fetch(struct duties *duties, struct worker_task *t)
{
	if (duties->fetcher[0])
		return;
	memcpy(duties->fetcher, t->id, sizeof(t->id));
	duties->fetcher_ms = duties->step->now_ms;
	t->message = SESSION_FETCHING;
	t->is_fetching = 1;
	task_changed(duties->tasks, t);
}

static int has_same_image(const struct task *a, const struct task *b)
{
	return strcmp(a->spec.container_spec->image, b->spec.container_spec->image) == 0 &&
	       (task_image_id(a) || strcmp(a->service_id, b->service_id) == 0) &&
	       slice_equal(slice_of(task_image_id(a)), slice_of(task_image_id(b)));
}

/* is_over: 0 if the fetcher only gives up its turn. */
static void end_fetching(struct duties *duties, int is_over, int has_image)
{
	struct worker_task *fetcher = task_get(duties->tasks, slice_of(duties->fetcher));

	duties->fetcher[0] = '\0';
	if (fetcher && fetcher->state == TASK_PREPARING) {
		fetcher->message = "preparing";
		fetcher->is_fetching = 0;
		task_changed(duties->tasks, fetcher);
	}
	for (struct map_entry *e = map_first(&duties->tasks->all); e; e = map_next(e)) {
		struct worker_task *t = e->value;

		if (!task_awaits_image(t, IMAGE_STEP_FETCH))
			continue;
		if (!is_over || !fetcher || !has_same_image(t->spec, fetcher->spec)) {
			task_run(duties->tasks, t);
		} else if (has_image || (!task_image_id(t->spec) && t->origin == IMAGE_MISSING)) {
			t->why = fetcher->why;	/* unless an earlier task has borrowed it */
			t->has_fetched = 1;
			task_image_to(duties->tasks, t, IMAGE_STEP_LOOK);
		} else if (t->origin == IMAGE_FETCHED) {
			pulls_accept(duties->pulls, t);
		} else {
			pulls_reject(duties->pulls, t, fetcher->why.text);
		}
	}
	worker_retry_at(duties->step, duties->step->now_ms);
}

static void image_job_ended(struct duties *duties, struct transfer_assignment *d,
			    const struct event_transfer_done *ev)
{
	struct worker_task *t = task_get(duties->tasks, slice_of(duties->fetcher));

	if (!t || strcmp(t->id, d->what->task_id) != 0)
		return;
	d->is_over = ev->err != ERR_DENIED || d->tries > IMAGE_TRIES;
	if (ev->err == 0)
		end_fetching(duties, 1, 1);
	else if (d->is_over && ev->err != ERR_NOT_FOUND)
		errmsg_set(&t->why, 0, "%.*s", SLICE_ARGS(ev->why));
}

/* After a success the leader withdraws the duty; until then a further job finds nothing to do. */
static void spare_job_ended(struct duties *duties, struct transfer_assignment *d,
			    const struct event_transfer_done *ev)
{
	if (ev->err == 0) {
		d->tries = 0;
		d->due_ms = duties->step->now_ms + SOURCES_MS;
	} else if (ev->err != ERR_DENIED) {
		d->due_ms =
			duties->step->now_ms + worker_backoff(duties->step, d->failures++,
							      SPARE_FIRST_MS, SPARE_AGAIN_MAX_MS);
	}
	if (ev->err == 0 || (d->failures < SPARE_TRIES && d->tries <= IMAGE_TRIES))
		return;
	d->has_failed = 1;
	problems_set(&duties->step->problems, PROBLEM_SECOND_COPY, transfer_as_image(d->what)->name,
		     arena_str(duties->step->arena, ev->why));
}

struct list duties_spares(struct duties *duties)
{
	struct list all = { 0 };

	for (struct map_entry *e = map_first(&duties->all); e; e = map_next(e)) {
		const struct transfer_assignment *d = e->value;

		if (!transfer_is_second_copy(d->what) || d->what->action != TRANSFER_FETCH ||
		    all.count == SESSION_IMAGES_MAX / 2)
			continue;
		all.items = arena_grow(duties->step->arena, all.items, all.count,
				       sizeof(struct session_image));
		*LIST_AT(&all, struct session_image, all.count++) = (struct session_image){
			.key = d->what->task_id,
			.state = d->has_failed ? IMAGE_FAILED : IMAGE_COMING,
		};
	}
	return all;
}

/* ---- jobs ---- */

static uint64_t cause_of_job(int err)
{
	if (err == ERR_NO_COPY || err == ERR_NO_VOLUME)
		return err == ERR_NO_COPY ? CAUSE_COPY_LOST : CAUSE_VOLUME_LOST;
	return err < 0 ? (uint64_t)CAUSE_OTHER : 0;
}

static void volume_job_ended(struct duties *duties, struct transfer_assignment *d,
			     const struct event_transfer_done *ev)
{
	const struct transfer *x = d->what;
	uint64_t took_ms = duties->step->now_ms - d->started_ms;
	struct session_copied copied = { .task_id = x->task_id,
					 .generation = x->generation,
					 .age_ms = took_ms,
					 .is_final = transfer_is_final(x),
					 .is_draft = is_draft_duty(x),
					 .err = arena_str(duties->step->arena, ev->why),
					 .causes = cause_of_job(ev->err) };
	struct slice result = ev->result;

	copied.is_full = ev->err == ERR_FULL;
	if (ev->err == 0) /* a draft has no result */
		(void)slice_to_u64(slice_cut(&result, ' '), LINEAGE_NUMBER_MAX, &copied.step);
	copied.obstacle = result.len ? arena_str(duties->step->arena, result) : NULL;
	if (ev->err == 0) {
		d->tries = 0;
		d->due_ms = reverse_dial_next_copy_ms(duties, d);
	}
	if (ev->err == 0 && copied.is_draft) {
		uint64_t quick_ms = d->drafts ? QUICK_REDRAFT_MS : QUICK_DRAFT_MS;

		if (++d->drafts < DRAFTS_MAX && took_ms > quick_ms && !d->has_failed)
			return;
		/* The tasks stop now, and an unpacking that their end cancels would be lost. */
		d->due_ms = duties->step->now_ms + TOO_SLOW_MS;
	}
	if (ev->err == ERR_DENIED && (d->tries < QUIET_TRIES || d->has_failed))
		return;
	/* A report would end the move, although its next job continues where this job broke. */
	if (ev->err == ERR_IO && copied.is_draft && took_ms > LONG_DRAFT_MS &&
	    ++d->failures <= DRAFTS_MAX)
		return;
	d->has_failed = ev->err < 0;
	status_usage(duties->session, &(struct session_report){ .copied = &copied });
}

static void change_ended(struct duties *duties, struct transfer_assignment *d,
			 const struct event_transfer_done *ev)
{
	struct session_copied copied = { .task_id = d->what->task_id,
					 .generation = d->what->generation,
					 .err = arena_str(duties->step->arena, ev->why),
					 .causes = cause_of_job(ev->err) };

	d->is_over = ev->err == 0;
	wake_held_tasks(duties);
	if (d->is_over && is_unlisted_removal(d->what))
		status_usage(duties->session,
			     &(struct session_report){ .copied = &(struct session_copied){
							       .task_id = copied.task_id,
							       .generation = copied.generation } });
	if (d->is_over || duties->engine->state != ENGINE_UP)
		return;		/* the engine's failure is not the volume's */
	d->has_failed = 1;
	d->due_ms = duties->step->now_ms +
		    worker_backoff(duties->step, ++d->tries, CHANGE_AGAIN_MS, CHANGE_AGAIN_MAX_MS);
	status_usage(duties->session, &(struct session_report){ .copied = &copied });
}

/* Neither a greedy peer nor a large volume may keep the task frozen most of the time. */
static void rest_after_sending(struct duties *duties, struct transfer_assignment *d, int err)
{
	uint64_t ms =
		(duties->step->now_ms - d->started_ms) / 2 + transfer_interval_ms(d->what) / 8;

	d->due_ms = duties->step->now_ms + (err == ERR_TIMEOUT ? TOO_SLOW_MS :
					    ms < REST_MAX_MS   ? ms :
								 REST_MAX_MS);
}

static void sending_ended(struct duties *duties, struct transfer_assignment *d, int err)
{
	if (!transfer_is_move(d->what) || err < 0)
		rest_after_sending(duties, d, err);
	if (!d->what->slot)
		return;
	if (err == ERR_NO_VOLUME && d->step)	/* the managers may not know the peer's copy */
		status_usage(duties->session,
			     &(struct session_report){ .copied = &(struct session_copied){
				     d->what->task_id, d->what->generation,
				     .causes = CAUSE_VOLUME_LOST, .step = d->step } });
	if (err < 0 || !d->has_marked)		/* the peer reports each further step */
		volume_report_changed(duties->volumes, 0);
	d->has_marked = err == 0;
	/* A copy has no step while one of its volumes does not exist yet. */
	for (uint32_t i = 0; i < d->what->volumes.count; i++) {
		if (!volume_report_known(duties->volumes, d->what->volumes.items[i]).generation)
			d->has_marked = 0;
	}
	if (transfer_is_final(d->what))
		wake_held_tasks(duties);
}

static void fetching_ended(struct duties *duties, struct transfer_assignment *d,
			   const struct event_transfer_done *ev)
{
	const int is_quiet = reverse_dial_ended(duties, d, ev->err);

	/* No event tells of new files. The leader must know of other data under these names before
	 * the draft's report, at which it stops the tasks. */
	if (d->is_unpacking) {
		volume_report_changed(duties->volumes, 0);
		d->checked_id = duties->step->last_id;
		d->awaits_list = ev->err == 0;
	}
	d->is_unpacking = !d->is_unpacking && ev->err == 0 && is_draft_duty(d->what);
	if (d->is_unpacking) {
		begin_duty(duties, d, 0);
		return;
	}
	d->due_ms = duties->step->now_ms +
		    worker_backoff(duties->step, ++d->tries, FIRST_TRY_MS,
				   ev->err == ERR_DENIED ? AGAIN_MAX_MS :
							   transfer_interval_ms(d->what));
	if (d->what->is_image && ev->err != ERR_DENIED)
		retained_changed(duties->retained);
	if (!is_quiet && !d->awaits_list)
		(transfer_is_second_copy(d->what) ? spare_job_ended :
		 d->what->is_image ? image_job_ended : volume_job_ended)(duties, d, ev);
}

static void duty_job_ended(struct duties *duties, struct transfer_assignment *d,
			   const struct event_transfer_done *ev)
{
	d->job = 0;
	--*jobs_like(duties, d);
	if (d->what->action == TRANSFER_SEND) {
		if (!reverse_dial_ended(duties, d, ev->err))
			sending_ended(duties, d, ev->err);
		else if (transfer_is_final(d->what))
			wake_held_tasks(duties);
	} else if (d->what->action == TRANSFER_FETCH) {
		fetching_ended(duties, d, ev);
	} else if (d->what->action == TRANSFER_BACKUP) {
		backup_results_ended(duties, d, ev);
	} else {
		volume_report_changed(duties->volumes,
				      d->what->action != TRANSFER_CHECK || ev->err < 0);
		(d->is_change ? change_ended : start_checks_ended)(duties, d, ev);
	}
}

void duties_ended(struct duties *duties, const struct event_transfer_done *ev)
{
	for (struct map_entry *e = map_first(&duties->all); e; e = map_next(e)) {
		struct transfer_assignment *d = e->value;

		if (d->job == ev->id) {
			duty_job_ended(duties, d, ev);
			return;
		}
	}
	/* A cancelled job may have done a part of its work. */
	volume_report_changed(duties->volumes, 0);
}

/* Returns 1 if the marks of a check would hide that the volumes still need their content. */
static int awaits_content(struct duties *duties, const struct worker_task *t)
{
	for (struct map_entry *e = map_first(&duties->all); e; e = map_next(e)) {
		const struct transfer_assignment *d = e->value;
		const struct transfer *x = d->what;

		if (d->is_change && !d->is_over && x->action != TRANSFER_REMOVE &&
		    writers_mounts(duties->tasks, t->spec, &x->volumes))
			return 1;
	}
	return 0;
}

static int may_start_job(struct duties *duties, const struct transfer_assignment *d)
{
	const struct transfer *x = d->what;
	const struct worker_task *t;

	if (d->job || d->is_over || d->awaits_list ||
	    *jobs_like(duties, d) >= (x->is_image ? 1 : JOBS_MAX))
		return 0;
	if (transfer_is_second_copy(x) &&
	    (duties->fetcher[0] || duties->engine->state != ENGINE_UP))
		return 0;
	if (x->action == TRANSFER_SEND)
		return x->address && x->slot && may_send_now(duties, d);
	if (x->action == TRANSFER_BACKUP)
		return duties->engine->state == ENGINE_UP;
	if (d->is_change)
		return duties->engine->state == ENGINE_UP && duties->session->settled &&
		       !writers_block(duties->tasks, x);
	if (x->action != TRANSFER_CHECK)
		return x->action == TRANSFER_FETCH;
	t = task_get(duties->tasks, slice_of(x->task_id));
	if (!t || !t->spec ||
	    (t->phase != PHASE_READY && !(d->needs_files && t->state >= TASK_STARTING)))
		return 0;
	return !awaits_content(duties, t);
}

void duties_pump(struct duties *duties)
{
	const struct worker_task *fetcher = task_get(duties->tasks, slice_of(duties->fetcher));
	int is_answered = 0, sources = 0;
	uint64_t end_ms;

	if (duties->fetcher[0] && (!fetcher || !task_awaits_image(fetcher, IMAGE_STEP_FETCH)))
		end_fetching(duties, 0, 0);
	for (struct map_entry *e = map_first(&duties->all); e; e = map_next(e)) {
		struct transfer_assignment *d = e->value;

		if (d->what->is_image && !transfer_is_second_copy(d->what)) {
			if (strcmp(d->what->task_id, duties->fetcher) != 0)
				continue;
			is_answered = 1;
			sources += d->what->action == TRANSFER_FETCH && !d->is_over;
		}
		if (d->job && d->needs_rest && !is_task_resting(duties, d->what)) {
			cancel_duty_job(duties, d);
			d->job = 0;
		}
		if (d->what->action == TRANSFER_CHECK)
			start_checks_pump(duties, d);
		if (d->awaits_list && volume_report_is_sent(duties->volumes, d->checked_id)) {
			d->awaits_list = 0;
			volume_job_ended(duties, d, &(struct event_transfer_done){ .err = 0 });
		}
		if (!may_start_job(duties, d))
			continue;
		if (duties->step->now_ms < d->due_ms)
			worker_retry_at(duties->step, d->due_ms);
		else if (d->what->action == TRANSFER_SEND && duties->step->now_ms < d->call_ms)
			worker_retry_at(duties->step, d->call_ms);
		else if (!would_starve_others(duties, d))
			begin_duty(duties, d, 1);
	}
	if (!fetcher || !duties->fetcher[0] || sources)
		return;
	if (!duties->session->is_up)
		duties->fetcher_ms = duties->step->now_ms;
	end_ms = duties->fetcher_ms + (!is_answered		    ? SOURCES_MS :
				       task_image_id(fetcher->spec) ? HOLDERS_MS :
								      0);
	if (duties->step->now_ms >= end_ms)
		end_fetching(duties, 1, 0);
	else
		worker_retry_at(duties->step, end_ms);
}

int duties_is_fetching(const struct duties *duties)
{
	return duties->jobs[TRANSFER_FETCH][1] > 0;
}
