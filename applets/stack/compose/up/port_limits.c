/* Implements port_limits.h. The file describes a network only if it is the project's own. Another
 * owner's network keeps its settings, and the plan refuses a file that wants other limits. */
#include "applets/stack/compose/up/port_limits.h"
#include <string.h>

#include "applets/lib/routes/labelled.h"
#include "applets/lib/flags/ports.h"
#include "applets/lib/model/interface.h"
#include "applets/lib/model/settings.h"

/* What one of a service's networks means for its ports. */
struct port_network {
	const char *name;
	const char *binding; /* the text of NETWORK_BINDING_OPTION; NULL or "": none */
	int64_t gateway_priority;
	bool is_internal, has_ipv6, is_local;
};

struct openings {
	const struct project *project;
	const struct host *host;
	const struct json *engines;
	struct arena *arena;
	struct errmsg *msg;
};

/* ---- networks ---- */

static const struct json *find_listed_network(const struct json *networks, const char *name)
{
	for (const struct json *e = json_first(networks); e; e = json_next(e))
		if (slice_is(json_string(json_get(e, "Name")), name))
			return e;
	return NULL;
}

static const struct network_spec *find_declared_network(const struct project *p, const char *name)
{
	OBJECTS_EACH(network_spec, n, &p->stack.networks)
		if (strcmp(n->name, name) == 0)
			return n;
	return NULL;
}

static int64_t gateway_priority_of(const struct network_target *target)
{
	const char *text = settings_of_interface(&target->driver_opts).gw_priority;
	const bool is_negative = text && *text == '-';
	uint64_t number = 0;

	/* an invalid priority stays 0 */
	(void)slice_to_u64(slice_of(is_negative ? text + 1 : text), INT32_MAX, &number);
	return is_negative ? -(int64_t)number : (int64_t)number;
}

static struct port_network read_port_network(const struct openings *o,
					     const struct network_target *target)
{
	const struct project *p = o->project;
	const struct network_spec *declared = find_declared_network(p, target->target);
	struct port_network n = { .name = target->target,
				  .gateway_priority = gateway_priority_of(target),
				  .is_local = interface_is_local(target) };
	const struct json *have =
		find_listed_network(n.is_local ? o->engines : p->state.networks, n.name);
	const struct json *owner = json_get(json_get(have, "Labels"), STACK_LABEL);

	if (declared) {
		n.binding = labels_get(&declared->options, NETWORK_BINDING_OPTION);
		n.is_internal = declared->internal;
		n.has_ipv6 = declared->enable_ipv6;
	}
	if (!have || (declared && slice_is(json_string(owner), p->name)))
		return n;
	n.binding = json_text(o->arena, json_get(have, "Options"), NETWORK_BINDING_OPTION);
	n.is_internal = json_is_true(json_get(have, "Internal"));
	n.has_ipv6 = json_is_true(json_get(have, "EnableIPv6"));
	return n;
}

/* Returns true if the engine prefers a to b for the default route. Compose's `priority` has no
 * effect on that. */
static bool is_preferred_gateway(const struct port_network *a, const struct port_network *b)
{
	if (a->is_internal != b->is_internal)
		return b->is_internal;
	if (a->gateway_priority != b->gateway_priority)
		return a->gateway_priority > b->gateway_priority;
	if (a->has_ipv6 != b->has_ipv6)
		return a->has_ipv6;
	return strcmp(a->name, b->name) < 0;
}

/* Returns the network in which the engine would publish the ports. It is internal only if all are.
 * For a service without networks, it has no name. */
static struct port_network choose_port_network(const struct openings *o,
					       const struct declared_service *d)
{
	struct port_network best = { .name = NULL };

	OBJECTS_EACH(network_target, target, &d->spec->task_template.networks) {
		const struct port_network n = read_port_network(o, target);

		if (!best.name || is_preferred_gateway(&n, &best))
			best = n;
	}
	return best;
}

static bool has_local_network(const struct declared_service *d)
{
	OBJECTS_EACH(network_target, target, &d->spec->task_template.networks)
		if (interface_is_local(target))
			return true;
	return false;
}

/* ---- ports ---- */

/* Returns the engine's default binding address for the network. It is NULL for a local network,
 * which received the default among its options when it was created. */
static const char *find_default_binding(const struct openings *o, const struct port_network *n)
{
	if (slice_is(slice_of(n->name), "bridge"))
		return o->host->bridge_binding;
	return n->is_local ? NULL : o->host->network_binding;
}

/* Applies the network's binding address to the service's ports. The engine treats "0.0.0.0" as the
 * default binding, for both IPv4 and IPv6. */
static int bind_service_ports(const struct openings *o, const struct declared_service *d,
			      const struct port_network *network)
{
	struct list *ports = &d->spec->endpoint_spec->ports;
	struct port_config bound = { .name = NULL };

	if (ports_parse_address(o->arena, slice_of(network->binding), &bound, o->msg) < 0)
		return errmsg_prefix(o->msg, ERR_INVALID, "network %s: " NETWORK_BINDING_OPTION,
				     network->name);
	const char *engines =
		slice_of(network->binding).len ? NULL : find_default_binding(o, network);

	if (engines && ports->count &&
	    ports_parse_address(o->arena, slice_of(engines), &bound, o->msg) < 0)
		return errmsg_prefix(o->msg, ERR_INVALID,
				     "the default binding address of the engine on %s",
				     o->host->name);
	if (bound.host_family == IP_ONLY_V4)
		return 0;
	for (uint32_t i = 0; i < ports->count; i++) {
		struct port_config *p = LIST_AT(ports, struct port_config, i);

		if (p->host_ip || p->host_family)
			continue;
		p->host_ip = bound.host_ip;
		p->host_family = bound.host_family;
	}
	return 0;
}

