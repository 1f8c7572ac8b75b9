/* Implements netmap.h. */
#include "applets/lib/net/netmap.h"
#include <stdio.h>
#include <string.h>
#include "codec/json.h"

static const char *const protocol_names[] = { [NETMAP_TCP] = "tcp", [NETMAP_UDP] = "udp" };

uint32_t netmap_tunnel_address(const char *node_id)
{
	uint32_t hash = 2166136261;	/* FNV-1a */

	for (; *node_id; node_id++)
		hash = (hash ^ (uint8_t)*node_id) * 16777619;
	return UINT32_C(244) << 24 | ((hash ^ hash >> (32 - NETMAP_TUNNEL_BITS)) &
				      (UINT32_MAX >> NETMAP_TUNNEL_BITS));
}

struct ip netmap_main_address(const struct netmap_node *node)
{
	return netmap_is_in_tunnel(node->address) && ip_is_set(node->ipv6) ?
	       node->ipv6 : ip_of_v4(node->address);
}

static uint32_t ipv4_of_node(const struct netmap_node *node)
{
	return ip_family(netmap_main_address(node)) == IP_V4 ? node->address : node->second_ipv4;
}

struct ip netmap_path(const struct netmap_node *from, const struct netmap_node *to)
{
	if (from && ip_is_set(from->ipv6) && ip_is_set(to->ipv6) &&
	    (ip_family(netmap_main_address(from)) == IP_V6 ||
	     ip_family(netmap_main_address(to)) == IP_V6))
		return to->ipv6;
	return ip_of_v4(from && from->address && !ipv4_of_node(from) ? 0 : ipv4_of_node(to));
}

const struct netmap_network *netmap_network_with(const struct netmap *map, uint32_t address)
{
	for (uint32_t i = 0; i < map->network_count; i++) {
		const struct netmap_network *n = &map->networks[i];

		if ((uint64_t)(address ^ n->subnet) >> (32 - n->subnet_bits) == 0)
			return n;
	}
	return NULL;
}

const struct netmap_node *netmap_find_node(const struct netmap *map, const char *id)
{
	for (uint32_t i = 0; id && i < map->node_count; i++) {
		if (strcmp(map->nodes[i].id, id) == 0)
			return &map->nodes[i];
	}
	return NULL;
}

/* task_id NULL: any task. */
static const struct netmap_task *find_forwarded_task(const struct netmap_network *n,
						     const char *task_id)
{
	for (uint32_t i = 0; n->service_count && i < n->services->task_count; i++) {
		const struct netmap_task *t = &n->services->tasks[i];

		if ((t->flags & NETMAP_FORWARDED) && (!task_id || strcmp(t->id, task_id) == 0))
			return t;
	}
	return NULL;
}

uint32_t netmap_forwarded_address(const struct netmap *map, const char *task_id)
{
	for (uint32_t i = 0; i < map->network_count; i++) {
		const struct netmap_network *n = &map->networks[i];
		const struct netmap_task *t = n->ingress ? NULL : find_forwarded_task(n, task_id);

		if (t)
			return t->address;
	}
	return 0;
}

const struct netmap_network *netmap_ipv6_entry(const struct netmap *map)
{
	const struct netmap_network *found = NULL;
	uint32_t count = 0;

	if (map->relays_ipv6)
		return NULL;
	for (uint32_t i = 0; i < map->network_count && map->port_count; i++) {
		const struct netmap_network *n = &map->networks[i];

		if (!n->ipv6.bits || n->internal)
			continue;
		const bool has_forwarded = find_forwarded_task(n, NULL) != NULL;

		if (n->ingress && has_forwarded)	/* no container has its address there */
			continue;
		if (n->ingress || has_forwarded)
			return n;
		found = n;
		count++;
	}
	return count == 1 ? found : NULL;
}

static void put_ip(struct json_writer *w, const char *key, struct ip address)
{
	char text[IP_TEXT_MAX];

	json_put_str(w, key, ip_format(address, text));
}

static void put_address(struct json_writer *w, const char *key, uint32_t address)
{
	put_ip(w, key, ip_of_v4(address));
}

