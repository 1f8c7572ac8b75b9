/* Implements host_networks.h. The managers' task has no attachment for a local network, so the
 * worker's copy gets one, whose id is the network's name. */
#include "applets/worker/bridges/bridges.h"
#include <string.h>
#include "applets/worker/network/private.h"
#include "applets/lib/engine/bridge.h"
#include "applets/lib/model/interface.h"
#include "applets/lib/model/settings.h"

void host_networks_set(struct bridges *bridges, const struct list *found)
{
	struct host_networks *h = &bridges->host;
	struct labels all = { NULL, 0 };

	for (uint32_t i = 0; i < found->count && all.count < HOST_NETWORKS_MAX; i++) {
		const struct bridge *b = LIST_AT(found, struct bridge, i);

		/* "podman" is Podman's "bridge". Docker's swarm has its own overlays. */
		if (!b->network_id && *b->name && !network_is_engines(b->name) &&
		    strcmp(b->name, "podman") != 0 && strcmp(b->driver, "null") != 0)
			all = labels_with(bridges->step->arena, &all, b->name, b->driver);
	}
	arena_done(&h->arena);
	h->drivers = (struct labels){ arena_array(&h->arena, all.count, sizeof(*all.items)), 0 };
	for (uint32_t i = 0; i < all.count; i++)
		h->drivers.items[h->drivers.count++] =
			(struct label){ arena_str(&h->arena, slice_of(all.items[i].key)),
					arena_str(&h->arena, slice_of(all.items[i].value)) };
	h->listed_ms = bridges->step->now_ms;
}

static bool is_own_bridge(const struct bridges *bridges, struct slice name)
{
	for (struct map_entry *e = map_first(&bridges->all); e; e = map_next(e))
		if (slice_is(name, ((const struct task_bridge *)e->value)->name))
			return true;
	return false;
}

void host_networks_event(struct bridges *bridges, const struct docker_event *event)
{
	struct host_networks *h = &bridges->host;

	if (slice_is(event->action, "create"))
		h->is_due |= !is_own_bridge(bridges, event->network);
	else if (slice_is(event->action, "destroy"))
		h->is_due |=
			call_find(bridges->engine, h->call) ||
			labels_get(&h->drivers, arena_str(bridges->step->arena, event->network));
}

void host_networks_pump(struct bridges *bridges)
{
	struct host_networks *h = &bridges->host;

	/* Podman reports no new network. */
	h->is_due |= bridges->engine->versions.is_podman &&
		     bridges->step->now_ms >= h->listed_ms + ENGINE_INFO_MS;
	if (!h->is_due || bridges->engine->state != ENGINE_UP ||
	    call_find(bridges->engine, h->call))
		return;
	const struct docker_request request = bridge_list_request(bridges->step->arena);

	h->is_due = 0;
	h->listed_ms = bridges->step->now_ms;
	h->call = call_start(bridges->engine, CALL_HOST_NETWORKS, NULL, &request, 0);
}

void host_networks_reply(struct bridges *bridges, const struct event_engine_reply *ev)
{
	struct list found;

	if (ev->status == 200 &&
	    bridge_list_parse(bridges->step->arena, ev->body, &found, NULL) == 0)
		host_networks_set(bridges, &found);
	else
		effects_log(bridges->step->fx, LOG_WARNING,
			    "the engine does not list its networks: %s",
			    docker_error(bridges->step->arena, ev->status, ev->body));
}

static struct network_attachment local_attachment(struct worker_task *t,
						  const struct network_target *target)
{
	struct network_attachment n = {
		.network = { .id = target->target, .spec.name = target->target },
		.aliases = target->aliases,
		.is_local = 1,
	};

	if (t->spec->service_name && !strings_have(&n.aliases, t->spec->service_name))
		n.aliases = strings_with(&t->arena, &n.aliases, t->spec->service_name);
	if (interface_address(target))
		n.addresses = strings_with(&t->arena, &n.addresses, interface_address(target));
	return n;
}

static bool is_network_targeted(const struct task *t, const char *id)
{
	for (uint32_t i = 0; i < t->spec.networks.count; i++)
		if (slice_is(slice_of(id),
			     LIST_AT(&t->spec.networks, struct network_target, i)->target))
			return true;
	return false;
}

/* Sets each attachment's driver options and MAC address. An attachment with a MAC address goes
 * first, because old engines set only the first network's MAC address. */
static void read_interface_options(struct worker_task *t, struct network_attachment *all,
				   uint32_t count, int has_ingress)
{
	for (uint32_t i = 0; i < count; i++) {
		struct network_attachment n = all[i];

		n.driver_opts = task_driver_opts(t->spec, n.network.id);
		/* Answers to the clients of published ports need the default route. */
		if (has_ingress && n.driver_opts.count)
			n.driver_opts =
				labels_without(&t->arena, &n.driver_opts, GW_PRIORITY_OPTION);
		n.mac = container_mac_parse(
			slice_of(settings_of_interface(&n.driver_opts).mac_address));
		all[i] = n;
		if (n.mac && !all[0].mac) {
			all[i] = all[0];
			all[0] = n;
		}
	}
}