static bool is_same_mapping(const struct port_config *a, const struct port_config *b)
{
	return a->protocol == b->protocol && a->target_port == b->target_port &&
	       a->published_port == b->published_port && a->publish_mode == b->publish_mode;
}

/* Merges two ports that differ only in their IP family, or that a binding address has made
 * equal. */
static void join_equal_ports(struct list *ports)
{
	struct port_config *all = ports->items;
	uint32_t kept = 0;

	for (uint32_t i = 0; i < ports->count; i++) {
		uint32_t k = 0;

		while (k < kept &&
		       !(is_same_mapping(&all[k], &all[i]) &&
			 slice_equal(slice_of(all[k].host_ip), slice_of(all[i].host_ip))))
			k++;
		if (k == kept)
			all[kept++] = all[i];
		else if (all[k].host_family != all[i].host_family)
			all[k].host_family = IP_EITHER;
	}
	ports->count = kept;
}

/* Returns where the stored port is closed, such as "for IPv6", if the new ports narrow it; else
 * NULL. */
static const char *find_narrowed_reach(struct arena *a, const struct port_config *had,
				       const struct list *ports)
{
	const char *reach = NULL;

	if (had->host_ip || had->host_family)
		return NULL;
	OBJECTS_EACH(port_config, p, ports) {
		if (!is_same_mapping(had, p))
			continue;
		if (p->host_ip)
			reach = arena_printf(a, "at all addresses but %s", p->host_ip);
		else if (p->host_family)
			return p->host_family == IP_ONLY_V4 ? "for IPv6" : "for IPv4";
		else
			return NULL;
	}
	return reach;
}

/* Warns of the deployed ports that this deploy closes, with one line for each range of ports that
 * close in the same way. */
static void tell_closed_ports(struct cli *cli, const struct declared_service *d)
{
	struct arena *a = cli->arena;
	const struct endpoint_spec *stored = d->stored ? d->stored->spec.endpoint_spec : NULL;
	const struct port_config *had = stored ? stored->ports.items : NULL;
	const uint32_t count = stored ? stored->ports.count : 0;
	const char **hows = (const char **)arena_array(a, count + 1, sizeof(*hows));

	for (uint32_t i = 0; i < count; i++)
		hows[i] = d->has_void_ports ?
				  "on all nodes" :
				  find_narrowed_reach(a, &had[i], &d->spec->endpoint_spec->ports);
	for (uint32_t first = 0, end = 1; first < count; first = end++) {
		const struct port_config *p = &had[first];

		if (!hows[first])
			continue;
		while (end < count && slice_is(slice_of(hows[end]), hows[first]) &&
		       had[end].protocol == p->protocol &&
		       had[end].published_port == had[end - 1].published_port + 1)
			end++;
		const char *name = p->published_port ? arena_printf(a, "%ju", p->published_port) :
						       arena_printf(a, "to %ju", p->target_port);

		if (end - first > 1)
			name = arena_printf(a, "%s-%ju", name, had[end - 1].published_port);
		cli_printf(cli, CLI_ERR, "warning: service %s: this deploy closes port %s/%s %s\n",
			   d->spec->name, name, ports_protocols[p->protocol], hows[first]);
	}
}

/* ---- the swarm's level ---- */

/* ---- a service ---- */

static int close_internal_service(const struct openings *o, struct declared_service *d)
{
	struct list *ports = &d->spec->endpoint_spec->ports;

	d->has_void_ports = ports->count > 0;
	*ports = (struct list){ NULL, 0 };
	if (!d->is_chosen || !labelled_has_routes(d->spec))
		return 0;
	if (has_local_network(d))
		return errmsg_set(o->msg, ERR_UNSUPPORTED,
				  "%s: a route would connect it to the outside, although its local "
				  "network is internal: remove the route, or use a network of the "
				  "swarm",
				  d->details->place);
	return 0;
}

static int limit_service(const struct openings *o, struct declared_service *d)
{
	const struct port_network network = choose_port_network(o, d);
	struct list *ports = &d->spec->endpoint_spec->ports;

	if (network.is_internal)
		return close_internal_service(o, d);
	if (bind_service_ports(o, d, &network) < 0)
		return ERR_INVALID;
	join_equal_ports(ports);
	return 0;
}

int port_limits_apply(const struct project *p, const struct host *host, const struct json *engines,
		      struct errmsg *msg)
{
	const struct openings o = { p, host, engines, p->cli->arena, msg };
	int err = 0;

	for (struct declared_service *d = p->declared; d < p->declared + p->count && err == 0; d++)
		err = limit_service(&o, d);
	return err;
}

void port_limits_tell(const struct project *p)
{
	for (const struct declared_service *d = p->declared; d < p->declared + p->count; d++) {
		if (!d->is_chosen)
			continue;
		if (d->has_void_ports)
			cli_printf(p->cli, CLI_ERR,
				   "warning: %s: \"ports\" has no effect with only internal "
				   "networks, as in Compose\n",
				   d->details->place);
		tell_closed_ports(p->cli, d);
	}
}