static void build_nodes(const struct netmap *map, struct json_writer *w)
{
	json_put_array(w, "nodes");
	for (uint32_t i = 0; i < map->node_count; i++) {
		json_open_object(w);
		json_put_str(w, "id", map->nodes[i].id);
		if (map->nodes[i].address)
			put_address(w, "address", map->nodes[i].address);
		if (ip_is_set(map->nodes[i].ipv6))
			put_ip(w, "ipv6", map->nodes[i].ipv6);
		if (map->nodes[i].second_ipv4)
			put_address(w, "ipv4", map->nodes[i].second_ipv4);
		if (map->nodes[i].key)
			json_put_str(w, "key", map->nodes[i].key);
		if (map->nodes[i].zone)
			json_put_str(w, "zone", map->nodes[i].zone);
		if (map->nodes[i].heartbeat_s)
			json_put_u64(w, "heartbeat", map->nodes[i].heartbeat_s);
		if (map->nodes[i].has_tls_keys)
			json_put_bool(w, "tls", 1);
		json_close_object(w);
	}
	json_close_array(w);
}

static void put_node(struct json_writer *w, const char *key, const struct netmap *map,
		     const struct netmap_node *node)
{
	if (node)
		json_put_u64(w, key, (uint64_t)(node - map->nodes));
}

static void build_port(const struct netmap *map, const struct netmap_port *port,
		       struct json_writer *w)
{
	json_open_object(w);
	json_put_str(w, "protocol", protocol_names[port->protocol]);
	json_put_u64(w, "published", port->published);
	if (ip_is_set(port->address))
		put_ip(w, "address", port->address);
	if (port->only)
		json_put_u64(w, "family", port->only == IP_ONLY_V4 ? 4 : 6);
	json_put_str(w, "service", port->service);
	if (port->target && !port->backend_count)
		json_put_u64(w, "target", port->target);
	json_put_array(w, "backends");
	for (uint32_t i = 0; i < port->backend_count; i++) {
		const struct netmap_backend *backend = &port->backends[i];

		json_open_object(w);
		json_put_str(w, "task", backend->task);
		put_address(w, "address", backend->address);
		json_put_u64(w, "port", backend->port);
		put_node(w, "node", map, backend->node);
		if (backend->closed)
			json_put_bool(w, "closed", 1);
		json_close_object(w);
	}
	json_close_array(w);
	json_close_object(w);
}

static void put_name_list(struct json_writer *w, const char *key, const char *const *names,
			  uint32_t count)
{
	if (count == 0)
		return;
	json_put_strings(w, key, names, count);
}

static void build_tasks(const struct netmap *map, const struct netmap_service *service,
			struct json_writer *w)
{
	json_put_array(w, "tasks");
	for (uint32_t i = 0; i < service->task_count; i++) {
		const struct netmap_task *task = &service->tasks[i];

		json_open_object(w);
		json_put_str(w, "id", task->id);
		put_address(w, "address", task->address);
		put_node(w, "node", map, task->node);
		if (task->closed)
			json_put_bool(w, "closed", 1);
		if (task->flags)
			json_put_u64(w, "dns", task->flags);
		if (task->mac)
			json_put_u64(w, "mac", task->mac);
		if (task->refused_ports)
			json_put_str(w, "refused", task->refused_ports);
		put_name_list(w, "former_ports", task->former_ports, task->former_port_count);
		put_name_list(w, "names", task->names, task->name_count);
		json_close_object(w);
	}
	json_close_array(w);
}

static void build_service_ports(const struct netmap_service *service, struct json_writer *w)
{
	json_put_array(w, "ports");
	for (uint32_t i = 0; i < service->port_count; i++) {
		json_open_object(w);
		if (service->ports[i].name)
			json_put_str(w, "name", service->ports[i].name);
		json_put_str(w, "protocol", protocol_names[service->ports[i].protocol]);
		json_put_u64(w, "port", service->ports[i].port);
		json_close_object(w);
	}
	json_close_array(w);
}

