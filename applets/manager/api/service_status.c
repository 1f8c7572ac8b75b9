/* Counts a service's tasks and slots. Implements the service_status part of private.h. */
#include "applets/manager/api/private.h"

const char *service_mode_name(const struct service *s)
{
	const struct service_mode *m = &s->spec.mode;

	return m->replicated	 ? "replicated" :
	       m->global	 ? "global" :
	       m->replicated_job ? "replicated-job" :
				   "global-job";
}

bool service_task_is_early(const struct state *state, const struct task *t)
{
	const struct node *n =
		!t->slot && t->status.state < TASK_ASSIGNED ? state_node(state, t->node_id) : NULL;

	return n && n->status.state == NODE_UNKNOWN;
}

/* Returns true if a slot that has neither completed nor been stopped should run. A global service
 * should also run on a node where its task has failed permanently. */
static bool is_slot_due(const struct state *state, const struct condition *c)
{
	const struct node *node = c->task->slot ? NULL : state_node(state, c->task->node_id);

	if (task_is_active(c->task))
		return !service_task_is_early(state, c->task);
	return c->is == SLOT_FAILED && node && node->spec.availability == AVAILABILITY_ACTIVE &&
	       node->status.state != NODE_DOWN;
}

struct conditions service_slots(struct arena *a, const struct state *state, const struct service *s)
{
	struct conditions all;
	struct state_tasks it;

	condition_init(&all, a, s, state_tasks_of(state, OBJECT_SERVICE, s->meta.id)->tasks.count,
		       0);
	for (const struct task *t = state_service_tasks(state, s->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (task_is_of_run(s, t))
			condition_add(&all, t);
	}
	return all;
}

struct service_counts service_count(const struct state *state, const struct service *s)
{
	const struct service_mode *m = &s->spec.mode;
	struct service_counts n = { 0 };
	struct state_tasks it;
	struct arena a;
	uint64_t resting = 0; /* replicas that are idle between two runs of their container */

	for (const struct task *t = state_service_tasks(state, s->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		n.active += task_is_active(t) != 0;
		n.running += t->status.state == TASK_RUNNING && task_is_active(t) &&
			     (!t->status.run || t->status.run->activity == ACTIVITY_UP);
		n.completed +=
			s->job_status && t->status.state == TASK_COMPLETE && task_is_of_run(s, t);
	}
	arena_init(&a);
	const struct conditions all = service_slots(&a, state, s);

	for (const struct condition *c = all.slots; c < all.slots + all.count; c++) {
		const struct desired_container *desired =
			in_place_newer_state(c->task->wish, s->wish);

		n.well += c->is == SLOT_READY;
		if (c->is == SLOT_COMPLETED)
			n.succeeded += !s->job_status;
		else if (desired && desired->kind == DESIRED_STOP)
			n.stopped++;
		else if (c->is == SLOT_RESTING && !s->job_status)
			resting++;
		else
			n.due += is_slot_due(state, c) && (!s->job_status || c->is != SLOT_FAILED);
	}
	arena_done(&a);
	n.desired = m->replicated     ? *m->replicated->replicas :
		    m->replicated_job ? *m->replicated_job->max_concurrent :
					n.active;
	if (!m->replicated)
		return n;
	/* After a scale down, there are more slots than desired, and the idle ones (`resting`) may
	 * be among those that are about to be removed. So subtract from the number of existing
	 * slots, and limit the result afterwards. */
	const uint64_t slots = all.count > n.desired ? all.count : n.desired;

	n.due = slots - n.succeeded - n.stopped - resting;
	n.due = n.due < n.desired ? n.due : n.desired;
	return n;
}
