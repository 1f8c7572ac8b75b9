/* The check before each start of a container: a job compares the version counters ("marks") of its
 * volumes (model/lineage.h). See transfer_assignment.h.
 *
 * A task's first start also waits until the managers have stored the new marks, so that the task
 * writes nothing that they could overlook. A restart needs no manager.
 *
 * The job also copies the release files into writable folders (model/tracked.h). A task may outlive
 * a failed release, so a job for only those files runs whenever the managers list other files. If
 * the files cannot be copied, the task starts anyway, and that job keeps trying. */
#include "applets/worker/transfers/transfer_assignment.h"
#include <assert.h>
#include "base/mem.h"
#include "base/timefmt.h"

enum {
	CHECK_TRIES = 5, /* after this many failed checks, the task is rejected */
	/* after this many failures, the task may start without its release files */
	FILES_TRIES = 2,
	CHECK_FIRST_MS = 100,
	CHECK_AGAIN_MAX_MS = 2000,
	FILES_AGAIN_MAX_MS = 30000,
};

bool start_checks_is_first(struct duties *duties, const struct transfer_assignment *assignment)
{
	const struct worker_task *t = task_get(duties->tasks, slice_of(assignment->what->task_id));

	return t && t->state < TASK_STARTING;
}

void start_checks_begin(struct duties *duties, struct transfer_assignment *assignment,
			struct transfer *what)
{
	const struct worker_task *t = task_get(duties->tasks, slice_of(what->task_id));
	struct transfer_check *check = &what->as.check;

	assert(what->action == TRANSFER_CHECK);
	/* Without managers, do not advance the volumes' version counters: restarts on older data
	 * could otherwise catch up with the newest counter. */
	if (!duties->session->is_recalled)
		check->added_steps = !session_is_alone(duties->session) ||
				     start_checks_is_first(duties, assignment);
	assignment->is_for_files = t->phase != PHASE_READY;
	if (assignment->is_for_files)
		what->volumes = check->filled = (struct strings){ 0 };
	else if (assignment->skips_files)
		check->tracked.count = 0;
}

static void retry_files(struct duties *duties, struct transfer_assignment *assignment,
			struct slice why)
{
	if (!assignment->failures)
		effects_log(duties->step->fx, LOG_WARNING, "cannot copy the release files: %.*s",
			    SLICE_ARGS(why));
	assignment->due_ms =
		duties->step->now_ms + worker_backoff(duties->step, ++assignment->failures,
						      CHECK_FIRST_MS, FILES_AGAIN_MAX_MS);
}

void start_checks_ended(struct duties *duties, struct transfer_assignment *assignment,
			const struct event_transfer_done *ev)
{
	struct worker_task *t = task_get(duties->tasks, slice_of(assignment->what->task_id));
	/* After a failed check, the task waits if the volume's data may return or no manager is
	 * reachable. Otherwise the managers replace the task, without counting that as its
	 * failure. */
	int waits = ev->err == ERR_NO_VOLUME || session_is_alone(duties->session) ||
		    duties->session->is_recalled;

	assignment->needs_files &= ev->err < 0;
	if (assignment->is_for_files) {
		if (ev->err < 0)
			retry_files(duties, assignment, ev->why);
		return;
	}
	assignment->needs_files |= assignment->skips_files;
	assignment->skips_files = !assignment->skips_files &&
				  transfer_as_check(assignment->what)->tracked.count &&
				  assignment->tries + 1 >= FILES_TRIES && ev->err < 0 &&
				  ev->err != ERR_NO_VOLUME && ev->err != ERR_STALE;
	assignment->is_over = ev->err == 0;
	assignment->is_passed = 0;
	assignment->checked_id = duties->step->last_id;
	assignment->tries = assignment->is_over ? 0 : assignment->tries + 1;
	if (assignment->is_over || !t || t->phase != PHASE_READY)
		return;
	if (waits && assignment->tries == 1)
		effects_log(duties->step->fx, LOG_WARNING, "task %s waits: %.*s",
			    task_name(duties->step->arena, t->spec), SLICE_ARGS(ev->why));
	if (waits || (ev->err != ERR_STALE && assignment->tries < CHECK_TRIES)) {
		assignment->due_ms =
			duties->step->now_ms + worker_backoff(duties->step, assignment->tries,
							      CHECK_FIRST_MS, CHECK_AGAIN_MAX_MS);
		return;
	}
	if (!task_has_failed(t))
		t->err_causes = CAUSE_OTHER;
	task_fail(duties->tasks, t, "%.*s", SLICE_ARGS(ev->why));
}

