/* Implements container_names.h. */
#include "applets/worker/clients/container_names.h"
#include "applets/lib/engine/netview.h"
#include "applets/lib/engine/project_labels.h"
#include "applets/lib/model/condition.h"

/* Returns Compose's container name for the task's replica, or NULL. */
static const char *name_slot_of(struct arena *a, const struct worker_task *t)
{
	if (t->removed || !t->container[0])
		return NULL;
	if (t->spec)
		return project_labels_name_of_task(a, t->spec);
	return t->listed_name[0] ? t->listed_name : NULL;
}

/* Returns the task with the status that this node sees, in a. The assigned status is older. */
static const struct task *see_task_here(struct arena *a, const struct worker_task *t)
{
	struct container_status *container = arena_new(a, sizeof(*container));
	struct task *seen = arena_new(a, sizeof(*seen));

	if (t->spec) {
		*seen = *t->spec;
		seen->status = (struct task_status){ .state = t->state, .causes = t->err_causes };
		if (restartable_applies(t)) {
			seen->status.run = arena_new(a, sizeof(*seen->status.run));
			*seen->status.run = t->restart.run;
		}
	} else {
		/* The leader has not sent this task, so describe it from its container. The values
		 * serve only to order such tasks among themselves: once the leader sends the node's
		 * tasks, all tasks without a spec are removed. */
		seen->meta = (struct meta){ .id = t->id, .created_at = t->listed_s };
		seen->desired_state = t->running ? TASK_RUNNING : TASK_SHUTDOWN;
		seen->status.state = t->running ? TASK_RUNNING : TASK_COMPLETE;
	}
	container->container_id = t->container;
	seen->status.container_status = container;
	return seen;
}

static bool is_left_behind(const struct task *t)
{
	return !task_is_active(t) && task_is_dead(t) && !task_ended_by_itself(t);
}

struct list container_names_list(const struct worker_tasks *tasks, struct arena *a)
{
	struct map slots; /* name -> struct condition */

	map_init(&slots);
	for (struct map_entry *e = map_first(&tasks->all); e; e = map_next(e)) {
		const char *name = name_slot_of(a, e->value);

		if (!name)
			continue;
		struct condition *slot = map_get(&slots, slice_of(name));

		if (!slot) {
			slot = arena_new(a, sizeof(*slot));
			map_set(&slots, slice_of(name), slot);
		}
		condition_add_to_slot(slot, see_task_here(a, e->value), 0);
	}
	struct netview_name *names = arena_array(a, slots.count, sizeof(*names));
	uint32_t count = 0;

	for (struct map_entry *e = map_first(&slots); e; e = map_next(e)) {
		const struct task *t = ((const struct condition *)e->value)->with_container;

		if (t && !is_left_behind(t))
			names[count++] = (struct netview_name){
				.name = arena_str(a, e->key),
				.container = t->status.container_status->container_id,
				.task_id = t->meta.id,
			};
	}
	map_done(&slots);
	return (struct list){ names, count };
}
