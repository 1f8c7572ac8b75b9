/* Implements replica_volumes.h.
 *
 * Under Compose, all replicas see the same data. So `up` lists the volumes in TOGETHER_LABEL, even
 * for one replica: any client may scale the service later.
 *
 * Easy to get wrong: replicas that already have data on several hosts must stay as they are. To
 * gather them would hide a part of that data. */
#include <string.h>
#include "applets/stack/compose/data/replica_volumes.h"
#include "applets/stack/compose/data/data_nodes.h"
#include "applets/stack/compose/data/release_plan.h"
#include "applets/lib/model/settings.h"

/* Returns true if the replicas must run on different hosts. A service that shares another service's
 * network runs wherever that service runs. */
static bool needs_spread(const struct project *p, const struct declared_service *d)
{
	const char *shared = settings_of_container(d->container).shared_network;
	const struct declared_service *owner = shared ? project_find(p, shared) : NULL;

	return persistent_needs_spread(d->spec) || (owner && persistent_needs_spread(owner->spec));
}

/* Returns true if the volumes have data on several hosts. A node's last report may be older than a
 * task's first write, so each task is assumed to have data on its node. */
static bool has_split_data(const struct project *p, const struct declared_service *d,
			   const struct strings *names, const struct list *tasks)
{
	struct arena *a = p->cli->arena;
	struct strings nodes = { 0 };

	data_nodes_add_slots(p, d, &nodes);
	for (uint32_t i = 0; i < names->count; i++) {
		data_nodes_add(a, project_volume_named(p, names->items[i]), &nodes);
		for (uint32_t k = 0; k < tasks->count; k++) {
			const struct task *t = LIST_AT(tasks, struct task, k);
			const int is_own =
				d->stored && strcmp(t->service_id, d->stored->meta.id) == 0;

			if (task_is_active(t) && t->node_id && !strings_have(&nodes, t->node_id) &&
			    project_mounts_volume(t->spec.container_spec, names->items[i], !is_own))
				nodes = strings_with(a, &nodes, t->node_id);
		}
	}
	return nodes.count > 1;
}

/* Returns the stored label's volumes that still exist: a rollback may mount them again. */
static struct strings list_stored_volumes(const struct project *p, const char *label)
{
	struct strings all = { 0 };

	for (struct slice rest = slice_of(label); rest.len;) {
		const char *name = arena_str(p->cli->arena, slice_cut(&rest, ','));

		if (project_volume_named(p, name))
			all = strings_with(p->cli->arena, &all, name);
	}
	return all;
}

static void label_service(const struct project *p, struct declared_service *d,
			  const struct list *tasks)
{
	struct arena *a = p->cli->arena;
	const char *stored =
		d->stored ? settings_of_service(&d->stored->spec).together_volumes : NULL;
	struct strings names = list_stored_volumes(p, stored);
	const int is_together = names.count && !persistent_needs_spread(&d->stored->spec);
	const char *label = "";

	for (uint32_t i = 0; i < d->container->mounts.count; i++) {
		const struct mount *mount = LIST_AT(&d->container->mounts, struct mount, i);

		if (persistent_is_data_volume(mount) && !strings_have(&names, mount->source))
			names = strings_with(a, &names, mount->source);
	}
	if (needs_spread(p, d) || (!is_together && has_split_data(p, d, &names, tasks)))
		names.count = 0;
	strings_sort(&names);
	for (uint32_t i = 0; i < names.count; i++)
		label = arena_printf(a, "%s%s%s", label, i ? "," : "", names.items[i]);
	/* set even an empty label if one is stored, because the managers would otherwise keep the
	 * stored value */
	if (*label || stored)
		d->spec->labels = labels_with(a, &d->spec->labels, TOGETHER_LABEL, label);
}

void replica_volumes_gather(const struct release_plan *r, const struct list *tasks)
{
	const struct project *p = r->project;

	for (struct declared_service *d = p->declared; d < p->declared + p->count; d++) {
		if (d->is_chosen && !(r->is_one_off && d->stored))
			label_service(p, d, tasks);
	}
}
