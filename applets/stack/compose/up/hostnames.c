/* Hands a container's default host name on to the first task that restarts in place.
 *
 * The user has changed nothing, so Compose would have kept that container. With another name,
 * a program such as RabbitMQ would not find its data in the volume. */
#include "applets/stack/compose/up/hostnames.h"
#include "applets/stack/compose/project/project.h"
#include "applets/stack/compose/up/takeover.h"
#include "applets/lib/engine/hostname.h"

static bool has_writable_mount(const struct container_spec *c)
{
	for (uint32_t i = 0; i < c->mounts.count; i++) {
		const struct mount *m = LIST_AT(&c->mounts, struct mount, i);

		if (!m->read_only && !slice_is(slice_of(m->type), "tmpfs"))
			return true;
	}
	return false;
}

/* Lets a replica inherit the container's short id as its host name, unless it already has one. */
static void offer_container_id(struct cli *cli, const struct declared_service *d, struct task heir,
			       const char *id)
{
	struct arena *a = cli->arena;
	struct labels *labels = &d->container->labels;
	const char *key = hostname_label(a, &heir), *name = rows_id(a, id, 0);

	heir.spec = d->spec->task_template;
	heir.service_name = d->spec->name;
	if (labels_get(labels, key) || !hostname_of_task(a, &heir))
		return;
	*labels = labels_with(a, labels, key, name);
	cli_printf(cli, CLI_ERR,
		   "%s keeps its host name %s until 'down': if it stores data under that name, as "
		   "RabbitMQ does, set it as \"hostname\"\n",
		   d->details->key, name);
}

static bool has_started_container(const struct task *t)
{
	return t->status.container_status && t->status.state >= TASK_STARTING &&
	       slice_of(t->status.container_status->container_id).len;
}

static int inherit_from_tasks(struct project *p, const struct declared_service *d,
			      struct errmsg *msg)
{
	struct list tasks;

	if (project_tasks(p, p->cli->arena, TASKS_ALL, &tasks, msg) < 0)
		return ERR_IO;
	/* Consider only running tasks: under Docker's rule, an ended task's replacement would get a
	 * new host name anyway. */
	for (const struct task *t = NULL; project_next_current(&tasks, d->stored, &t);)
		if (task_is_active(t) && has_started_container(t))
			offer_container_id(p->cli, d, *t, t->status.container_status->container_id);
	return 0;
}

static void inherit_from_compose(struct project *p, const struct declared_service *d,
				 const struct json *containers)
{
	for (const struct json *c = json_first(containers); c; c = json_next(c)) {
		const struct json *number =
			json_get(json_get(c, "Labels"), PROJECT_LABELS "container-number");
		struct task heir = { 0 };

		if (takeover_find_service(p, c) == d &&
		    slice_to_u64(json_string(number), REPLICAS_MAX, &heir.slot) == 0 && heir.slot)
			offer_container_id(p->cli, d, heir, json_text(p->cli->arena, c, "Id"));
	}
}

static void keep_inherited_names(struct arena *a, const struct declared_service *d)
{
	const struct labels *had = &d->stored->spec.task_template.container_spec->labels;

	for (uint32_t i = 0; i < had->count; i++)
		if (slice_has_prefix(slice_of(had->items[i].key), HOSTNAME_LABELS))
			d->container->labels = labels_with(a, &d->container->labels,
							   had->items[i].key, had->items[i].value);
}

int hostnames_inherit(struct project *p, const struct json *containers, struct errmsg *msg)
{
	for (const struct declared_service *d = p->declared; d < p->declared + p->count; d++) {
		if (!d->is_chosen || slice_of(d->container->hostname).len ||
		    !in_place_is_set(&d->spec->task_template) || !has_writable_mount(d->container))
			continue;
		if (!d->stored)
			inherit_from_compose(p, d, containers);
		else if (in_place_is_set(&d->stored->spec.task_template))
			keep_inherited_names(p->cli->arena, d);
		else if (inherit_from_tasks(p, d, msg) < 0)
			return ERR_IO;
	}
	return 0;
}
