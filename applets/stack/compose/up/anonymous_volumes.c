/* Keeps the data in volumes without a name, also those of Docker's Compose.
 *
 * Compose's container keeps such a volume through restarts, and hands it to its replacement. A task
 * would get a new one each time. So the volume gets a name, which the service keeps.
 * Named volumes need nothing: Compose and a stack both call them PROJECT_NAME. */
#include <string.h>

#include "applets/lib/cli/image_volumes.h"
#include "applets/stack/compose/up/anonymous_volumes.h"
#include "applets/stack/compose/up/service_groups.h"
#include "applets/stack/compose/up/takeover.h"
#include "base/path.h"
#include "docker/docker.h"
#include "applets/lib/model/settings.h"

struct adoption {
	const struct project *project;
	const struct host *host;
	const struct json *containers; /* the project's containers of Docker's Compose */
	int renews;
	struct list tasks; /* the project's tasks, read when they are first needed */
};

/* Returns the name of the container's anonymous volume at this target, or NULL. */
static const char *volume_of_container(struct arena *a, const struct json *c, const char *target)
{
	for (const struct json *e = json_first(json_get(c, "Mounts")); e; e = json_next(e)) {
		if (volume_name_is_anonymous(json_text(a, e, "Name")) &&
		    slice_is(json_string(json_get(e, "Destination")),
			     path_clean(a, "/", slice_of(target))))
			return json_text(a, e, "Name");
	}
	return NULL;
}

/* Returns the task of the replicas' newest container, if possible an active one; or NULL. */
static const struct task *find_last_task(struct adoption *t, const struct declared_service *d)
{
	const struct task *last = NULL;
	struct errmsg ignored = { "" };

	if (!d->stored || (!t->tasks.count && project_tasks(t->project, t->project->cli->arena,
							    TASKS_ALL, &t->tasks, &ignored) < 0))
		return NULL;
	for (const struct task *one = NULL; project_next_task(&t->tasks, d->stored, &one);) {
		const int lead = last ? task_is_active(one) - task_is_active(last) : 1;

		if ((lead > 0 || (lead == 0 && condition_is_newer(one, last))) &&
		    project_slot(&t->tasks, one).with_container == one)
			last = one;
	}
	return last;
}

/* Returns the volume that the service had at this target, or NULL. last may be NULL. */
static const char *find_previous_volume(const struct adoption *t, const struct declared_service *d,
					const struct task *last, const char *target)
{
	struct cli *cli = t->project->cli;
	struct arena *a = cli->arena;
	const struct mount *old =
		d->stored ? persistent_find_mount(d->stored->spec.task_template.container_spec,
						  target) :
			    NULL;
	const struct json *found = NULL;
	struct errmsg why = { "" };

	if (old && persistent_is_anonymous(old))
		return old->source;
	for (const struct json *c = json_first(t->containers); c; c = json_next(c)) {
		if (takeover_find_service(t->project, c) == d && volume_of_container(a, c, target))
			return volume_of_container(a, c, target);
	}
	if (last &&
	    cli_get(cli, a,
		    cli_path(a, "/containers/%s/json", last->status.container_status->container_id),
		    &found, &why) < 0)
		cli_printf(cli, CLI_ERR, "warning: %s starts without its last task's %s: %s\n",
			   d->details->key, target, why.text);
	if (volume_of_container(a, found, target))
		return volume_of_container(a, found, target);
	const struct volume_answer *known = project_volume_find_key(
		t->project, persistent_anonymous_key(a, d->spec->name, target));

	return known ? known->stored.name : NULL;
}

static void name_one_volume(struct adoption *t, struct declared_service *d, struct mount *v)
{
	struct cli *cli = t->project->cli;
	struct arena *a = cli->arena;
	const struct task *last = find_last_task(t, d);
	const char *name = t->renews ? NULL : find_previous_volume(t, d, last, v->target);
	const uint64_t slot = name && last ? last->slot : 1;

	if (!name)
		name = persistent_anonymous_name(a, d->spec->name, v->target,
						 t->renews ? cli->wall_ns(cli) : 0);
	v->source = persistent_for_slots(a, name, slot);
	if (!volume_name_is_anonymous(arena_str(a, (struct slice){ name, strcspn(name, "{") })))
		return;
	d->spec->labels = labels_with(a, &d->spec->labels, ORIGIN_LABEL,
				      json_count(t->containers) ? t->host->node_id : d->origin);
}

static void add_images_volume(const struct project *p, struct declared_service *d,
			      struct slice path)
{
	const char *target = path_clean(p->cli->arena, "/", path);

	if (!service_groups_inherits(p, d, target))
		image_volumes_add(p->cli->arena, d->container, target);
}

static void name_service_volumes(struct adoption *t, struct declared_service *d)
{
	const struct json *declared = json_get(json_get(d->image, "Config"), "Volumes");
	const struct list *had = d->stored ? &d->stored->spec.task_template.container_spec->mounts :
					     &(struct list){ NULL, 0 };

	for (const struct json *e = json_first(declared); e; e = json_next(e))
		add_images_volume(t->project, d, json_key(e));
	for (uint32_t i = 0; i < had->count && !d->image; i++)
		if (persistent_is_of_image(LIST_AT(had, struct mount, i)))
			add_images_volume(t->project, d,
					  slice_of(LIST_AT(had, struct mount, i)->target));
	for (uint32_t i = 0; i < d->container->mounts.count; i++)
		if (persistent_is_nameless(LIST_AT(&d->container->mounts, struct mount, i)))
			name_one_volume(t, d, LIST_AT(&d->container->mounts, struct mount, i));
}

static void warn_of_left_volumes(const struct project *p, const struct declared_service *d)
{
	const struct list *had = &d->stored->spec.task_template.container_spec->mounts;

	for (uint32_t i = 0; i < had->count; i++)
		if (persistent_is_anonymous(LIST_AT(had, struct mount, i)))
			cli_printf(p->cli, CLI_ERR,
				   "warning: with several replicas, each task of %s starts with an "
				   "empty %s; the data stays in the volume %s\n",
				   d->details->key, LIST_AT(had, struct mount, i)->target,
				   LIST_AT(had, struct mount, i)->source);
}

void anonymous_volumes_name(struct project *p, const struct host *host,
			    const struct json *containers, int renews)
{
	struct adoption t = { p, host, containers, .renews = renews };

	for (struct declared_service *d = p->declared; d < p->declared + p->count; d++) {
		const struct replicated_mode *mode = d->spec->mode.replicated;

		if (persistent_is_declined(d->container))
			continue;
		if (d->is_chosen && mode)
			name_service_volumes(&t, d);
		else if (d->is_chosen && d->stored)
			warn_of_left_volumes(p, d);
	}
}
