/* Implements bridge.h. */
#include "applets/lib/engine/bridge.h"
#include <stdio.h>
#include "codec/json.h"
#include "applets/lib/model/interface.h"

#define INTERFACE_OPTION "com.docker.network.bridge.name"

enum { BRIDGE_TIMEOUT_MS = 60000 };

static void put_label_members(struct json_writer *w, const struct labels *labels)
{
	for (uint32_t i = 0; i < labels->count; i++)
		json_put_str(w, labels->items[i].key, labels->items[i].value);
}

/* Leaves Docker no free IPv4 address: it would give a container that the managers do not know the
 * address of a task on another node. */
static void put_subnets(struct json_writer *w, const char *key, const struct ipam *ipam)
{
	json_put_array(w, key);
	for (uint32_t i = 0; i < ipam->config.count; i++) {
		const struct ipam_config *c = LIST_AT(&ipam->config, struct ipam_config, i);
		struct slice gateway = slice_of(c->gateway);
		char range[32];

		gateway = slice_cut(&gateway, '/');
		snprintf(range, sizeof(range), "%.*s/32", SLICE_ARGS(gateway));
		json_open_object(w);
		if (c->subnet)
			json_put_str(w, "Subnet", c->subnet);
		if (i == 0 && c->gateway)
			json_put_str(w, "IPRange", range);
		if (c->gateway)
			json_put_str(w, "Gateway", c->gateway);
		json_close_object(w);
	}
	json_close_array(w);
}

void bridge_interface(const char *network_id, char name[BRIDGE_INTERFACE_MAX + 1])
{
	snprintf(name, BRIDGE_INTERFACE_MAX + 1, BRIDGE_INTERFACE_PREFIX "%.12s", network_id);
}

const char *bridge_name(struct arena *a, const struct network *n)
{
	return arena_printf(a, "%s%s", n->spec.ingress ? BRIDGE_INGRESS_PREFIX : "", n->spec.name);
}

const char *bridge_spare_name(struct arena *a, const char *name, const char *network_id)
{
	return arena_printf(a, "%s-%.12s", name, network_id);
}

static void add_layout_subnet(struct bridge_layout *layout, struct slice subnet,
			      struct slice gateway)
{
	struct ip_subnet parsed;

	if (ip_parse_subnet(subnet, &parsed) < 0)
		return;
	const enum ip_family family = ip_family(parsed.first);

	layout->subnets[family] = parsed;
	(void)ip_parse(slice_cut(&gateway, '/'), &layout->gateways[family]);	/* else not set */
}

static const char *name_mode_option(const char *driver)
{
	return slice_is(slice_of(driver), "ipvlan") ? "ipvlan_mode" : "macvlan_mode";
}

/* parent and mode may be NULL. The engine may list its default mode. */
static void set_layout_driver(struct bridge_layout *layout, const char *driver, const char *parent,
			      const char *mode)
{
	const char *usual = slice_is(slice_of(driver), "ipvlan") ? "l2" : "bridge";

	if (interface_is_direct_driver(driver))
		snprintf(layout->direct, sizeof(layout->direct), "%s %s %s", driver,
			 parent ? parent : "", slice_of(mode).len ? mode : usual);
}

struct bridge_layout bridge_layout_of(const struct network_spec *spec)
{
	struct bridge_layout layout = { .is_internal = spec->internal };

	for (uint32_t i = 0; i < spec->ipam.config.count; i++) {
		const struct ipam_config *c = LIST_AT(&spec->ipam.config, struct ipam_config, i);

		add_layout_subnet(&layout, slice_of(c->subnet), slice_of(c->gateway));
	}
	set_layout_driver(&layout, spec->driver,
			  labels_get(&spec->options, INTERFACE_PARENT_OPTION),
			  labels_get(&spec->options, name_mode_option(spec->driver)));
	return layout;
}

