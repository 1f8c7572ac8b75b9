/* Finds the tasks that use a transfer's volumes, by the volumes' names. See transfers.h.
 *
 * Easy to get wrong: a container whose task the leader has not named yet may mount anything. */
#include "applets/worker/transfers/transfers.h"
#include "applets/lib/model/persistent.h"
#include "applets/lib/model/settings.h"

struct strings writers_volumes(struct worker_tasks *tasks, const struct task *t)
{
	const struct container_spec *c = t->spec.container_spec;
	const struct template_node node = task_template_node(tasks->engine);
	struct arena *a = tasks->step->arena;
	const struct labels folders = persistent_folders(a, c);
	struct strings names = { 0 };

	for (uint32_t i = 0; c && i < c->mounts.count; i++) {
		const struct mount *m = LIST_AT(&c->mounts, struct mount, i);
		const char *name = m->source;

		if (!name || (m->type && *m->type && strcmp(m->type, "volume") != 0))
			continue;
		if (strstr(name, "{{")) {
			const struct template_values values = { .task = t,
								.task_name = task_name(a, t),
								.node = &node };

			name = template_expand(a, &values, name, NULL);
		}
		if (!name || !*name)
			continue;
		names.items = (const char **)arena_grow(a, (void *)names.items, names.count,
							sizeof(*names.items));
		names.items[names.count++] = name;
	}
	for (uint32_t i = 0; i < folders.count; i++)
		names = strings_with(a, &names, folders.items[i].key);
	/* These include the volumes of a sidecar's main containers. */
	for (uint32_t i = 0; i < t->group_volumes.count && settings_of_container(c).shared_volumes;
	     i++)
		names = strings_with(a, &names,
				     LIST_AT(&t->group_volumes, struct mount, i)->source);
	return names;
}

bool writers_mounts(struct worker_tasks *tasks, const struct task *t, const struct strings *names)
{
	struct strings own = writers_volumes(tasks, t);

	for (uint32_t i = 0; i < own.count; i++) {
		if (strings_have(names, own.items[i]))
			return true;
	}
	return false;
}

bool writers_has_heir(struct worker_tasks *tasks, const struct worker_task *t)
{
	for (struct map_entry *e = map_first(&tasks->all); e; e = map_next(e)) {
		const struct task *other = ((const struct worker_task *)e->value)->spec;

		if (!other || (t->spec && (other->slot != t->spec->slot ||
					   strcmp(other->service_id, t->spec->service_id) != 0)))
			continue;
		const struct strings names = writers_volumes(tasks, other);

		for (uint32_t i = 0; i < names.count; i++) {
			if (volume_name_is_anonymous(names.items[i]))
				return true;
		}
	}
	return false;
}

static bool has_living_container(const struct worker_task *t)
{
	return t->container[0] && (t->phase != PHASE_DEAD || t->running) &&
	       !(t->spec && (task_is_attachment(t->spec) || t->spec->is_trial));
}

/* Returns true if the container is known to wait for its start, or for its removal. */
static bool is_idle_container(const struct worker_task *t)
{
	return !t->running && (t->phase == PHASE_CONNECT || t->phase == PHASE_READY ||
			       t->phase == PHASE_RESTARTABLE || t->phase == PHASE_REMOVE);
}

static bool would_disturb_job(const struct transfer *x, const struct worker_task *t)
{
	if (x->action == TRANSFER_SEND &&
	    !transfer_is_final(x)) /* a regular copy can freeze running containers */
		return !is_idle_container(t) && !(t->running && t->pid > 0);
	return x->action == TRANSFER_SEND || x->action == TRANSFER_REMOVE || !is_idle_container(t);
}

bool writers_block(struct worker_tasks *tasks, const struct transfer *x)
{
	for (struct map_entry *e = map_first(&tasks->all); e; e = map_next(e)) {
		const struct worker_task *t = e->value;

		if (!has_living_container(t) || strcmp(t->id, x->task_id) == 0)
			continue;
		if (!t->spec ||
		    (would_disturb_job(x, t) && writers_mounts(tasks, t->spec, &x->volumes)))
			return true;
	}
	return false;
}

void writers_list(struct worker_tasks *tasks, const struct worker_task *first,
		  struct effect_transfer *job)
{
	struct arena *a = tasks->step->arena;
	struct volume_writer *all = arena_array(a, tasks->all.count, sizeof(*all));
	uint32_t count = 0;

	all[count++] =
		(struct volume_writer){ arena_str(a, slice_of(first->container)), first->pid };
	for (struct map_entry *e = map_first(&tasks->all); e; e = map_next(e)) {
		const struct worker_task *t = e->value;

		if (t != first && t->running && t->spec &&
		    writers_mounts(tasks, t->spec, &job->what->volumes))
			all[count++] = (struct volume_writer){ arena_str(a, slice_of(t->container)),
							       t->pid };
	}
	job->writers = all;
	job->writer_count = count;
}
