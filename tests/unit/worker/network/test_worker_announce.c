/* What a node tells the LAN when a container with an address there has started. */
#include <stdio.h>
#include "applets/worker/bridges/bridges.h"
#include "applets/lib/model/interface.h"
#include "applets/lib/model/settings.h"
#include "unit.h"

/* Starts a task in a network on eth0. Returns a line "LINK MAC ADDRESS" for each announcement. */
static const char *announce_task(const char *driver, struct network_attachment attachment)
{
	static char lines[256];
	struct label parent = { INTERFACE_PARENT_OPTION, "eth0" };
	struct link eth0 = { .index = 2, .name = "eth0", .address = { 0x52, 0x54, 0, 0, 0, 1 } };
	struct network network = { .spec = { .driver = driver, .options = { &parent, 1 } } };
	struct task_bridge bridge = { .spec = &network };
	struct effects fx;
	struct step_context step = { .fx = &fx, .arena = &fx.arena };
	struct worker_engine engine = { 0 };
	struct data_plane plane = { 0 };
	struct bridges bridges = { .step = &step, .engine = &engine, .plane = &plane };
	const char *all = "";

	effects_init(&fx);
	map_init(&plane.links);
	map_init(&bridges.all);
	map_set(&plane.links, SLICE("2"), &eth0);
	map_set(&bridges.all, SLICE("lan"), &bridge);
	attachment.network.id = "lan";
	bridge_started(&bridges, &(struct task){ .networks_attachments = { &attachment, 1 } });
	for (uint32_t i = 0; i < fx.count && fx.items[i].kind == EFFECT_ANNOUNCE; i++) {
		const struct effect_announce *x = &fx.items[i].announce;
		char address[IP_TEXT_MAX];

		all = arena_printf(&fx.arena, "%s%d %02x:%02x:%02x:%02x:%02x:%02x %s\n", all,
				   x->link, x->mac[0], x->mac[1], x->mac[2], x->mac[3], x->mac[4],
				   x->mac[5], ip_format(x->address, address));
	}
	(void)snprintf(lines, sizeof(lines), "%s", all);
	map_done(&plane.links);
	map_done(&bridges.all);
	effects_done(&fx);
	return lines;
}

static const char *addresses[] = { "192.0.2.7/24", "2001:db8::c000:207/64" };

TEST(ipvlan_announces_both_addresses_at_the_parents_mac_address)
{
	CHECK_STR(announce_task("ipvlan",
				(struct network_attachment){ .addresses = { addresses, 2 } }),
		  "2 52:54:00:00:00:01 192.0.2.7\n2 52:54:00:00:00:01 2001:db8::c000:207\n");
}

TEST(macvlan_announces_the_tasks_own_mac_address)
{
	CHECK_STR(announce_task("macvlan",
				(struct network_attachment){ .addresses = { addresses, 1 } }),
		  "2 02:42:c0:00:02:07 192.0.2.7\n");
}

TEST(fixed_addresses_are_announced_in_place_of_the_derived_ones)
{
	struct label fixed = { IP6_OPTION, "2001:db8::7" };

	CHECK_STR(
		announce_task("macvlan", (struct network_attachment){ .addresses = { addresses, 2 },
								      .driver_opts = { &fixed, 1 },
								      .mac = 0x020000aabb02 }),
		"2 02:00:00:aa:bb:02 192.0.2.7\n2 02:00:00:aa:bb:02 2001:db8::7\n");
}

TEST(an_overlay_network_gets_no_announcement)
{
	CHECK_STR(announce_task("overlay",
				(struct network_attachment){ .addresses = { addresses, 1 } }),
		  "");
}
