/* Implements bridge.h. */
#include "docker/bridge.h"
#include <stdio.h>
#include "codec/json.h"
#include "model/interface.h"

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
	const int is_ipvlan = slice_is(slice_of(n->spec.driver), "ipvlan");
	const char *mode = labels_get(&n->spec.options, is_ipvlan ? "ipvlan_mode" : "macvlan_mode");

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
					    const char *node_id, unsigned mtu, int podman)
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
	json_put_str(&w, "Name", bridge_name(a, n));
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
	};
	mtu = json_get(options, NETWORK_MTU_OPTION);
	mtu = mtu ? mtu : json_get(options, "mtu");	/* Podman's own name */
	if (!interface_is_direct_driver(out->driver) &&
	    slice_to_u64(json_string(mtu), UINT16_MAX, &bytes) == 0)
		out->mtu = (uint32_t)bytes;
	out->is_early = options && !json_get(options, INTERFACE_OPTION) &&
			!interface_is_direct_driver(out->driver);
	if (!out->is_early)
		return;
	out->containers.items = arena_array(a, json_count(members), sizeof(char *));
	for (const struct json *m = json_first(members); m; m = json_next(m))
		out->containers.items[out->containers.count++] = arena_str(a, json_key(m));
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
