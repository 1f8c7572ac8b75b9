/* The volumes with which an old project's replicas stay. Implements a part of old_projects.h.
 *
 * Easy to get wrong: replicas that have data on several hosts must stay as they are. */
#include "applets/manager/migrate/old_projects.h"
#include "applets/lib/model/persistent.h"
#include "applets/lib/model/settings.h"
#include "applets/lib/model/share.h"

static void add_node(struct arena *a, struct strings *nodes, const char *id)
{
	if (id && !strings_have(nodes, id))
		*nodes = strings_with(a, nodes, id);
}

/* Adds the nodes that have, or may have, data of that volume. */
static void add_volumes_nodes(struct arena *a, const struct volume *v, struct strings *nodes)
{
	for (uint32_t i = 0; v && i < v->holders.count; i++) {
		const struct volume_holder *h = LIST_AT(&v->holders, struct volume_holder, i);
		const bool is_open = h->standing == HOLDER_OWN ||
				     (h->standing == HOLDER_UNSORTED && !volume_home(v));

		if (!h->is_shared && (h->standing == HOLDER_HOME || (is_open && !h->is_empty)))
			add_node(a, nodes, h->node_id);
	}
}

static bool mounts_one_of(const struct container_spec *c, const struct strings *names)
{
	for (uint32_t i = 0; c && i < c->mounts.count; i++) {
		const char *source = LIST_AT(&c->mounts, struct mount, i)->source;

		if (source && strings_have(names, source))
			return true;
	}
	return false;
}

/* A node's last list may be older than a task's first write, so each task counts as data. */
static bool has_split_data(struct arena *a, const struct state *s, const struct service *service,
			   const struct strings *names)
{
	const char *own_prefix = arena_printf(a, "%s.anonymous.", service->spec.name);
	struct strings nodes = { 0 };

	for (struct map_entry *e = state_first(s, OBJECT_VOLUME); e; e = map_next(e)) {
		const struct volume *v = state_entry(e);

		if (strings_have(names, v->name) || slice_has_prefix(slice_of(v->name), own_prefix))
			add_volumes_nodes(a, v, &nodes);
	}
	for (struct map_entry *e = state_first(s, OBJECT_TASK); e; e = map_next(e)) {
		const struct task *t = state_entry(e);

		if (task_is_active(t) && mounts_one_of(t->spec.container_spec, names))
			add_node(a, &nodes, t->node_id);
	}
	return nodes.count > 1;
}

static bool needs_spread(const struct state *s, const struct service_spec *spec)
{
	const char *name = share_network_owner(spec->task_template.container_spec);
	const struct service *owner = name ? state_find_name(s, OBJECT_SERVICE, name) : NULL;

	return persistent_needs_spread(spec) || (owner && persistent_needs_spread(&owner->spec));
}

const char *old_projects_list_volumes(struct arena *a, const struct state *s,
				      const struct service *service)
{
	const struct service_spec *spec = &service->spec;
	struct strings names = { 0 };
	const char *label = NULL;

	if (!old_projects_lacks_needs(spec) || labels_get(&spec->labels, TOGETHER_LABEL) ||
	    needs_spread(s, spec))
		return NULL;
	const struct list *mounts = &spec->task_template.container_spec->mounts;

	for (uint32_t i = 0; i < mounts->count; i++) {
		const struct mount *m = LIST_AT(mounts, struct mount, i);

		if (persistent_is_data_volume(m) && !strings_have(&names, m->source))
			names = strings_with(a, &names, m->source);
	}
	if (!names.count || has_split_data(a, s, service, &names))
		return NULL;
	strings_sort(&names);
	for (uint32_t i = 0; i < names.count; i++)
		label = label ? arena_printf(a, "%s,%s", label, names.items[i]) : names.items[i];
	return label;
}