static void build_service(const struct netmap *map, const struct netmap_service *service,
			  struct json_writer *w)
{
	json_open_object(w);
	json_put_str(w, "name", service->name);
	put_name_list(w, "aliases", service->aliases, service->alias_count);
	if (service->vip)
		put_address(w, "vip", service->vip);
	if (service->port_count)
		build_service_ports(service, w);
	if (service->task_count)
		build_tasks(map, service, w);
	json_close_object(w);
}

static void build_network(const struct netmap *map, const struct netmap_network *network,
			  struct json_writer *w)
{
	char subnet[16 + 4], ipv6[IP_TEXT_MAX];

	ipv4_format(network->subnet, subnet);
	snprintf(subnet + strlen(subnet), 4, "/%u", network->subnet_bits % 100);
	json_open_object(w);
	json_put_str(w, "id", network->id);
	json_put_str(w, "name", network->name);
	json_put_str(w, "subnet", subnet);
	if (network->internal)
		json_put_bool(w, "internal", 1);
	if (network->ingress)
		json_put_bool(w, "ingress", 1);
	if (network->encrypted)
		json_put_bool(w, "encrypted", 1);
	if (network->encrypted != network->is_made_for_tunnel)
		json_put_bool(w, "switched", 1);
	if (network->mtu)
		json_put_u64(w, "mtu", network->mtu);
	if (network->ipv6.bits)
		json_put_str(w, "ipv6", ip_format_subnet(&network->ipv6, ipv6));
	if (network->gateway)
		put_address(w, "gateway", network->gateway);
	if (network->service_count) {
		json_put_array(w, "services");
		for (uint32_t i = 0; i < network->service_count; i++)
			build_service(map, &network->services[i], w);
		json_close_array(w);
	}
	json_close_object(w);
}

/* In the order of netmap_compare_ports. */
enum port_list { PLAIN_PORTS, BOUND_PORTS, FAMILY_PORTS, PORT_LISTS };
static const char *const port_list_names[PORT_LISTS] = { "ports", "bound_ports", "family_ports" };

static enum port_list list_of_port(const struct netmap_port *port)
{
	if (port->only)
		return FAMILY_PORTS;
	return ip_is_set(port->address) ? BOUND_PORTS : PLAIN_PORTS;
}

static void build_port_list(const struct netmap *map, enum port_list list, struct json_writer *w)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < map->port_count; i++) {
		if (list_of_port(&map->ports[i]) != list)
			continue;
		if (count++ == 0)
			json_put_array(w, port_list_names[list]);
		build_port(map, &map->ports[i], w);
	}
	if (count)
		json_close_array(w);
}

void netmap_build(const struct netmap *map, struct buf *out)
{
	struct json_writer w;

	json_begin(&w, out);
	json_open_object(&w);
	if (map->id && *map->id)
		json_put_str(&w, "id", map->id);
	if (map->node)
		json_put_str(&w, "node", map->node);
	if (map->vxlan_port)
		json_put_u64(&w, "vxlan_port", map->vxlan_port);
	if (map->heartbeat_s)
		json_put_u64(&w, "heartbeat", map->heartbeat_s);
	if (map->encrypts)
		json_put_bool(&w, "encrypts", 1);
	if (map->checks_both_paths)
		json_put_bool(&w, "both_paths", 1);
	if (map->is_routable)
		json_put_bool(&w, "routable", 1);
	if (map->is_sealed)
		json_put_bool(&w, "sealed", 1);
	if (map->is_ingress_open)
		json_put_bool(&w, "open_ingress", 1);
	if (map->is_ipv6_open)
		json_put_bool(&w, "open_ipv6", 1);
	if (map->forwards_short_names)
		json_put_bool(&w, "short_names", 1);
	if (map->stack)
		json_put_str(&w, "stack", map->stack);
	if (map->node_count)
		build_nodes(map, &w);
	put_name_list(&w, "routes", map->routes, map->route_count);
	if (map->request_log)
		json_put_str(&w, "log", map->request_log);
	if (map->route_defaults)
		json_put_str(&w, "route_defaults", map->route_defaults);
	put_name_list(&w, "held_ports", map->held_ports, map->held_port_count);
	if (map->is_stopped)
		json_put_bool(&w, "stopped", 1);
	if (map->is_traefik)
		json_put_bool(&w, "traefik", 1);
	if (map->is_unprobed && !netmap_is_removal(map))
		json_put_bool(&w, "unprobed", 1);
	if (map->awaited_ports)
		json_put_str(&w, "awaited", map->awaited_ports);
	if (map->excused_ports)
		json_put_str(&w, "excused", map->excused_ports);
	if (map->deadline_s)
		json_put_u64(&w, "deadline", map->deadline_s);
	if (map->obeys_firewalls)
		json_put_bool(&w, "obeys_firewalls", 1);
	if (map->shuns_other_lbs)
		json_put_bool(&w, "shuns_lbs", 1);
	if (map->obeys_ipv6_firewall)
		json_put_bool(&w, "obeys_ipv6_firewall", 1);
	if (map->relays_ipv6)
		json_put_bool(&w, "relays_ipv6", 1);
	for (enum port_list list = PLAIN_PORTS; list < PORT_LISTS; list++)
		build_port_list(map, list, &w);
	if (map->network_count) {
		json_put_array(&w, "networks");
		for (uint32_t i = 0; i < map->network_count; i++)
			build_network(map, &map->networks[i], &w);
		json_close_array(&w);
	}
	json_close_object(&w);
}