static struct bridge_layout read_layout(struct arena *a, const struct json *node)
{
	const struct json *config = json_get(json_get(node, "IPAM"), "Config");
	const struct json *options = json_get(node, "Options");
	const char *driver = json_text(a, node, "Driver");
	struct bridge_layout layout = { .is_internal = json_is_true(json_get(node, "Internal")) };

	for (const struct json *c = json_first(config); c; c = json_next(c))
		add_layout_subnet(&layout, json_string(json_get(c, "Subnet")),
				  json_string(json_get(c, "Gateway")));
	set_layout_driver(&layout, driver, json_text(a, options, INTERFACE_PARENT_OPTION),
			  json_text(a, options, name_mode_option(driver)));
	return layout;
}

bool bridge_layouts_overlap(const struct bridge_layout *a, const struct bridge_layout *b)
{
	for (int family = 0; family < IP_FAMILIES; family++) {
		const struct ip_subnet *x = &a->subnets[family], *y = &b->subnets[family];

		if (x->bits && y->bits && ip_overlap(x, y))
			return true;
	}
	return false;
}

bool bridge_layouts_equal(const struct bridge_layout *a, const struct bridge_layout *b)
{
	for (int family = 0; family < IP_FAMILIES; family++) {
		if (a->subnets[family].bits != b->subnets[family].bits ||
		    !ip_equal(a->subnets[family].first, b->subnets[family].first) ||
		    !ip_equal(a->gateways[family], b->gateways[family]))
			return false;
	}
	return a->is_internal == b->is_internal && strcmp(a->direct, b->direct) == 0;
}

static void put_docker_settings(struct json_writer *w, const struct network *n,
				const char *interface, const char *mtu)
{
	json_put_bool(w, "CheckDuplicate", 1);
	json_put_bool(w, "EnableIPv6", n->spec.enable_ipv6);
	json_put_object(w, "Options");
	if (interface_is_direct_driver(n->spec.driver)) {
		put_label_members(w, &n->spec.options);
	} else {
		json_put_str(w, INTERFACE_OPTION, interface);
		json_put_str(w, "com.docker.network.driver.mtu", mtu);
	}
	json_close_object(w);
	json_put_object(w, "IPAM");
	put_subnets(w, "Config", &n->spec.ipam);
	json_close_object(w);
}

static void put_podman_settings(struct json_writer *w, const struct network *n,
				const char *interface, const char *mtu, int version)
{
	const int is_direct = interface_is_direct_driver(n->spec.driver);
	const char *mode = labels_get(&n->spec.options, name_mode_option(n->spec.driver));

	if (is_direct)
		interface = labels_get(&n->spec.options, INTERFACE_PARENT_OPTION);
	json_put_bool(w, "dns_enabled", 0);
	json_put_bool(w, "ipv6_enabled", n->spec.enable_ipv6);
	json_put_str(w, "network_interface", interface);
	json_put_object(w, "options");
	if (!is_direct)
		json_put_str(w, "mtu", mtu);
	else if (mode && *mode)
		json_put_str(w, "mode", mode);
	if (n->spec.ingress && version >= PODMAN_METRICS)
		json_put_str(w, "metric", "50");	/* other networks have 100 */
	json_close_object(w);
	put_subnets(w, "subnets", &n->spec.ipam);
}