void start_checks_list(struct duties *duties, struct list *all)
{
	struct transfer_message *items =
		arena_array(duties->step->arena, all->count + duties->all.count, sizeof(*items));

	for (uint32_t i = 0; i < all->count; i++)
		items[i] = *LIST_AT(all, struct transfer_message, i);
	all->items = items;
	for (struct map_entry *e = map_first(&duties->all); e; e = map_next(e)) {
		const struct transfer *x = ((struct transfer_assignment *)e->value)->what;

		if (x->action == TRANSFER_CHECK || x->action == TRANSFER_KEEP)
			items[all->count++] =
				transfer_to_message(transfer_clone(duties->step->arena, x));
	}
}

/* Restores the fencing timers from the text that reverse_dial_listen wrote, with lines "TASK-ID
 * FENCE-MS ALONE-MS". */
void start_checks_recall_fences(struct duties *duties, struct slice text)
{
	while (text.len) {
		struct slice line = slice_cut(&text, '\n'), id = slice_cut(&line, ' ');
		struct transfer *x = arena_new(&duties->arena, sizeof(*x));

		*x = (struct transfer){ TRANSFER_CHECK, .task_id = arena_str(&duties->arena, id) };
		if (slice_to_u64(slice_cut(&line, ' '), INT64_MAX / MS_NS, &x->as.check.fence_ms) <
			    0 ||
		    slice_to_u64(line, INT64_MAX, &duties->alone_ms) < 0)
			continue;
		struct transfer_assignment *assignment = mem_new(sizeof(*assignment));

		assignment->what = x;
		mem_free(map_set(&duties->all, id, assignment));
	}
}

/* Stops a task whose node has lost the managers. The stop begins after half of fence_ms, and may
 * take a quarter of it. */
static void fence_task(struct duties *duties, struct transfer_assignment *assignment,
		       struct worker_task *t)
{
	const uint64_t quarter_ms = transfer_as_check(assignment->what)->fence_ms / 4;

	if (!duties->alone_ms || duties->alone_ms > duties->step->now_ms) {
		duties->alone_ms = duties->step->now_ms;
		reverse_dial_listen(duties);
	}
	if (duties->step->now_ms < duties->alone_ms + 2 * quarter_ms) {
		worker_retry_at(duties->step, duties->alone_ms + 2 * quarter_ms);
		return;
	}
	if (!t->restart.is_fenced)
		worker_retry_at(duties->step, duties->step->now_ms);
	t->restart.is_fenced = 1; /* until the managers next send this node its tasks */
	t->restart.fence_grace_ns = (int64_t)quarter_ms * MS_NS;
	if (!t->spec) { /* lifecycle.c stops the container; the next assignment starts it again */
		if (t->running)
			restartable_halt(duties->tasks, t, END_INTERRUPTED);
		return;
	}
	if (t->call || task_must_halt(t) || (t->restart.is_in_place && !t->running))
		return;
	if (t->restart.is_in_place) {
		restartable_halt(duties->tasks, t, END_ORDERED);
	} else {
		t->err_causes = CAUSE_INTERRUPTED | CAUSE_OTHER;
		task_fail(duties->tasks, t, "its node was cut off from the managers");
		if (t->container[0])
			task_to(duties->tasks, t, PHASE_STOP);
	}
	worker_retry_at(duties->step, duties->step->now_ms);
}

/* Resets the fencing timer. The node is in contact with a leader, so no copy of a volume will take
 * over elsewhere. */
static void pause_fences(struct duties *duties)
{
	if (!duties->alone_ms)
		return;
	duties->alone_ms = 0;
	reverse_dial_listen(duties);
}

void start_checks_pump(struct duties *duties, struct transfer_assignment *assignment)
{
	const struct transfer *x = assignment->what;
	struct worker_task *t = task_get(duties->tasks, slice_of(x->task_id));

	if (older_swarm_is_seen(duties->session))
		pause_fences(duties);
	else if (!duties->session->synced && transfer_as_check(x)->fence_ms && t)
		fence_task(duties, assignment, t);
	if (!t || t->phase != PHASE_READY) {
		assignment->is_over = 0; /* each start needs its own check */
		return;
	}
	if (assignment->is_for_files)
		/* the retry delay of a job that only copies release files must not delay a start */
		assignment->due_ms = 0;
	if (!assignment->is_over || assignment->is_passed ||
	    (start_checks_is_first(duties, assignment) &&
	     !volume_report_is_heard(duties->volumes, &x->volumes, assignment->checked_id)))
		return;
	assignment->is_passed = 1;
	task_run(duties->tasks, t);
	worker_retry_at(duties->step, duties->step->now_ms);
}