int netmap_is_removal(const struct netmap *map)
{
	return *map->id && !map->port_count && !map->network_count && !map->route_count &&
	       !map->is_traefik && !map->held_port_count && !map->request_log;
}

void netmap_for_node(struct slice text, const char *node, struct buf *out)
{
	buf_printf(out, "{\"node\":\"%s\"%s", node, text.len > sizeof("{}") - 1 ? "," : "");
	buf_add_slice(out, (struct slice){ text.data + 1, text.len - 1 });
}

void netmap_with_kernel(struct slice text, int no_vips, int tables, struct buf *out)
{
	buf_printf(out, "{%s%s%s", no_vips ? "\"no_vips\":true," : "",
		   tables ? "\"dns_rules\":true," : "",
		   tables == IP_FAMILIES ? "\"ipv6_rules\":true," : "");
	buf_add_slice(out, (struct slice){ text.data + 1, text.len - 1 });
}

/* The netmap being parsed, and the position for messages. */
struct parse {
	struct arena *arena;
	struct errmsg *msg;
	const struct netmap *map;	/* its nodes are already parsed */
	const char *list;	/* current list, "ports" or "networks" */
	uint32_t place;		/* index of the current element */
};

static int fail_port(const struct parse *p, int err, const char *what)
{
	return errmsg_set(p->msg, err, "netmap: %s[%u]: %s", p->list, p->place, what);
}

static int parse_port_number(const struct json *node, uint16_t *port)
{
	uint64_t value;

	if (json_to_u64(node, &value) < 0 || value < 1 || value > UINT16_MAX)
		return ERR_INVALID;
	*port = (uint16_t)value;
	return 0;
}

/* Reads a text that must not be empty. */
static int parse_text(struct parse *p, const struct json *node, const char **text)
{
	struct slice s = json_string(node);

	if (s.len == 0)
		return ERR_INVALID;
	*text = arena_str(p->arena, s);
	return 0;
}

