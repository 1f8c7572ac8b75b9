/* Decides what a container keeps when it is connected to its network again. See reconnect.h.
 *
 * Easy to get wrong: Docker before 25 keeps one MAC address with the container. Later versions keep
 * each with its endpoint, and so lose it when the container is disconnected. */
#include "applets/worker/clients/reconnect.h"
#include <string.h>

enum { API_CONNECT_MAC = 154 }; /* older engines ignore the MacAddress in a request to connect */

bool reconnect_can_set_mac(const struct bridges *bridges)
{
	const struct docker_versions *v = &bridges->engine->versions;

	return v->is_podman || v->highest >= API_CONNECT_MAC;
}

/* Returns the task that reserves the container's address in the network, or NULL. */
static const struct worker_task *find_former_task(const struct bridges *bridges,
						  const char *container, const char *network)
{
	const struct task_bridge *named = bridge_find_named(bridges, slice_of(network));

	for (struct map_entry *e = map_first(&bridges->tasks->all); e; e = map_next(e)) {
		const struct worker_task *t = e->value;
		const struct network_attachment *in =
			t->spec ? t->spec->networks_attachments.items : NULL;

		if (!in || !task_is_attachment(t->spec) || strcmp(t->container, container) != 0)
			continue;
		if (slice_has_prefix(slice_of(in->network.id), named ? named->id : network))
			return t;
	}
	return NULL;
}

/* Returns the user's own MAC address of the container in the network of its task, or 0. */
static uint64_t find_own_mac(const struct worker_task *t, const struct container *c)
{
	const struct network_attachment *n = t->spec->networks_attachments.items;
	const bool is_first = strcmp(c->network_mode, n->network.spec.name) == 0;

	if (is_first && container_mac_is_free(c->own_mac, n->addresses.items[0]))
		return c->own_mac;
	return t->mac;
}

static struct slice read_asked_address(const struct json *asked)
{
	return json_string(json_get(json_get(asked, "IPAMConfig"), "IPv4Address"));
}

/* Returns true if the client asks for something that only a new endpoint in the engine can have. */
static bool needs_new_endpoint(const struct json *asked, struct slice address, uint64_t own_mac)
{
	const struct slice ipv4 = read_asked_address(asked);
	const struct slice mac = json_string(json_get(asked, "MacAddress"));
	int64_t priority = 0;

	if (ipv4.len && !slice_equal(ipv4, address))
		return true;
	if (mac.len && container_mac_parse(mac) != own_mac)
		return true;
	(void)json_to_i64(json_get(asked, "GwPriority"), &priority); /* stays 0 if absent */
	return priority || json_first(json_get(asked, "Links")) ||
	       json_first(json_get(asked, "DriverOpts")) ||
	       json_first(json_get(json_get(asked, "IPAMConfig"), "LinkLocalIPs"));
}

static bool needs_same_address(const struct json *asked, struct slice address, uint64_t fixed_mac)
{
	const struct slice ipv4 = read_asked_address(asked);
	uint32_t number;

	if (ipv4.len)
		return slice_equal(ipv4, address);
	return ipv4_parse(address, &number) == 0 && fixed_mac == container_mac_derived(number);
}

const char *reconnect_decide(struct reconnect *out, struct arena *a, const struct bridges *bridges,
			     const struct container *c, const char *network,
			     const struct json *asked)
{
	const struct worker_task *t = find_former_task(bridges, c->id, network);

	out->fixed_mac = host_networks_has_one_mac(bridges) ? c->own_mac : 0;
	out->first_network = arena_str(a, slice_of(c->network_mode));
	if (!t || c->state == CONTAINER_RUNNING)
		return NULL;
	const struct network_attachment *n = t->spec->networks_attachments.items;

	if (!strings_have(&c->networks, n->network.spec.name))
		/* the container has just left the network, and its task is about to end */
		return NULL;
	struct slice rest = slice_of(n->addresses.items[0]);
	const struct slice address = slice_cut(&rest, '/');

	out->mac = find_own_mac(t, c);
	const bool would_lose_mac =
		out->mac && out->mac != out->fixed_mac && !reconnect_can_set_mac(bridges);

	if (would_lose_mac && needs_new_endpoint(asked, address, out->mac))
		return arena_printf(a,
				    "container %s would lose its own MAC address, which this "
				    "engine sets only in a new container: change only its aliases, "
				    "create it again, or disconnect it first",
				    c->name + (*c->name == '/'));
	if (would_lose_mac)
		out->stays_in = arena_str(a, slice_of(n->network.spec.name));
	if (would_lose_mac || needs_same_address(asked, address, out->fixed_mac)) {
		out->address = arena_str(a, address);
		out->task = arena_str(a, slice_of(t->id));
	}
	return NULL;
}

const char *reconnect_find_conflict(const struct reconnect *place, struct arena *a,
				    const char *name, const struct network_attachment *n)
{
	char own[IPV4_TEXT_MAX];
	struct slice rest = slice_of(n->addresses.items[0]);

	if (place->fixed_mac != container_mac_derived((uint32_t)place->fixed_mac))
		return NULL;
	if (strcmp(place->first_network, n->network.spec.name) != 0)
		return NULL;
	ipv4_format((uint32_t)place->fixed_mac, own);
	if (container_mac_is_free(place->fixed_mac, rest.data))
		return NULL;
	if (slice_is(slice_cut(&rest, '/'), own))
		return NULL;
	return arena_printf(a,
			    "container %s has the MAC address of %s, which this engine cannot "
			    "change: connect it with --ip %s, or create it again",
			    name, own, own);
}