void host_networks_attach(struct worker_task *t)
{
	const struct list *targets = &t->spec->spec.networks;
	struct list *nets = &t->spec->networks_attachments;
	const struct network_attachment *given = nets->items;
	struct network_attachment *all =
		arena_array(&t->arena, (size_t)nets->count + targets->count, sizeof(*all));
	uint32_t count = 0, next = 0;
	int has_ingress = 0, is_forwarded = 0;

	for (uint32_t i = 0; i < targets->count; i++) {
		const struct network_target *target = LIST_AT(targets, struct network_target, i);

		if (interface_is_local(target))
			all[count++] = local_attachment(t, target);
		else if (next < nets->count &&
			 slice_is(slice_of(target->target), given[next].network.id))
			all[count++] = given[next++];
	}
	for (uint32_t i = 0; i < nets->count; i++)
		is_forwarded |= given[i].takes_clients;
	for (; next < nets->count; next++) {
		const int is_ingress = !is_network_targeted(t->spec, given[next].network.id);

		if (is_ingress && is_forwarded)
			continue;
		has_ingress |= is_ingress;
		all[count++] = given[next];
	}
	read_interface_options(t, all, count, has_ingress);
	*nets = (struct list){ count ? all : NULL, count };
}

bool host_networks_has_one_mac(const struct bridges *bridges)
{
	return !bridges->engine->versions.is_podman &&
	       bridges->engine->versions.highest < API_MANY_NETWORKS;
}

void host_networks_describe(const struct bridges *bridges, struct network_attachment *n)
{
	const struct task_bridge *bridge = map_get(&bridges->all, slice_of(n->network.id));
	const char *driver = bridge && bridge->spec ? bridge->spec->spec.driver : NULL;

	if (n->is_local)
		driver = labels_get(&bridges->host.drivers, n->network.id);
	n->is_outside = n->is_local || interface_is_direct_driver(driver);
	n->shares_mac = slice_is(slice_of(driver), "ipvlan");
	n->has_one_mac = host_networks_has_one_mac(bridges);
}

void host_networks_complete(const struct bridges *bridges, struct worker_task *t)
{
	struct network_attachment *all = t->spec->networks_attachments.items;

	for (uint32_t i = 0; i < t->spec->networks_attachments.count; i++) {
		const struct task_bridge *bridge =
			map_get(&bridges->all, slice_of(all[i].network.id));

		host_networks_describe(bridges, &all[i]);
		if (bridge)
			bridge_describe(t, &all[i], bridge);
		if (!all[0].gateway)
			all[0].gateway = all[i].gateway;
	}
}

static void announce_address(struct bridges *bridges, struct effect_announce x, const char *text)
{
	struct slice rest = slice_of(text);

	if (ip_parse(slice_cut(&rest, '/'), &x.address) == 0)
		effects_add(bridges->step->fx, EFFECT_ANNOUNCE)->announce = x;
}

static void announce_attachment(struct bridges *bridges, const struct network_attachment *n,
				const struct link *parent)
{
	const char *fixed_ipv6 = settings_of_interface(&n->driver_opts).ip6;
	struct effect_announce x = { .link = parent->index };
	struct slice ipv4 = slice_of(n->addresses.items[0]);
	uint32_t number = 0;

	(void)ipv4_parse(slice_cut(&ipv4, '/'), &number); /* valid, because the managers chose it */
	if (n->shares_mac)
		memcpy(x.mac, parent->address, sizeof(x.mac));
	else
		container_mac_bytes(n->mac ? n->mac : container_mac_derived(number), x.mac);
	announce_address(bridges, x, n->addresses.items[0]);
	if (fixed_ipv6 || n->addresses.count > 1)
		announce_address(bridges, x, fixed_ipv6 ? fixed_ipv6 : n->addresses.items[1]);
}

void host_networks_announce(struct bridges *bridges, const struct task *t)
{
	for (uint32_t i = 0; i < t->networks_attachments.count; i++) {
		struct network_attachment n =
			*LIST_AT(&t->networks_attachments, struct network_attachment, i);
		const struct task_bridge *bridge = bridge_get(bridges, slice_of(n.network.id));

		if (!bridge || !bridge->spec || !n.addresses.count ||
		    !interface_is_direct_driver(bridge->spec->spec.driver))
			continue;
		const char *name = labels_get(&bridge->spec->spec.options, INTERFACE_PARENT_OPTION);
		const struct link *parent = name ? find_link(bridges->plane, name) : NULL;

		host_networks_describe(bridges, &n);
		if (parent)
			announce_attachment(bridges, &n, parent);
	}
}