static int parse_nodes(struct parse *p, const struct json *list, struct netmap *map)
{
	size_t count = json_count(list);

	if (list && json_type(list) != JSON_ARRAY)
		return errmsg_set(p->msg, ERR_INVALID, "netmap: nodes: no list");
	if (count > NETMAP_NODES_MAX)
		return errmsg_set(p->msg, ERR_LIMIT, "netmap: too many nodes");
	map->nodes = arena_array(p->arena, count, sizeof(*map->nodes));
	for (const struct json *node = json_first(list); node; node = json_next(node)) {
		const struct json *address = json_get(node, "address");
		struct netmap_node *to = &map->nodes[map->node_count++];

		if (parse_text(p, json_get(node, "id"), &to->id) < 0)
			return errmsg_set(p->msg, ERR_INVALID, "netmap: nodes: a node without id");
		if (address && ipv4_parse(json_string(address), &to->address) < 0)
			return errmsg_set(p->msg, ERR_INVALID,
					  "netmap: nodes: an address is not an IPv4 address");
		(void)ipv4_parse(json_string(json_get(node, "ipv4")), &to->second_ipv4);
		if (ip_parse(json_string(json_get(node, "ipv6")), &to->ipv6) == 0 &&
		    ip_family(to->ipv6) != IP_V6)
			return errmsg_set(p->msg, ERR_INVALID, "netmap: nodes: ipv6: it is IPv4");
		(void)parse_text(p, json_get(node, "key"), &to->key);	/* the key is optional */
		(void)parse_text(p, json_get(node, "zone"), &to->zone);	/* and so is the zone */
		(void)parse_port_number(json_get(node, "heartbeat"), &to->heartbeat_s);
		to->has_tls_keys = json_is_true(json_get(node, "tls")) != 0;
	}
	return 0;
}

/* Reads the member "node", an index into the netmap's nodes. Without it, leaves *node unchanged. */
static int parse_node_of(const struct parse *p, const struct json *of,
			 const struct netmap_node **node)
{
	uint64_t place;

	if (!of)
		return 0;
	if (json_to_u64(of, &place) < 0 || place >= p->map->node_count)
		return ERR_INVALID;
	*node = &p->map->nodes[place];
	return 0;
}

static int parse_backend(struct parse *p, const struct json *node, struct netmap_backend *backend)
{
	if (parse_text(p, json_get(node, "task"), &backend->task) < 0)
		return fail_port(p, ERR_INVALID, "a backend without task");
	if (ipv4_parse(json_string(json_get(node, "address")), &backend->address) < 0)
		return fail_port(p, ERR_INVALID, "a backend's address is not an IPv4 address");
	if (parse_port_number(json_get(node, "port"), &backend->port) < 0)
		return fail_port(p, ERR_INVALID, "a backend's port is not in 1-65535");
	/* In a swarm that encrypts, 0.8 calls this member "on". */
	if (parse_node_of(p, json_get(node, json_get(node, "on") ? "on" : "node"),
			  &backend->node) < 0)
		return fail_port(p, ERR_INVALID, "a backend's node is not in the list of nodes");
	backend->closed = (uint8_t)json_is_true(json_get(node, "closed"));
	return 0;
}

static int parse_backends(struct parse *p, const struct json *list, struct netmap_port *port)
{
	size_t count = json_count(list);
	const struct json *node = json_first(list);

	if (!list || json_type(list) != JSON_ARRAY)
		return fail_port(p, ERR_INVALID, "no list of backends");
	if (count > NETMAP_BACKENDS_MAX)
		return fail_port(p, ERR_LIMIT, "too many backends");
	port->backends = arena_array(p->arena, count, sizeof(*port->backends));
	for (; node; node = json_next(node)) {
		int err = parse_backend(p, node, &port->backends[port->backend_count]);

		if (err < 0)
			return err;
		port->backend_count++;
	}
	return 0;
}

static int parse_protocol(const struct json *node, enum netmap_protocol *protocol)
{
	struct slice name = json_string(json_get(node, "protocol"));

	if (slice_is(name, protocol_names[NETMAP_TCP]))
		*protocol = NETMAP_TCP;
	else if (slice_is(name, protocol_names[NETMAP_UDP]))
		*protocol = NETMAP_UDP;
	else
		return ERR_INVALID;
	return 0;
}

static int parse_port(struct parse *p, const struct json *node, struct netmap_port *port)
{
	if (parse_protocol(node, &port->protocol) < 0)
		return fail_port(p, ERR_INVALID, "the protocol is neither tcp nor udp");
	if (parse_port_number(json_get(node, "published"), &port->published) < 0)
		return fail_port(p, ERR_INVALID, "the published port is not in 1-65535");
	if (parse_text(p, json_get(node, "service"), &port->service) < 0)
		return fail_port(p, ERR_INVALID, "no service");
	(void)parse_port_number(json_get(node, "target"), &port->target);	/* seldom present */
	return parse_backends(p, json_get(node, "backends"), port);
}

