/* Implements data_nodes.h. */
#include <string.h>
#include "applets/stack/compose/data/data_nodes.h"
#include "applets/stack/compose/data/release_plan.h"
#include "applets/lib/model/affinity_label.h"

/* Returns true if tasks would use the data that host h has under the volume's name. */
static bool has_data_that_counts(const struct volume_answer *v, const struct holder_answer *h)
{
	/* Data on shared storage belongs to no single host. */
	if (h->is_shared)
		return false;
	switch ((enum holder_standing)h->standing) {
	case HOLDER_HOME:
		return true;
	case HOLDER_OWN:
		return !h->is_empty;
	case HOLDER_UNSORTED: /* discovered data: this host may become the home if there is none */
		return !h->is_empty && !*v->node_id;
	case HOLDER_LEFT:
	case HOLDER_DOOMED:
		break;
	}
	return false;
}

void data_nodes_add(struct arena *a, const struct volume_answer *v, struct strings *nodes)
{
	if (!v)
		return;
	OBJECTS_EACH(holder_answer, h, &v->holders)
		if (has_data_that_counts(v, h) && !strings_have(nodes, h->node_id))
			*nodes = strings_with(a, nodes, h->node_id);
}

/* After `down`, an anonymous volume has no users, so it is matched to its service by its name. */
void data_nodes_add_slots(const struct project *p, const struct declared_service *d,
			  struct strings *nodes)
{
	struct arena *a = p->cli->arena;
	const char *prefix = arena_printf(a, "%s.anonymous.", d->spec->name);

	OBJECTS_EACH(volume_answer, v, &p->volumes) {
		int is_own = !d->stored && slice_has_prefix(slice_of(v->stored.name), prefix);

		OBJECTS_EACH(user_answer, u, &v->users)
			is_own |= u->slot && strcmp(u->name, d->spec->name) == 0;
		if (is_own)
			data_nodes_add(a, v, nodes);
	}
}

/* Returns the volume name that the swarm has, or will have, for a mount's data; or NULL. */
static const char *name_of_data(const struct release_plan *r, const struct mount *m)
{
	if (!slice_has_prefix(slice_of(m->source), "/"))
		return volume_name_is_valid(m->source) ? m->source : NULL;
	const struct bind_root *root = release_plan_find_root(r, m->source);

	if (!root)
		return labels_get(&r->folders, arena_printf(r->project->cli->arena, "%s:%s",
							    r->project->name, m->source));
	if (root->volume)
		return root->volume;
	return labels_get(&r->folders, root->key) && r->options->folders.value != FOLDERS_CHECKOUT ?
		       labels_get(&r->folders, root->key) :
		       root->key;
}

static bool is_used_by_project(const struct project *p, const struct volume_answer *v)
{
	OBJECTS_EACH(user_answer, u, &v->users) {
		for (uint32_t i = 0; i < p->service_count; i++) {
			if (strcmp(u->name, p->services[i].spec.name) == 0)
				return true;
		}
	}
	return false;
}

static void locate_service(const struct release_plan *r, struct declared_service *d)
{
	const struct project *p = r->project;
	struct arena *a = p->cli->arena;
	struct strings used = {}, added = {};

	data_nodes_add_slots(p, d, &used);
	for (uint32_t i = 0; i < d->container->mounts.count; i++) {
		const struct mount *mount = LIST_AT(&d->container->mounts, struct mount, i);
		const char *name = name_of_data(r, mount);
		const struct volume_answer *v = name ? project_volume_named(p, name) : NULL;
		const struct bind_root *root =
			name ? release_plan_find_root(r, mount->source) : NULL;
		struct strings *nodes = v && is_used_by_project(p, v) ? &used : &added;

		if (root && root->node_id)
			*nodes = strings_with(a, nodes, root->node_id);
		else if (v && *v->node_id)
			*nodes = strings_with(a, nodes, v->node_id);
		else
			data_nodes_add(a, v, nodes);
	}
	d->has_used_data = used.count > 0;
	d->data_node = used.count ? used.items[0] : added.count ? added.items[0] : NULL;
	/* Skip replicas that must spread: they use the data of whichever host they run on. */
	if (added.count && !persistent_is_declined(d->container) &&
	    (project_replicas(d->spec) <= 1 || !persistent_needs_spread(d->spec)))
		d->added_data_node = added.items[0];
}

void data_nodes_locate(const struct release_plan *r)
{
	const struct project *p = r->project;

	for (struct declared_service *d = p->declared; d < p->declared + p->count; d++) {
		if (!d->spec->mode.global && !d->spec->mode.global_job)
			locate_service(r, d);
	}
}
