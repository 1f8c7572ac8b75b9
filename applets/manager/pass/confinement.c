/* Implements confinement.h. */
#include "applets/manager/pass/confinement.h"
#include "applets/lib/engine/project_labels.h"
#include "applets/lib/net/netmap.h"
#include "http/parse.h"

bool confinement_is_internal(const struct state *s, const struct service *service,
			     const struct task_spec *spec)
{
	const struct network_target *targets = spec->networks.items;

	if (!service->is_confined)
		return false;
	for (uint32_t i = 0; i < spec->networks.count; i++) {
		const struct network *n = state_network(s, targets[i].target);

		if (!n || !n->spec.internal)
			return false;
	}
	return spec->networks.count && labels_get(&service->spec.labels, PROJECT_NAME_LABEL);
}

static bool is_of_networks_project(const struct service *service, const struct network *n)
{
	const char *project = labels_get(&n->spec.labels, PROJECT_NAME_LABEL);

	return project &&
	       slice_is(slice_of(labels_get(&service->spec.labels, PROJECT_NAME_LABEL)), project);
}

static bool has_network_target(const struct task_spec *spec, const struct network *n)
{
	const struct network_target *targets = spec->networks.items;

	for (uint32_t i = 0; i < spec->networks.count; i++) {
		if (slice_is(slice_of(targets[i].target), n->meta.id))
			return true;
	}
	return false;
}

bool confinement_limits(const struct service *service, const struct network *n)
{
	const struct labels *labels = &service->spec.labels;

	if (!service->is_confined || !is_of_networks_project(service, n))
		return false;
	/* Ignore the service of a `compose run`, which may remain from an earlier compose file. */
	if (project_labels_is_one_off(labels))
		return false;
	return has_network_target(&service->spec.task_template, n) &&
	       !http_list_has(slice_of(labels_get(labels, PROJECT_ATTACHABLE_LABEL)), n->spec.name);
}

/* Returns true if the node has a task of the network's project, or of a service in the network. */
static bool is_host_of_network(const struct state *s, const struct network *n, const char *node_id)
{
	struct state_tasks it;

	for (const struct task *t = state_node_tasks(s, node_id, &it); t;
	     t = state_tasks_next(&it)) {
		const struct service *service = state_service(s, t->service_id);

		if (!service || (task_is_dead(t) && !task_is_active(t)))
			continue;
		if (is_of_networks_project(service, n) || has_network_target(&t->spec, n))
			return true;
	}
	return false;
}

bool confinement_keeps_out(const struct state *s, const struct network *n, const char *node_id)
{
	const struct node *node = state_node(s, node_id);

	if (node && node->spec.role == ROLE_MANAGER)
		return false;
	for (struct map_entry *e = state_first(s, OBJECT_SERVICE); e; e = map_next(e)) {
		if (confinement_limits(state_entry(e), n))
			return !is_host_of_network(s, n, node_id);
	}
	return false;
}

struct strings confinement_sparing_hosts(const struct state *s, struct arena *a)
{
	struct strings names = { NULL, 0 };

	for (struct map_entry *e = state_first(s, OBJECT_NODE); e; e = map_next(e)) {
		const struct node *n = state_entry(e);
		const char *name = n->description.hostname;

		if (n->description.spares_firewall)
			names = strings_with(a, &names, name ? name : n->meta.id);
	}
	return names;
}

void confinement_mark_ipv6_clients(const struct service *service, struct netmap *map)
{
	if (!service->obeys_ipv6_firewall || !netmap_ipv6_entry(map))
		return;
	map->obeys_ipv6_firewall = 1;
	/* Compose has no ingress network: unless one of a project's own networks has IPv6, the
	 * engine relays its IPv6 clients. */
	map->relays_ipv6 = labels_get(&service->spec.labels, PROJECT_NAME_LABEL) != nullptr;
	for (uint32_t i = 0; i < map->network_count; i++) {
		const struct netmap_network *n = &map->networks[i];

		if (n->ipv6.bits && !n->internal && !n->ingress)
			map->relays_ipv6 = 0;
	}
}

bool confinement_has_ipv6_network(const struct state *s, const struct service *service)
{
	for (struct map_entry *e = state_first(s, OBJECT_NETWORK); e; e = map_next(e)) {
		const struct network *n = state_entry(e);

		if (n->spec.enable_ipv6 && !n->spec.internal &&
		    (n->spec.ingress || has_network_target(&service->spec.task_template, n)))
			return true;
	}
	return false;
}
