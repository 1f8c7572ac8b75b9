/* Implements client_network.h. A UDP server answers from the address that has the default route, so
 * this code must choose the same network as the engine. */
#include "applets/manager/network/client_network.h"
#include <string.h>
#include "applets/lib/engine/bridge.h"
#include "applets/lib/engine/project_labels.h"
#include "applets/lib/model/interface.h"
#include "applets/lib/model/settings.h"
#include "applets/manager/pass/confinement.h"

enum {
	CLIENT_NETWORK_LEVEL = 8,
	GATEWAY_PRIORITY_DOCKER = 28, /* older engines ignore gw_priority */
};

/* One of a task's networks that could have its default route. */
struct route_candidate {
	struct network_attachment *attachment;
	const struct network_spec *spec;
	int64_t priority;
};

/* Returns true if all of the spec's networks are overlays. Answers that leave by a local or direct
 * network would bypass the node's forwarding rules. */
static bool has_only_overlays(const struct state *s, const struct task_spec *spec)
{
	const struct network_target *targets = spec->networks.items;

	for (uint32_t i = 0; i < spec->networks.count; i++) {
		const struct network *n = state_network(s, targets[i].target);

		if (!n || interface_is_local(&targets[i]) ||
		    interface_is_direct_driver(n->spec.driver))
			return false;
	}
	return spec->networks.count > 0;
}

static bool may_omit_ingress(const struct state *s, const struct labels *service_labels,
			     const struct task_spec *spec)
{
	return state_level(s) >= CLIENT_NETWORK_LEVEL &&
	       labels_get(service_labels, PROJECT_NAME_LABEL) && has_only_overlays(s, spec) &&
	       !settings_of_swarm(&state_cluster(s)->spec).is_ingress_open;
}

bool client_network_suits(const struct state *s, const struct service_spec *spec)
{
	return may_omit_ingress(s, &spec->labels, &spec->task_template);
}

static int64_t read_gateway_priority(const struct task *t, const char *network_id)
{
	const struct labels options = task_driver_opts(t, network_id);
	const char *text = settings_of_interface(&options).gw_priority;
	const bool is_negative = text && *text == '-';
	uint64_t number = 0;

	/* if the text is missing or invalid, the priority is 0 */
	(void)slice_to_u64(slice_of(is_negative ? text + 1 : text), INT32_MAX, &number);
	return is_negative ? -(int64_t)number : (int64_t)number;
}

/* Follows Endpoint.Less in Docker's libnetwork. An internal network has no default route. */
static bool is_preferred_route(const struct route_candidate *a, const struct route_candidate *b)
{
	if (a->spec->internal != b->spec->internal)
		return !a->spec->internal;
	if (a->priority != b->priority)
		return a->priority > b->priority;
	if (a->spec->enable_ipv6 != b->spec->enable_ipv6)
		return a->spec->enable_ipv6;
	return strcmp(a->spec->name, b->spec->name) < 0;
}

static bool has_udp_port(const struct service *service)
{
	const struct port_config *ports = service->endpoint.ports.items;

	for (uint32_t i = 0; i < service->endpoint.ports.count; i++) {
		if (ports[i].publish_mode == PUBLISH_INGRESS && ports[i].protocol == PROTOCOL_UDP)
			return true;
	}
	return false;
}

/* Returns true if the container needs an interface in the ingress network on this engine. Podman
 * gives each network a default route, and any of them may win. Its older versions create no bridge
 * for the ingress network unless a container is in it. */
static bool does_engine_need_ingress(const struct engine_description *engine,
				     const struct service *service, uint32_t route_count)
{
	if (!engine_is_older(engine, ANY_DOCKER))
		return false;
	return engine_is_older(engine, PODMAN_METRICS) ||
	       (route_count > 1 && has_udp_port(service));
}

/* Returns true if an older node rules out forwarding. The task's own node must be able to forward
 * clients. And if the ingress network has IPv6, any older node sends IPv6 clients into it. */
static bool is_older_node_involved(const struct state *s, const struct node *node,
				   const struct network *ingress)
{
	if (!ingress->spec.enable_ipv6)
		return node_level(node) < CLIENT_NETWORK_LEVEL;
	for (struct map_entry *e = state_first(s, OBJECT_NODE); e; e = map_next(e)) {
		if (node_level(state_entry(e)) < CLIENT_NETWORK_LEVEL)
			return true;
	}
	return false;
}

void client_network_choose(const struct state *s, struct task *t, const struct node *node)
{
	const struct service *service = state_service(s, t->service_id);
	const struct engine_description *engine = &node->description.engine;
	struct network_attachment *all = t->networks_attachments.items;
	struct route_candidate best = {};
	uint32_t route_count = 0;
	const struct network *ingress = nullptr;

	if (!service || !may_omit_ingress(s, &service->spec.labels, &t->spec))
		return;
	for (uint32_t i = 0; i < t->networks_attachments.count; i++) {
		const struct network *n = state_network(s, all[i].network.id);

		if (!n)
			return;
		if (n->spec.ingress) {
			ingress = n;
			continue;
		}
		struct route_candidate candidate = { &all[i], &n->spec, 0 };

		if (!engine_is_older(engine, GATEWAY_PRIORITY_DOCKER))
			candidate.priority = read_gateway_priority(t, n->meta.id);
		route_count += !n->spec.internal;
		if (!best.spec || is_preferred_route(&candidate, &best))
			best = candidate;
	}
	if (!ingress || !best.attachment || is_older_node_involved(s, node, ingress) ||
	    does_engine_need_ingress(engine, service, route_count))
		return;
	/* A service with only internal networks keeps its interface in the ingress network, and so
	 * its outbound access, until its next deploy confines it. */
	if (!route_count && !confinement_is_internal(s, service, &t->spec))
		return;
	best.attachment->takes_clients = 1;
	if (t->level < CLIENT_NETWORK_LEVEL)
		t->level = CLIENT_NETWORK_LEVEL;
}

bool client_network_is_own(const struct task *t)
{
	const struct network_attachment *all = t->networks_attachments.items;

	for (uint32_t i = 0; i < t->networks_attachments.count; i++) {
		if (all[i].takes_clients)
			return true;
	}
	return false;
}