struct docker_request bridge_create_request(struct arena *a, const struct network *n,
					    const char *name, const char *node_id, unsigned mtu,
					    int podman)
{
	struct docker_request r = docker_request(a, "POST", BRIDGE_TIMEOUT_MS, "%s/networks/create",
						 podman ? "/v5.0.0/libpod" : "");
	struct labels labels = labels_with(a, &n->spec.labels, LABEL_NETWORK_ID, n->meta.id);
	char interface[BRIDGE_INTERFACE_MAX + 1];
	struct json_writer w;
	struct buf b;

	bridge_interface(n->meta.id, interface);
	labels = labels_with(a, &labels, LABEL_NODE_ID, node_id);
	buf_init(&b, DOCKER_BODY_MAX);
	json_begin(&w, &b);
	json_open_object(&w);
	/* Both APIs ignore the case of names, so they share these members. */
	json_put_str(&w, "Name", name);
	json_put_str(&w, "Driver",
		     interface_is_direct_driver(n->spec.driver) ? n->spec.driver : "bridge");
	json_put_bool(&w, "Internal", n->spec.internal);
	if (podman)
		put_podman_settings(&w, n, interface, arena_printf(a, "%u", mtu), podman);
	else
		put_docker_settings(&w, n, interface, arena_printf(a, "%u", mtu));
	json_put_object(&w, "Labels");
	put_label_members(&w, &labels);
	json_close_object(&w);
	json_close_object(&w);
	r.body = arena_copy(a, buf_slice(&b));
	buf_done(&b);
	return r;
}

struct docker_request bridge_inspect_request(struct arena *a, const char *name)
{
	return docker_request(a, "GET", BRIDGE_TIMEOUT_MS, "/networks/%s", docker_escape(a, name));
}

struct docker_request bridge_remove_request(struct arena *a, const char *name)
{
	return docker_request(a, "DELETE", BRIDGE_TIMEOUT_MS, "/networks/%s",
			      docker_escape(a, name));
}

struct docker_request bridge_list_request(struct arena *a)
{
	return docker_request(a, "GET", BRIDGE_TIMEOUT_MS, "/networks");
}

static void bridge_read(struct arena *a, const struct json *node, struct bridge *out)
{
	const struct json *labels = json_get(node, "Labels"), *options = json_get(node, "Options");
	const struct json *members = json_get(node, "Containers"), *mtu;
	struct slice network = json_string(json_get(labels, LABEL_NETWORK_ID));
	struct slice owner = json_string(json_get(labels, LABEL_NODE_ID));
	uint64_t bytes;

	*out = (struct bridge){
		.name = arena_str(a, json_string(json_get(node, "Name"))),
		.network_id = network.len ? arena_str(a, network) : NULL,
		.node_id = owner.len ? arena_str(a, owner) : NULL,
		.driver = json_text(a, node, "Driver"),
		.layout = read_layout(a, node),
		.has_containers = json_first(members) != NULL,
	};
	mtu = json_get(options, NETWORK_MTU_OPTION);
	mtu = mtu ? mtu : json_get(options, "mtu");	/* Podman's own name */
	if (!interface_is_direct_driver(out->driver) &&
	    slice_to_u64(json_string(mtu), UINT16_MAX, &bytes) == 0)
		out->mtu = (uint32_t)bytes;
	out->is_early = options && !json_get(options, INTERFACE_OPTION) &&
			!interface_is_direct_driver(out->driver);
}

int bridge_parse(struct arena *a, struct slice body, struct bridge *out, struct errmsg *msg)
{
	const struct json *root;
	int err = json_parse(a, body, &root, msg);

	if (err < 0)
		return errmsg_prefix(msg, err, "the engine's network");
	bridge_read(a, root, out);
	if (!*out->name)
		return errmsg_set(msg, ERR_INVALID, "the engine's network has no name");
	return 0;
}

int bridge_list_parse(struct arena *a, struct slice body, struct list *out, struct errmsg *msg)
{
	const struct json *root;
	struct bridge *items;
	int err = json_parse(a, body, &root, msg);

	if (err < 0)
		return errmsg_prefix(msg, err, "the engine's networks");
	if (json_type(root) != JSON_ARRAY)
		return errmsg_set(msg, ERR_INVALID, "the engine's networks are not a list");
	items = arena_array(a, json_count(root), sizeof(*items));
	*out = (struct list){ items, (uint32_t)json_count(root) };
	for (const struct json *n = json_first(root); n; n = json_next(n))
		bridge_read(a, n, items++);
	return 0;
}
