/* Implements data_nodes.h. */
#include <string.h>
#include "applets/lib/cli/node_volumes.h"
#include "applets/stack/compose/data/data_nodes.h"
#include "applets/stack/compose/data/release_plan.h"
#include "applets/lib/model/affinity_label.h"

static int has_text(const struct json *object, const char *key, const char *text)
{
	return text && slice_is(json_string(json_get(object, key)), text);
}

void data_nodes_add(struct arena *a, const struct json *v, struct strings *nodes)
{
	for (const struct json *h = json_first(json_get(v, "Holders")); h; h = json_next(h)) {
		const int may_count =
			has_text(h, "Standing", "own") ||
			(has_text(h, "Standing", "unsorted") && !json_get(v, "NodeID"));
		const int counts = has_text(h, "Standing", "home") ||
				   (may_count && !json_is_true(json_get(h, "Empty")));

		if (counts && !json_is_true(json_get(h, "Shared")) &&
		    !strings_have(nodes, json_text(a, h, "NodeID")))
			*nodes = strings_with(a, nodes, json_text(a, h, "NodeID"));
	}
}

/* After `down`, only the name tells whose an anonymous volume is. */
void data_nodes_add_slots(const struct project *p, const struct declared_service *d,
			  struct strings *nodes)
{
	struct arena *a = p->cli->arena;
	const char *prefix = arena_printf(a, "%s.anonymous.", d->spec->name);

	for (const struct json *v = json_first(p->volumes); v; v = json_next(v)) {
		int is_own =
			!d->stored && slice_has_prefix(json_string(json_get(v, "Name")), prefix);

		for (const struct json *u = json_first(json_get(v, "Users")); u; u = json_next(u)) {
			uint64_t slot = 0;

			is_own |= has_text(u, "Name", d->spec->name) &&
				  json_to_u64(json_get(u, "Slot"), &slot) == 0 && slot;
		}
		if (is_own)
			data_nodes_add(a, v, nodes);
	}
}

/* Returns the name that the swarm has, or will have, for a mount's data; NULL: it has none. */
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

/* Sets d->data_node, and returns the names of the service's data. */
static struct strings locate_service(const struct release_plan *r, struct declared_service *d)
{
	const struct project *p = r->project;
	struct arena *a = p->cli->arena;
	struct strings names = { 0 }, nodes = { 0 };

	if (d->spec->mode.global || d->spec->mode.global_job)
		return names;
	for (uint32_t i = 0; i < d->container->mounts.count; i++) {
		const struct mount *mount = LIST_AT(&d->container->mounts, struct mount, i);
		const char *name = name_of_data(r, mount);

		if (!name)
			continue;
		const struct json *v = project_volume_named(p, name);
		const struct bind_root *root = release_plan_find_root(r, mount->source);

		names = strings_with(a, &names, name);
		if (root && root->node_id)
			nodes = strings_with(a, &nodes, root->node_id);
		else if (json_get(v, "NodeID"))
			nodes = strings_with(a, &nodes, json_text(a, v, "NodeID"));
		else
			data_nodes_add(a, v, &nodes);
	}
	data_nodes_add_slots(p, d, &nodes);
	d->data_node = nodes.count ? nodes.items[0] : NULL;
	return names;
}

/* Passes a known node between a service and its data. nodes: name -> node. Returns 1 if that was
 * news. */
static int share_node(struct declared_service *d, const struct strings *names, struct map *nodes)
{
	int is_news = 0;

	for (uint32_t i = 0; i < names->count && !d->near_node; i++)
		d->near_node = map_get(nodes, slice_of(names->items[i]));
	for (uint32_t i = 0; i < names->count && d->near_node; i++) {
		if (map_find(nodes, slice_of(names->items[i])))
			continue;
		map_set(nodes, slice_of(names->items[i]), (void *)d->near_node);
		is_news = 1;
	}
	return is_news;
}

void data_nodes_locate(const struct release_plan *r)
{
	const struct project *p = r->project;
	struct strings *names = arena_array(p->cli->arena, p->count + 1, sizeof(*names));
	struct map nodes = { 0 };

	for (uint32_t i = 0; i < p->count; i++) {
		names[i] = locate_service(r, &p->declared[i]);
		p->declared[i].near_node = p->declared[i].data_node;
	}
	for (int is_news = 1; is_news;) { /* each round adds a name */
		is_news = 0;
		for (uint32_t i = 0; i < p->count; i++)
			is_news |= share_node(&p->declared[i], &names[i], &nodes);
	}
	map_done(&nodes);
}

int data_nodes_takes_tasks(const struct host *host, const char *id)
{
	const struct node *n = objects_find(&host->nodes, id);

	return n && objects_is_usable(n);
}

const char *data_nodes_find_home(const struct release_plan *r)
{
	const struct project *p = r->project;

	for (const struct declared_service *d = p->declared; d < p->declared + p->count; d++) {
		if (d->data_node && !d->details->is_placed && !persistent_needs_spread(d->spec))
			return data_nodes_takes_tasks(r->host, d->data_node) ? d->data_node : NULL;
	}
	return r->first_home;
}