/* Returns the number of elements; 0 for a missing member and for anything but a list. */
static uint32_t count_of(const struct json *list)
{
	return list && json_type(list) == JSON_ARRAY ? (uint32_t)json_count(list) : 0;
}

static int parse_names(struct parse *p, const struct json *list, const char ***names,
		       uint32_t *count)
{
	*names = arena_array(p->arena, count_of(list), sizeof(**names));
	for (const struct json *node = count_of(list) ? json_first(list) : NULL; node;
	     node = json_next(node))
		if (parse_text(p, node, &(*names)[(*count)++]) < 0)
			return fail_port(p, ERR_INVALID, "an empty name");
	return 0;
}

static int parse_task(struct parse *p, const struct json *node, struct netmap_task *task)
{
	uint64_t flags = 0;

	(void)json_to_u64(json_get(node, "dns"), &flags);	/* it is optional */
	task->flags = (uint8_t)flags;
	if (parse_text(p, json_get(node, "id"), &task->id) < 0)
		return fail_port(p, ERR_INVALID, "a task without id");
	if (ipv4_parse(json_string(json_get(node, "address")), &task->address) < 0)
		return fail_port(p, ERR_INVALID, "a task's address is not an IPv4 address");
	if (parse_node_of(p, json_get(node, "node"), &task->node) < 0)
		return fail_port(p, ERR_INVALID, "a task's node is not in the list of nodes");
	task->closed = (uint8_t)json_is_true(json_get(node, "closed"));
	(void)json_to_u64(json_get(node, "mac"), &task->mac);	/* it is optional */
	(void)parse_text(p, json_get(node, "refused"), &task->refused_ports);	/* likewise */
	if (parse_names(p, json_get(node, "former_ports"), &task->former_ports,
			&task->former_port_count) < 0)
		return ERR_INVALID;
	return parse_names(p, json_get(node, "names"), &task->names, &task->name_count);
}

static int parse_service_port(struct parse *p, const struct json *node,
			      struct netmap_service_port *port)
{
	(void)parse_text(p, json_get(node, "name"), &port->name);	/* the name is optional */
	if (parse_protocol(node, &port->protocol) < 0 ||
	    parse_port_number(json_get(node, "port"), &port->port) < 0)
		return fail_port(p, ERR_INVALID, "a service's port needs a protocol and a number");
	return 0;
}

static int parse_service(struct parse *p, const struct json *node, struct netmap_service *service)
{
	const struct json *vip = json_get(node, "vip"), *ports = json_get(node, "ports");
	const struct json *tasks = json_get(node, "tasks");
	uint32_t port_count = count_of(ports), task_count = count_of(tasks);
	int err;

	if (parse_text(p, json_get(node, "name"), &service->name) < 0)
		return fail_port(p, ERR_INVALID, "a service without name");
	if (vip && ipv4_parse(json_string(vip), &service->vip) < 0)
		return fail_port(p, ERR_INVALID, "a virtual IP is not an IPv4 address");
	err = parse_names(p, json_get(node, "aliases"), &service->aliases, &service->alias_count);
	service->ports = arena_array(p->arena, port_count, sizeof(*service->ports));
	service->tasks = arena_array(p->arena, task_count, sizeof(*service->tasks));
	node = json_first(ports);
	for (; err == 0 && service->port_count < port_count; node = json_next(node))
		err = parse_service_port(p, node, &service->ports[service->port_count++]);
	node = json_first(tasks);
	for (; err == 0 && service->task_count < task_count; node = json_next(node))
		err = parse_task(p, node, &service->tasks[service->task_count++]);
	return err;
}

