/* Implements anonymous.h.
 *
 * Easy to get wrong: naming a volume changes the spec, and so replaces the task. The running
 * container's volume name must therefore be reused, or the very deploy that begins to keep the data
 * would lose it. */
#include "applets/stack/deploy/anonymous.h"
#include "applets/lib/cli/image_volumes.h"
#include "applets/lib/cli/objects.h"
#include "applets/lib/cli/progress.h"
#include "base/path.h"
#include "applets/lib/model/condition.h"
#include "applets/lib/model/settings.h"

static bool is_start_first(const struct update_config *config)
{
	return config && config->order == ORDER_START_FIRST;
}

static bool has_remote_volume(const struct container_spec *c)
{
	for (uint32_t i = 0; i < c->mounts.count; i++) {
		const struct volume_options *o =
			LIST_AT(&c->mounts, struct mount, i)->volume_options;
		const struct driver_config *driver = o ? o->driver : NULL;

		if (driver && !volume_is_local(slice_of(driver->name),
					       slice_of(labels_get(&driver->options, "device"))))
			return true;
	}
	return false;
}

/* Returns true if the service's anonymous volumes can be kept. With start-first, two containers
 * would share them. A volume on NFS shows that the service must be free to move. */
static bool may_keep_volumes(const struct service_spec *spec)
{
	const struct container_spec *c = spec->task_template.container_spec;

	if (!persistent_wants_warning(spec) || settings_of_container(c).shared_volumes)
		return false;
	if (is_start_first(spec->update_config) || is_start_first(spec->rollback_config))
		return false;
	return !has_remote_volume(c);
}

static bool is_unnamed_data(const struct mount *m)
{
	return persistent_is_nameless(m) && !m->read_only;
}

static bool has_unnamed_data(const struct container_spec *c)
{
	for (uint32_t i = 0; i < c->mounts.count; i++) {
		if (is_unnamed_data(LIST_AT(&c->mounts, struct mount, i)))
			return true;
	}
	return false;
}

static bool lets_tasks_leave_data(struct cli *cli)
{
	struct cluster swarm;

	return objects_get(cli, cli->arena, CLI_SWARM, &cluster_table, &swarm, NULL) == 0 &&
	       settings_of_swarm(&swarm.spec).volumes_mode == VOLUMES_LEAVE;
}

/* The service's container that runs, or is about to. */
struct predecessor {
	const struct task *task; /* NULL if the service has no container */
	const struct json *mounts;
};

/* Returns false if the swarm or the container's node does not answer. */
static bool find_predecessor(struct cli *cli, const struct service *stored, struct predecessor *out)
{
	struct arena *a = cli->arena;
	struct errmsg ignored = { "" }; /* the caller warns that the volumes are not kept */
	const struct json *container = NULL;
	struct objects tasks;

	if (objects_list(cli, a, progress_tasks_path(cli, stored->spec.name, 0), &task_table,
			 &tasks, NULL) < 0)
		return false;
	OBJECTS_EACH(task, t, &tasks) {
		const bool has_run = t->status.container_status && t->status.state == TASK_RUNNING;

		if (has_run && task_is_active(t) && condition_is_newer(t, out->task))
			out->task = t;
	}
	if (!out->task)
		return true;
	const char *id = out->task->status.container_status->container_id;

	if (cli_get(cli, a, cli_path(a, "/containers/%s/json", id), &container, &ignored) < 0)
		return false;
	out->mounts = json_get(container, "Mounts");
	return true;
}

/* Returns the engine's name for the anonymous volume that the service's running container has at
 * that target, or NULL. */
static const char *find_former_volume(struct arena *a, const struct predecessor *former,
				      const char *target)
{
	const char *path = path_clean(a, "/", slice_of(target));

	for (const struct json *e = json_first(former->mounts); e; e = json_next(e)) {
		const char *name = json_text(a, e, "Name");

		if (volume_name_is_anonymous(name) &&
		    slice_is(json_string(json_get(e, "Destination")), path))
			return name;
	}
	return NULL;
}

static void name_volumes(struct arena *a, const struct predecessor *former,
			 struct service_spec *spec)
{
	const struct list *mounts = &spec->task_template.container_spec->mounts;
	const uint64_t slot = former->task ? former->task->slot : 1;

	for (uint32_t i = 0; i < mounts->count; i++) {
		struct mount *m = LIST_AT(mounts, struct mount, i);

		if (!is_unnamed_data(m))
			continue;
		const char *name = former->task ? find_former_volume(a, former, m->target) : NULL;

		if (name) /* no node has reported that volume yet, so a label records its node */
			spec->labels =
				labels_with(a, &spec->labels, ORIGIN_LABEL, former->task->node_id);
		else
			name = persistent_anonymous_name(a, spec->name, m->target, 0);
		m->source = persistent_for_slots(a, name, slot);
	}
}

/* Names the volumes if possible. Returns false if the spec is unchanged, and the caller must still
 * check its image's volumes. */
static bool keep_volumes(struct cli *cli, const struct service *stored, struct service_spec *spec)
{
	struct container_spec *c = spec->task_template.container_spec;
	struct container_spec whole = *c;
	struct predecessor former = { 0 };

	if (!may_keep_volumes(spec))
		return false;
	image_volumes_add_all(cli, &whole);
	if (!has_unnamed_data(&whole))
		return true;
	if (lets_tasks_leave_data(cli))
		return false;
	if (stored && !find_predecessor(cli, stored, &former))
		return false;
	*c = whole;
	name_volumes(cli->arena, &former, spec);
	return true;
}

void anonymous_keep(struct cli *cli, const struct service *stored, struct service_spec *spec)
{
	const char *origin = stored ? labels_get(&stored->spec.labels, ORIGIN_LABEL) : NULL;

	/* Keep the label that an earlier deploy has set to record the node with the data. Without
	 * it the spec would change, and the service would be updated although its files are the
	 * same. */
	if (origin && !labels_get(&stored->spec.labels, PERSISTENT_COMPOSE_LABEL))
		spec->labels = labels_with(cli->arena, &spec->labels, ORIGIN_LABEL, origin);
	if (!keep_volumes(cli, stored, spec))
		image_volumes_apply(cli, spec);
}
