/* Fetches images from other nodes: one task fetches, and the others wait for its result. See
 * transfer_assignment.h. */
#include "applets/worker/transfers/transfer_assignment.h"

enum {
	/* the most attempts while the node with the image refuses because it is busy */
	IMAGE_TRIES = 300,
	SOURCES_MS = 10000, /* how long to wait for the leader to name nodes that have the image */
	/* The time for the nodes that have an image to reach a new leader. A node that has not done
	 * so counts as down after 15 s. */
	HOLDERS_MS = 20000,
	/* the longest pause between two attempts to copy an image to a second node */
	SECOND_COPY_MAX_MS = 60000,
	SECOND_COPY_TRIES = 3, /* after this many failures, another node also tries */
};

void image_transfers_fetch(struct duties *duties, struct worker_task *t)
{
	if (duties->fetcher[0])
		return;
	memcpy(duties->fetcher, t->id, sizeof(t->id));
	duties->fetcher_ms = duties->step->now_ms;
	t->message = SESSION_FETCHING;
	t->is_fetching = 1;
	task_changed(duties->tasks, t);
}

static bool has_same_image(const struct task *a, const struct task *b)
{
	return strcmp(a->spec.container_spec->image, b->spec.container_spec->image) == 0 &&
	       (task_image_id(a) || strcmp(a->service_id, b->service_id) == 0) &&
	       slice_equal(slice_of(task_image_id(a)), slice_of(task_image_id(b)));
}

/* is_over is 0 if the fetch has no result yet, and the fetching task only lets another task take
 * its place. */
void image_transfers_end_fetch(struct duties *duties, int is_over, int has_image)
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
			t->why = fetcher->why; /* unless an earlier task has borrowed it */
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

void image_transfers_fetch_ended(struct duties *duties, struct transfer_assignment *assignment,
				 const struct event_transfer_done *ev)
{
	struct worker_task *t = task_get(duties->tasks, slice_of(duties->fetcher));

	if (!t || strcmp(t->id, assignment->what->task_id) != 0)
		return;
	assignment->is_over = ev->err != ERR_DENIED || assignment->tries > IMAGE_TRIES;
	if (ev->err == 0)
		image_transfers_end_fetch(duties, 1, 1);
	else if (assignment->is_over && ev->err != ERR_NOT_FOUND)
		errmsg_set(&t->why, 0, "%.*s", SLICE_ARGS(ev->why));
}

void image_transfers_await_sources(struct duties *duties, const struct worker_task *fetcher,
				   int is_answered)
{
	uint64_t end_ms;

	if (!duties->session->is_up)
		duties->fetcher_ms = duties->step->now_ms;
	end_ms = duties->fetcher_ms + (!is_answered		    ? SOURCES_MS :
				       task_image_id(fetcher->spec) ? HOLDERS_MS :
								      0);
	if (duties->step->now_ms >= end_ms)
		image_transfers_end_fetch(duties, 1, 0);
	else
		worker_retry_at(duties->step, end_ms);
}

/* Handles the end of a job that makes a second copy of an image. After a success the leader
 * withdraws the transfer. If the job is repeated before that, it finds nothing to do. */
void image_transfers_copy_ended(struct duties *duties, struct transfer_assignment *assignment,
				const struct event_transfer_done *ev)
{
	if (ev->err == 0) {
		assignment->tries = 0;
		assignment->due_ms = duties->step->now_ms + SOURCES_MS;
	} else if (ev->err != ERR_DENIED) {
		assignment->due_ms =
			duties->step->now_ms + worker_backoff(duties->step, assignment->failures++,
							      SECOND_COPY_MS, SECOND_COPY_MAX_MS);
	}
	if (ev->err == 0 ||
	    (assignment->failures < SECOND_COPY_TRIES && assignment->tries <= IMAGE_TRIES))
		return;
	assignment->has_failed = 1;
	problems_set(&duties->step->problems, PROBLEM_SECOND_COPY,
		     transfer_as_image(assignment->what)->name,
		     arena_str(duties->step->arena, ev->why));
}

struct list image_transfers_second_copies(struct duties *duties)
{
	struct list all = { 0 };

	for (struct map_entry *e = map_first(&duties->all); e; e = map_next(e)) {
		const struct transfer_assignment *assignment = e->value;

		if (!transfer_is_second_copy(assignment->what) ||
		    assignment->what->action != TRANSFER_FETCH ||
		    all.count == SESSION_IMAGES_MAX / 2)
			continue;
		all.items = arena_grow(duties->step->arena, all.items, all.count,
				       sizeof(struct session_image));
		*LIST_AT(&all, struct session_image, all.count++) = (struct session_image){
			.key = assignment->what->task_id,
			.state = assignment->has_failed ? IMAGE_FAILED : IMAGE_COMING,
		};
	}
	return all;
}