static int parse_network(struct parse *p, const struct json *node, struct netmap_network *network)
{
	const struct json *gateway = json_get(node, "gateway");
	const struct json *services = json_get(node, "services");
	uint32_t service_count = count_of(services);
	int err = 0;

	if (parse_text(p, json_get(node, "id"), &network->id) < 0 ||
	    parse_text(p, json_get(node, "name"), &network->name) < 0)
		return fail_port(p, ERR_INVALID, "a network needs an id and a name");
	if (ipv4_parse_subnet(json_string(json_get(node, "subnet")), &network->subnet,
			      &network->subnet_bits) < 0)
		return fail_port(p, ERR_INVALID, "the subnet is not an IPv4 subnet such as "
				 "10.0.1.0/24");
	if (json_get(node, "ipv6") &&
	    ipv6_parse_subnet(json_string(json_get(node, "ipv6")), &network->ipv6) < 0)
		return fail_port(p, ERR_INVALID, "the IPv6 subnet is invalid");
	network->internal = (uint8_t)json_is_true(json_get(node, "internal"));
	network->ingress = (uint8_t)json_is_true(json_get(node, "ingress"));
	network->encrypted = (uint8_t)json_is_true(json_get(node, "encrypted"));
	network->is_made_for_tunnel =
		network->encrypted != json_is_true(json_get(node, "switched"));
	(void)parse_port_number(json_get(node, "mtu"), &network->mtu);	/* 0: not stated */
	if (gateway && ipv4_parse(json_string(gateway), &network->gateway) < 0)
		return fail_port(p, ERR_INVALID, "a gateway's address is not an IPv4 address");
	network->services = arena_array(p->arena, service_count, sizeof(*network->services));
	node = json_first(services);
	for (; err == 0 && network->service_count < service_count; node = json_next(node))
		err = parse_service(p, node, &network->services[network->service_count++]);
	return err;
}

static int parse_networks(struct parse *p, const struct json *list, struct netmap *map)
{
	uint32_t count = count_of(list);
	int err = 0;

	map->networks = arena_array(p->arena, count, sizeof(*map->networks));
	p->list = "networks";
	for (const struct json *node = json_first(list); err == 0 && map->network_count < count;
	     node = json_next(node)) {
		p->place = map->network_count;
		err = parse_network(p, node, &map->networks[map->network_count++]);
	}
	return err;
}

int netmap_compare_ports(const void *left, const void *right)
{
	const struct netmap_port *a = left, *b = right;

	if (a->only != b->only)
		return a->only < b->only ? -1 : 1;
	if (!ip_equal(a->address, b->address))
		return memcmp(a->address.bytes, b->address.bytes, sizeof(a->address.bytes));
	if (a->protocol != b->protocol)
		return a->protocol < b->protocol ? -1 : 1;
	return (int)a->published - (int)b->published;
}

/* Reads what limits a port of that list. */
static int parse_port_limit(struct parse *p, const struct json *node, enum port_list list,
			    struct netmap_port *port)
{
	uint64_t family = 0;

	if (list == BOUND_PORTS) {
		(void)ip_parse(json_string(json_get(node, "address")), &port->address);
		if (!ip_is_set(port->address))
			return fail_port(p, ERR_INVALID, "a bound port without address");
	} else if (list == FAMILY_PORTS) {
		(void)json_to_u64(json_get(node, "family"), &family);	/* or it stays 0 */
		if (family != 4 && family != 6)
			return fail_port(p, ERR_INVALID, "the family is neither 4 nor 6");
		port->only = family == 4 ? IP_ONLY_V4 : IP_ONLY_V6;
	}
	return 0;
}

static int parse_port_lists(struct parse *p, const struct json *root, struct netmap *map)
{
	const struct json *lists[PORT_LISTS];
	size_t count = 0;

	for (int i = 0; i < PORT_LISTS; i++) {
		lists[i] = json_get(root, port_list_names[i]);
		count += json_count(lists[i]);
		if (lists[i] && json_type(lists[i]) != JSON_ARRAY)
			return errmsg_set(p->msg, ERR_INVALID, "netmap: ports: no list");
	}
	if (count > NETMAP_PORTS_MAX)
		return errmsg_set(p->msg, ERR_LIMIT, "netmap: too many ports");
	map->ports = arena_array(p->arena, count, sizeof(*map->ports));
	for (enum port_list i = PLAIN_PORTS; i < PORT_LISTS; i++)
		for (const struct json *e = json_first(lists[i]); e; e = json_next(e), p->place++) {
			struct netmap_port *port = &map->ports[p->place];
			int err = parse_port(p, e, port);

			if (err == 0)
				err = parse_port_limit(p, e, i, port);
			if (err < 0)
				return err;
			if (p->place > 0 && netmap_compare_ports(port - 1, port) >= 0)
				return fail_port(p, ERR_INVALID, "not sorted by protocol and port, "
						 "or duplicate");
		}
	map->port_count = p->place;
	return 0;
}

