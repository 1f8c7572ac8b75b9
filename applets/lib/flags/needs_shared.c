/* Finds the placement needs that come from a service's networks and from its project's other
 * services. Implements a part of needs.h. */
#include <string.h>
#include "applets/lib/flags/needs.h"
#include "applets/lib/model/interface.h"
#include "applets/lib/model/node.h"
#include "applets/lib/model/settings.h"

void needs_add_bridge(struct arena *a, struct list *needs, const char *network)
{
	const char *text = arena_printf(a, "networks: %s", network);

	needs_add(a, needs, (struct affinity_need){ AFFINITY_NETWORK, "", text });
}

void needs_add_of_group(struct arena *a, struct list *needs, const struct list *theirs)
{
	for (uint32_t i = 0; i < theirs->count; i++) {
		const struct affinity_need *need = LIST_AT(theirs, struct affinity_need, i);

		if (need->kind == AFFINITY_HOST || need->kind == AFFINITY_NETWORK)
			needs_add(a, needs, *need);
	}
}

bool needs_is_common_name(struct arena *a, const char *project, const char *network)
{
	return !network_is_engines(network) &&
	       !slice_has_prefix(slice_of(network), arena_printf(a, "%s_", project));
}

static bool is_in_hosts_network(const struct service_spec *spec)
{
	const struct list *targets = &spec->task_template.networks;

	for (uint32_t i = 0; i < targets->count; i++) {
		if (strcmp(LIST_AT(targets, struct network_target, i)->target, "host") == 0)
			return true;
	}
	return false;
}

static bool has_service_in_hosts_network(const struct needs_project *project)
{
	for (uint32_t i = 0; i < project->specs.count; i++) {
		if (is_in_hosts_network(LIST_AT(&project->specs, struct service_spec, i)))
			return true;
	}
	return false;
}

static bool is_overlay(const struct needs_project *project, const struct network_target *t)
{
	return !interface_is_local(t) &&
	       !interface_is_direct_driver(labels_get(&project->drivers, t->target));
}

static bool is_common(struct arena *a, const struct needs_project *project, const char *network)
{
	return strings_have(&project->externals, network) ||
	       needs_is_common_name(a, project->name, network);
}

/* Returns the fixed IPv4 or IPv6 address of a network attachment, or NULL. */
static const char *find_address(const struct network_target *t)
{
	const char *v4 = labels_get(&t->driver_opts, IP_OPTION);

	return v4 ? v4 : labels_get(&t->driver_opts, IP6_OPTION);
}

/* For a service with `network_mode: host`: requires it to share a host with the services that have
 * a fixed address in one of the overlay networks of `other`. */
static void add_sought_networks(struct arena *a, struct list *needs,
				const struct needs_project *project,
				const struct service_spec *other)
{
	const struct list *targets = &other->task_template.networks;

	for (uint32_t i = 0; i < targets->count; i++) {
		const struct network_target *t = LIST_AT(targets, struct network_target, i);
		const struct affinity_need need = { AFFINITY_NEIGHBOURS,
						    arena_printf(a, "address:%s", t->target),
						    "network_mode: host" };

		if (is_overlay(project, t) && (find_address(t) || is_common(a, project, t->target)))
			needs_add(a, needs, need);
	}
}

static void add_own_address(struct arena *a, struct list *needs, const struct network_target *t)
{
	const char *key = labels_get(&t->driver_opts, IP_OPTION) ? "ipv4_address" : "ipv6_address";
	const struct affinity_need need = {
		AFFINITY_NEIGHBOURS, arena_printf(a, "address:%s/%s", t->target, find_address(t)),
		arena_printf(a, "%s: %s", key, find_address(t))
	};

	needs_add(a, needs, need);
}

/* Adds the needs that come from fixed addresses. Only a host with a task in a network can reach
 * that network's addresses. So all services with `network_mode: host` get a need named
 * "address:NETWORK", and a service with a fixed address gets a need with a name below that one,
 * which puts them on one host. This alone does not tie two services with fixed addresses to each
 * other. */
void needs_add_of_addresses(struct arena *a, struct list *needs,
			    const struct needs_project *project, const struct service_spec *spec)
{
	const struct list *targets = &spec->task_template.networks;

	for (uint32_t i = 0; i < project->specs.count && is_in_hosts_network(spec); i++)
		add_sought_networks(a, needs, project,
				    LIST_AT(&project->specs, struct service_spec, i));
	for (uint32_t i = 0; i < targets->count; i++) {
		const struct network_target *t = LIST_AT(targets, struct network_target, i);

		if (!is_overlay(project, t) || !find_address(t))
			continue;
		if (is_common(a, project, t->target) || has_service_in_hosts_network(project))
			add_own_address(a, needs, t);
	}
}