int netmap_parse(struct arena *a, struct slice text, struct netmap *map, struct errmsg *msg)
{
	struct netmap result = { 0 };
	struct parse p = { .arena = a, .msg = msg, .map = &result, .list = "ports" };
	const struct json *root;
	int err = json_parse(a, text, &root, msg);

	if (err < 0)
		return errmsg_prefix(msg, err, "netmap");
	if (json_type(root) != JSON_OBJECT)
		return errmsg_set(msg, ERR_INVALID, "netmap: not a JSON object");
	result.id = arena_str(a, json_string(json_get(root, "id")));
	(void)parse_text(&p, json_get(root, "node"), &result.node);	/* NULL: not stated */
	(void)parse_port_number(json_get(root, "vxlan_port"), &result.vxlan_port);
	(void)parse_port_number(json_get(root, "heartbeat"), &result.heartbeat_s);
	result.no_vips = (uint8_t)json_is_true(json_get(root, "no_vips"));
	result.encrypts = (uint8_t)json_is_true(json_get(root, "encrypts"));
	result.checks_both_paths = (uint8_t)json_is_true(json_get(root, "both_paths"));
	result.is_routable = (uint8_t)json_is_true(json_get(root, "routable"));
	result.is_sealed = (uint8_t)json_is_true(json_get(root, "sealed"));
	result.is_ingress_open = (uint8_t)json_is_true(json_get(root, "open_ingress"));
	result.is_ipv6_open = (uint8_t)json_is_true(json_get(root, "open_ipv6"));
	result.has_ipv6_rules = (uint8_t)json_is_true(json_get(root, "ipv6_rules"));
	result.has_dns_rules = (uint8_t)json_is_true(json_get(root, "dns_rules"));
	result.forwards_short_names = (uint8_t)json_is_true(json_get(root, "short_names"));
	(void)parse_text(&p, json_get(root, "stack"), &result.stack);	/* NULL: none */
	(void)parse_text(&p, json_get(root, "log"), &result.request_log);	/* likewise */
	err = parse_nodes(&p, json_get(root, "nodes"), &result);
	if (err < 0)
		return err;
	err = parse_port_lists(&p, root, &result);
	if (err < 0)
		return err;
	err = parse_networks(&p, json_get(root, "networks"), &result);
	if (err == 0)
		err = parse_names(&p, json_get(root, "routes"), &result.routes,
				  &result.route_count);
	if (err == 0)
		err = parse_names(&p, json_get(root, "held_ports"), &result.held_ports,
				  &result.held_port_count);
	(void)parse_text(&p, json_get(root, "route_defaults"), &result.route_defaults); /* or 0 */
	(void)parse_text(&p, json_get(root, "awaited"), &result.awaited_ports);	/* likewise */
	(void)parse_text(&p, json_get(root, "excused"), &result.excused_ports);
	(void)json_to_u64(json_get(root, "deadline"), &result.deadline_s);
	result.is_stopped = json_is_true(json_get(root, "stopped")) != 0;
	result.is_unprobed = json_is_true(json_get(root, "unprobed")) != 0;
	result.obeys_firewalls = json_is_true(json_get(root, "obeys_firewalls")) != 0;
	result.shuns_other_lbs = json_is_true(json_get(root, "shuns_lbs")) != 0;
	result.obeys_ipv6_firewall = json_is_true(json_get(root, "obeys_ipv6_firewall")) != 0;
	result.relays_ipv6 = json_is_true(json_get(root, "relays_ipv6")) != 0;
	result.is_traefik = json_is_true(json_get(root, "traefik")) != 0;
	if (err < 0)
		return err;
	*map = result;
	return 0;
}
