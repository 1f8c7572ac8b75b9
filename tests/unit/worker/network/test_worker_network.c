/* The kernel settings that result from a netmap and the existing interfaces. */
#include <endian.h>
#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <string.h>
#include "applets/worker/network/private.h"
#include "applets/lib/net/fib.h"
#include "unit.h"

#define MAP(more_nodes) \
	"{\"node\":\"N1\",\"nodes\":[{\"id\":\"N1\",\"address\":\"192.0.2.1\"}," \
	"{\"id\":\"N2\",\"address\":\"192.0.2.2\"}" more_nodes "]," \
	"\"ports\":[{\"protocol\":\"tcp\"," \
	"\"published\":80,\"service\":\"web\",\"backends\":[{\"task\":\"T2\"," \
	"\"address\":\"10.0.1.4\",\"port\":8080,\"node\":1}]}]," \
	"\"networks\":[{\"id\":\"NET1\",\"name\":\"shop\"," \
	"\"subnet\":\"10.0.1.0/24\",\"gateway\":\"10.0.1.1\",\"services\":[{\"name\":\"web\"," \
	"\"vip\":\"10.0.1.2\",\"tasks\":[{\"id\":\"T1\",\"address\":\"10.0.1.3\",\"node\":0}," \
	"{\"id\":\"T2\",\"address\":\"10.0.1.4\",\"node\":1}]}]}]}"

static const char map_text[] = MAP("");

/* A line of lb's status, without its end. */
#define PORT_80 "{\"protocol\":\"tcp\",\"published\":80"

enum { NFT_ELEMENT = 0xa0c };	/* an element is added to a set */

struct plane {
	struct data_plane d;
	struct plane_changes out;
	struct mac address;	/* of the next interface */
};

static void open_plane(struct plane *p)
{
	p->address = (struct mac){ { 0 } };
	data_plane_init(&p->d);
	buf_init(&p->out.links, 1 << 20);
	buf_init(&p->out.rules, 1 << 20);
	buf_init(&p->out.ended, 64);
	buf_init(&p->out.silent, 64);
}

static void close_plane(struct plane *p)
{
	data_plane_done(&p->d);
	buf_done(&p->out.links);
	buf_done(&p->out.rules);
	buf_done(&p->out.ended);
	buf_done(&p->out.silent);
}

static void run_plane(struct plane *p)
{
	buf_reset(&p->out.links);
	buf_reset(&p->out.rules);
	buf_reset(&p->out.ended);
	buf_reset(&p->out.silent);
	data_plane_run(&p->d, &p->out);
}

/* The manager sends a complete netmap that consists of these records. */
static void take_records(struct plane *p, const char *nodes, const char *service)
{
	data_plane_begin(&p->d);
	data_plane_record(&p->d, slice_of(nodes));
	if (service)
		data_plane_record(&p->d, slice_of(service));
	data_plane_end(&p->d);
}

/* Reports an interface, like the kernel. */
static void tell_link(struct plane *p, int index, const char *name, int master, int gone)
{
	struct ifinfomsg info = { .ifi_index = index };
	struct buf news;
	size_t begin, nested, data;

	buf_init(&news, 4096);
	begin = netlink_begin(&news, gone ? RTM_DELLINK : RTM_NEWLINK, 0, &info, sizeof(info));
	netlink_put_str(&news, IFLA_IFNAME, name);
	netlink_put_u32(&news, IFLA_MASTER, (uint32_t)master);
	netlink_put(&news, IFLA_ADDRESS, p->address.bytes, sizeof(p->address.bytes));
	if (strncmp(name, "sv-", 3) == 0) {
		nested = netlink_open(&news, IFLA_LINKINFO);
		netlink_put_str(&news, IFLA_INFO_KIND, "vxlan");
		data = netlink_open(&news, IFLA_INFO_DATA);
		netlink_put_u32(&news, IFLA_VXLAN_ID, (10U << 24 | 1 << 8) >> 3 & 0xffffff);
		netlink_put(&news, IFLA_VXLAN_PORT, &(uint16_t){ htobe16(VXLAN_PORT) }, 2);
		netlink_close(&news, data);
		netlink_close(&news, nested);
	}
	netlink_end(&news, begin);
	data_plane_links(&p->d, buf_slice(&news));
	buf_done(&news);
}

static unsigned count_messages(const struct buf *messages, unsigned type)
{
	struct slice rest = buf_slice(messages);
	struct netlink_message m;
	unsigned n = 0;

	while (netlink_next(&rest, &m))
		n += m.type == type;
	return n;
}

/* The engine has created the bridge, and the kernel the requested device. */
static void make_network(struct plane *p)
{
	take_records(p, map_text, NULL);
	tell_link(p, 5, "sb-NET1", 0, 0);
	run_plane(p);
	tell_link(p, 6, "sv-NET1", 5, 0);
}

TEST(a_network_gets_its_device_when_the_engine_has_made_the_bridge)
{
	struct plane p;

	open_plane(&p);
	take_records(&p, map_text, NULL);
	run_plane(&p);
	CHECK_INT(p.out.links.len, 0);
	CHECK_INT(count_messages(&p.out.rules, 0xa02), 1);	/* an earlier daemon's table */
	tell_link(&p, 5, "sb-NET1", 0, 0);
	run_plane(&p);
	CHECK_INT(count_messages(&p.out.links, RTM_NEWLINK), 1);
	CHECK_INT(p.out.rules.len, 0);
	tell_link(&p, 6, "sv-NET1", 5, 0);
	run_plane(&p);
	/* Neighbours: the virtual IP and two tasks. Forwarding: the virtual IPs, the other node,
	 * and its task. */
	CHECK_INT(count_messages(&p.out.links, RTM_NEWNEIGH), 6);
	CHECK(p.out.rules.len > 0);
	run_plane(&p);
	CHECK_INT(p.out.links.len + p.out.rules.len, 0);
	close_plane(&p);
}

/* The kernel then also removes the neighbours: the virtual IP and two tasks. */
TEST(a_bridge_is_set_up_again_when_the_engine_has_changed_its_address)
{
	struct plane p;

	open_plane(&p);
	make_network(&p);
	run_plane(&p);
	p.address = (struct mac){ { 2, 0x5b, 192, 0, 2, 1 } };	/* as we have asked */
	tell_link(&p, 5, "sb-NET1", 0, 0);
	run_plane(&p);
	CHECK_INT(p.out.links.len, 0);
	p.address.bytes[5] = 9;
	tell_link(&p, 5, "sb-NET1", 0, 0);
	run_plane(&p);
	CHECK_INT(count_messages(&p.out.links, RTM_NEWLINK), 2);	/* and its forwarding */
	CHECK_INT(count_messages(&p.out.links, RTM_NEWNEIGH), 3);
	close_plane(&p);
}

TEST(a_bridge_that_the_engine_left_behind_is_removed)
{
	struct plane p;

	open_plane(&p);
	make_network(&p);
	run_plane(&p);
	buf_reset(&p.out.links);
	data_plane_drop_bridge(&p.d, "NET2", &p.out.links);
	CHECK_INT(p.out.links.len, 0);
	data_plane_drop_bridge(&p.d, "NET1", &p.out.links);
	CHECK_INT(count_messages(&p.out.links, RTM_DELLINK), 1);
	close_plane(&p);
}

/* An entry for its MAC address, which is ours too, would take the bridge's own packets away. */
TEST(what_this_host_was_before_is_no_other_host)
{
	struct plane p;

	open_plane(&p);
	take_records(&p, MAP(",{\"id\":\"N0\",\"address\":\"192.0.2.1\"}"), NULL);
	tell_link(&p, 5, "sb-NET1", 0, 0);
	run_plane(&p);
	tell_link(&p, 6, "sv-NET1", 5, 0);
	run_plane(&p);
	CHECK_INT(count_messages(&p.out.links, RTM_NEWNEIGH), 6);
	close_plane(&p);
}

TEST(a_container_s_port_is_set_when_it_appears)
{
	struct plane p;

	open_plane(&p);
	make_network(&p);
	run_plane(&p);
	tell_link(&p, 7, "veth1", 5, 0);
	run_plane(&p);
	CHECK_INT(count_messages(&p.out.links, RTM_SETLINK), 1);
	tell_link(&p, 7, "veth1", 5, 1);
	tell_link(&p, 7, "veth2", 5, 0);
	run_plane(&p);
	CHECK_INT(count_messages(&p.out.links, RTM_SETLINK), 1);
	close_plane(&p);
}

TEST(what_somebody_removed_is_made_again)
{
	struct plane p;

	open_plane(&p);
	make_network(&p);
	run_plane(&p);
	tell_link(&p, 6, "sv-NET1", 5, 1);
	run_plane(&p);
	CHECK_INT(count_messages(&p.out.links, RTM_NEWLINK), 1);
	tell_link(&p, 8, "sv-NET1", 5, 0);
	run_plane(&p);
	CHECK_INT(count_messages(&p.out.links, RTM_NEWNEIGH), 6);
	data_plane_repeat(&p.d, NETLINK_RULES);
	run_plane(&p);
	CHECK(p.out.rules.len > 0);
	close_plane(&p);
}

TEST(a_port_is_translated_only_when_lb_has_it)
{
	struct plane p;
	size_t without;

	open_plane(&p);
	make_network(&p);
	run_plane(&p);
	data_plane_ports(&p.d, SLICE("{\"protocol\":\"tcp\",\"published\":80,"
				     "\"error\":\"address already in use\"}\n"), 1);
	run_plane(&p);
	CHECK_INT(p.out.rules.len, 0);
	data_plane_ports(&p.d, SLICE(PORT_80 "}\n"), 1);
	run_plane(&p);
	without = p.out.rules.len;
	CHECK(without > 0);
	data_plane_ports(&p.d, SLICE(PORT_80 ",\"closed\":true}\n"), 0);
	run_plane(&p);
	CHECK(p.out.rules.len > 0 && p.out.rules.len < without);
	close_plane(&p);
}

TEST(nothing_remains_when_the_node_leaves)
{
	struct plane p;

	open_plane(&p);
	make_network(&p);
	run_plane(&p);
	data_plane_leave(&p.d);
	run_plane(&p);
	CHECK_INT(count_messages(&p.out.links, RTM_DELLINK), 1);
	CHECK_INT(count_messages(&p.out.links, RTM_DELNEIGH), 6);
	CHECK_INT(count_messages(&p.out.rules, 0xa02), 1);	/* the table */
	tell_link(&p, 6, "sv-NET1", 5, 1);
	run_plane(&p);
	CHECK_INT(p.out.links.len + p.out.rules.len, 0);
	close_plane(&p);
}

TEST(rules_are_removed_even_if_the_kernel_refused_their_last_change)
{
	struct plane p;

	open_plane(&p);
	make_network(&p);
	run_plane(&p);
	data_plane_repeat(&p.d, NETLINK_RULES);
	data_plane_leave(&p.d);
	run_plane(&p);
	CHECK_INT(count_messages(&p.out.rules, 0xa02), 1);	/* the table */
	/* A kernel without nftables: do not ask again. */
	data_plane_repeat(&p.d, NETLINK_RULES);
	run_plane(&p);
	CHECK_INT(p.out.rules.len, 0);
	close_plane(&p);
}

TEST(refused_settings_of_interfaces_are_sent_again)
{
	struct plane p;
	unsigned sent;

	open_plane(&p);
	make_network(&p);
	run_plane(&p);
	sent = count_messages(&p.out.links, RTM_NEWNEIGH);
	CHECK(sent > 0);
	data_plane_repeat(&p.d, NETLINK_LINKS);
	run_plane(&p);
	CHECK_INT(count_messages(&p.out.links, RTM_NEWNEIGH), sent);
	run_plane(&p);
	CHECK_INT(p.out.links.len, 0);
	close_plane(&p);
}

TEST(a_silent_node_gets_no_connections_while_another_one_answers)
{
	/* Made of 192.0.2.2, the address of N2. */
	static const char silent[] = { 0x02, 0x5b, (char)192, 0, 2, 2 };
	const struct probe_peer *peers;
	struct plane p;
	uint32_t count;

	open_plane(&p);
	make_network(&p);
	run_plane(&p);
	CHECK_INT(data_plane_peers(&p.d, &peers, &count), 1);
	CHECK_INT(count, 1);
	CHECK_INT(peers[0].link, 5);
	CHECK(memcmp(peers[0].mac, silent, sizeof(silent)) == 0);
	CHECK_INT(data_plane_peers(&p.d, &peers, &count), 0);
	data_plane_ports(&p.d, SLICE(PORT_80 "}\n"), 1);
	run_plane(&p);
	data_plane_silent(&p.d, (struct slice){ silent, sizeof(silent) });
	run_plane(&p);
	/* The virtual IP keeps one of two tasks. The port had its only task there: lb serves it. */
	CHECK_INT(count_messages(&p.out.rules, NFT_ELEMENT), 2);
	data_plane_silent(&p.d, SLICE(""));
	run_plane(&p);
	CHECK_INT(count_messages(&p.out.rules, NFT_ELEMENT), 5);
	close_plane(&p);
}

/* The engine removes a bridge with its last container, while the network lives on elsewhere. */
TEST(probes_leave_a_bridge_that_is_lost)
{
	static const char other[] = "{\"id\":\"S\",\"nodes\":[{\"id\":\"N2\",\"address\":"
		"\"192.0.2.2\"}],\"networks\":[{\"id\":\"NET2\",\"name\":\"b\",\"subnet\":"
		"\"10.0.1.0/24\",\"gateway\":\"10.0.1.1\",\"services\":[{\"name\":\"b\",\"tasks\":"
		"[{\"id\":\"T3\",\"address\":\"10.0.1.9\",\"node\":0}]}]}]}";
	enum { BRIDGE_GONE, DEVICE_GONE, DEVICE_OFF_BRIDGE, WAYS };
	const struct probe_peer *peers;
	struct plane p;
	uint32_t count;

	for (int way = 0; way < WAYS; way++) {
		open_plane(&p);
		make_network(&p);
		take_records(&p, map_text, other);
		tell_link(&p, 7, "sb-NET2", 0, 0);
		tell_link(&p, 8, "sv-NET2", 7, 0);
		run_plane(&p);
		CHECK_INT(data_plane_peers(&p.d, &peers, &count), 1);
		CHECK_INT(peers[0].link, 5);
		if (way == BRIDGE_GONE)
			tell_link(&p, 5, "sb-NET1", 0, 1);
		else
			tell_link(&p, 6, "sv-NET1", 0, way == DEVICE_GONE);
		run_plane(&p);
		CHECK_INT(data_plane_peers(&p.d, &peers, &count), 1);
		CHECK_INT(count, 1);
		CHECK_INT(peers[0].link, 7);
		close_plane(&p);
	}
}

TEST(connections_to_a_silent_or_ended_task_are_found)
{
	static const char silent[] = { 0x02, 0x5b, (char)192, 0, 2, 2 };
	const uint32_t address = 0x0a000104;	/* T2, on N2 */
	struct plane p;

	open_plane(&p);
	make_network(&p);
	run_plane(&p);
	data_plane_silent(&p.d, (struct slice){ silent, sizeof(silent) });
	run_plane(&p);
	CHECK_INT(p.out.ended.len, 0);
	CHECK_INT(p.out.silent.len, sizeof(address));
	CHECK(memcmp(p.out.silent.data, &address, sizeof(address)) == 0);
	run_plane(&p);
	CHECK_INT(p.out.silent.len, 0);
	data_plane_leave(&p.d);
	run_plane(&p);
	CHECK_INT(p.out.ended.len, 2 * sizeof(address));
	close_plane(&p);
}

#define SERVICE(id, tasks) \
	"{\"id\":\"" id "\",\"nodes\":[{\"id\":\"N1\",\"address\":\"192.0.2.1\"}," \
	"{\"id\":\"N2\",\"address\":\"192.0.2.2\"}],\"networks\":[{\"id\":\"NET1\"," \
	"\"name\":\"shop\",\"subnet\":\"10.0.1.0/24\",\"gateway\":\"10.0.1.1\"," \
	"\"services\":[{\"name\":\"" id "\",\"tasks\":[" tasks "]}]}]}"
#define TASK(address, node) "{\"id\":\"T\",\"address\":\"" address "\",\"node\":" node "}"

static void take_record(struct plane *p, const char *text)
{
	data_plane_record(&p->d, slice_of(text));
	run_plane(p);
}

TEST(only_a_changed_record_changes_the_kernel)
{
	struct plane p;

	open_plane(&p);
	make_network(&p);
	run_plane(&p);
	buf_reset(&p.d.news);
	take_record(&p, SERVICE("a", TASK("10.0.1.8", "1")));
	/* The neighbour, and the way to it. */
	CHECK_INT(count_messages(&p.out.links, RTM_NEWNEIGH), 2);
	CHECK_INT(count_messages(&p.out.links, RTM_DELNEIGH), 0);
	CHECK_STR(buf_str(&p.d.news), SERVICE("a", TASK("10.0.1.8", "1")) "\n");
	buf_reset(&p.d.news);
	take_record(&p, SERVICE("a", TASK("10.0.1.8", "1")));
	CHECK_INT(p.out.links.len + p.out.rules.len + p.d.news.len, 0);
	take_record(&p, "{\"id\":\"a\"}");
	CHECK_INT(count_messages(&p.out.links, RTM_DELNEIGH), 2);
	CHECK_INT(p.out.ended.len, sizeof(uint32_t));
	take_record(&p, "{\"id\":\"a\"}");
	CHECK_INT(p.out.links.len, 0);
	close_plane(&p);
}

/* The flags are NETMAP_SINGLE or none. */
#define WITH_VIP(flags, node) \
	"{\"id\":\"a\",\"nodes\":[{\"id\":\"N1\",\"address\":\"192.0.2.1\"}," \
	"{\"id\":\"N2\",\"address\":\"192.0.2.2\"}],\"networks\":[{\"id\":\"NET1\"," \
	"\"name\":\"shop\",\"subnet\":\"10.0.1.0/24\",\"gateway\":\"10.0.1.1\"," \
	"\"services\":[{\"name\":\"a\",\"vip\":\"10.0.1.7\",\"tasks\":[{\"id\":\"T\"," \
	"\"address\":\"10.0.1.8\",\"dns\":" flags ",\"node\":" node "}]}]}]}"

TEST(only_the_node_of_a_single_task_translates_its_source)
{
	static const char setting[] = "single-10.0.1.8 0";
	struct plane p;

	open_plane(&p);
	make_network(&p);
	take_record(&p, WITH_VIP("32", "1"));
	CHECK(!wanted_has(&p.d.rules, setting));
	take_record(&p, WITH_VIP("32", "0"));
	CHECK(wanted_has(&p.d.rules, setting));
	take_record(&p, WITH_VIP("0", "0"));
	CHECK(!wanted_has(&p.d.rules, setting));
	close_plane(&p);
}

TEST(flows_from_a_virtual_ip_end_with_their_task_also_after_a_scaling)
{
	const uint32_t ended[] = { 0x0a000108, 0x0a000107 };
	struct plane p;

	open_plane(&p);
	make_network(&p);
	take_record(&p, WITH_VIP("32", "1"));
	take_record(&p, WITH_VIP("0", "1"));
	CHECK_INT(p.out.ended.len, 0);
	take_record(&p, "{\"id\":\"a\"}");
	CHECK_INT(p.out.ended.len, sizeof(ended));
	CHECK(memcmp(p.out.ended.data, ended, sizeof(ended)) == 0);
	close_plane(&p);
}

/* Otherwise the new task would be unreachable, depending on the services' ids. */
TEST(an_address_may_move_from_one_service_to_another)
{
	struct plane p;
	size_t settings;

	for (int i = 0; i < 2; i++) {
		open_plane(&p);
		make_network(&p);
		take_record(&p, SERVICE("m", TASK("10.0.1.8", "1")));
		settings = p.d.entries.settings.count;
		data_plane_record(&p.d, SLICE("{\"id\":\"m\"}"));
		take_record(&p, i ? SERVICE("z", TASK("10.0.1.8", "1")) :
			    SERVICE("a", TASK("10.0.1.8", "1")));
		CHECK_INT(count_messages(&p.out.links, RTM_DELNEIGH),
			  count_messages(&p.out.links, RTM_NEWNEIGH));
		CHECK_INT(p.d.entries.settings.count, settings);
		/* The record that was processed first may not remove it later. */
		take_record(&p, SERVICE("m", TASK("10.0.1.9", "1")));
		CHECK_INT(count_messages(&p.out.links, RTM_DELNEIGH), 0);
		close_plane(&p);
	}
}

TEST(records_that_a_complete_netmap_lacks_are_removed)
{
	struct plane p;

	open_plane(&p);
	take_records(&p, map_text, SERVICE("a", TASK("10.0.1.8", "1")));
	CHECK_INT(p.d.records.count, 2);
	buf_reset(&p.d.news);
	take_records(&p, map_text, NULL);
	CHECK_STR(buf_str(&p.d.news), "{\"id\":\"a\"}\n");
	run_plane(&p);
	CHECK_INT(p.d.records.count, 1);
	CHECK_INT(p.d.bytes, sizeof(map_text));
	close_plane(&p);
}

/* ---- encrypted networks ---- */

static const char encrypted_text[] =
	"{\"id\":\"S\",\"nodes\":[{\"id\":\"N2\",\"address\":\"192.0.2.2\"}],\"networks\":[{"
	"\"id\":\"NET1\",\"name\":\"shop\",\"subnet\":\"10.0.1.0/24\",\"encrypted\":true,"
	"\"services\":[{\"name\":\"web\",\"tasks\":[{\"id\":\"T2\",\"address\":\"10.0.1.4\","
	"\"node\":0}]}]}]}";

/* Returns 1 if a message contains the address of the node in the tunnel. */
static int names_tunnel(const struct buf *messages, const char *node_id)
{
	uint32_t address = htobe32(netmap_tunnel_address(node_id));

	return memmem(messages->data, messages->len, &address, sizeof(address)) != NULL;
}

/* Until its rules protect the network, the kernel would accept packets from anyone. */
TEST(an_encrypted_network_is_connected_when_its_guard_exists)
{
	struct plane p;

	open_plane(&p);
	CHECK(!data_plane_needs_tunnel(&p.d));
	take_records(&p, "{\"node\":\"N1\",\"nodes\":[{\"id\":\"N1\",\"address\":\"192.0.2.1\"},"
		     "{\"id\":\"N2\",\"address\":\"192.0.2.2\"}]}", encrypted_text);
	CHECK(data_plane_needs_tunnel(&p.d));
	tell_link(&p, 5, "sb-NET1", 0, 0);
	run_plane(&p);
	CHECK_INT(p.out.links.len, 0);
	data_plane_guarded(&p.d, 1);
	run_plane(&p);
	CHECK_INT(count_messages(&p.out.links, RTM_NEWLINK), 1);
	CHECK(names_tunnel(&p.out.links, "N1"));
	data_plane_leave(&p.d);
	CHECK(!data_plane_needs_tunnel(&p.d));
	close_plane(&p);
}

/* The kernel's news of a route have the form of the request. */
static void tell_route(struct plane *p, struct fib_route route, uint16_t type)
{
	struct buf news;

	buf_init(&news, 256);
	fib_restore(&news, &route);
	memcpy(news.data + offsetof(struct nlmsghdr, nlmsg_type), &type, sizeof(type));
	data_plane_links(&p->d, buf_slice(&news));
	buf_done(&news);
}

TEST(a_network_that_hides_a_route_of_the_host_is_a_problem)
{
	const struct fib_route office = { 0x0a000000, 16, 0, 2 };
	struct problems problems = { 0 };
	struct plane p;
	struct arena a;

	arena_init(&a);
	open_plane(&p);
	make_network(&p);
	tell_link(&p, 2, "eth0", 0, 0);
	tell_route(&p, (struct fib_route){ 0x0a000100, 24, 0, 5 }, RTM_NEWROUTE);
	run_plane(&p);
	CHECK_INT(data_plane_routes(&p.d, &a, &problems).count, 0);
	tell_route(&p, office, RTM_NEWROUTE);
	CHECK_STR(data_plane_routes(&p.d, &a, &problems).items[0], "10.0.0.0/16");
	CHECK_STR(problems_find(&problems, PROBLEM_SUBNET, "NET1")->detail, "10.0.0.0/16");
	tell_route(&p, office, RTM_DELROUTE);
	CHECK_INT(data_plane_routes(&p.d, &a, &problems).count + problems.items.count, 0);
	problems_done(&problems);
	close_plane(&p);
	arena_done(&a);
}

/* A node with these addresses, and a network with the prefix of the host's eth0. */
#define IN_HOSTS_PREFIX(addresses) \
	"{\"node\":\"N1\",\"nodes\":[{\"id\":\"N1\"," addresses "}],\"networks\":[{\"id\":" \
	"\"NET1\",\"name\":\"shop\",\"subnet\":\"10.0.1.0/24\",\"gateway\":\"10.0.1.1\"," \
	"\"ipv6\":\"2001:db8::/64\",\"services\":[]}]}"

static void tell_address(struct plane *p, int index, const char *text)
{
	struct ip address;
	struct buf news;

	CHECK_INT(ip_parse(slice_of(text), &address), 0);
	buf_init(&news, 256);
	fib_restore_address(&news, index, address, 64);
	data_plane_links(&p->d, buf_slice(&news));
	buf_done(&news);
}

TEST(a_network_in_the_hosts_ipv6_prefix_is_named_or_refused)
{
	struct problems problems = { 0 };
	struct plane p;
	struct arena a;

	arena_init(&a);
	open_plane(&p);
	take_records(&p, IN_HOSTS_PREFIX("\"address\":\"192.0.2.1\""), NULL);
	tell_link(&p, 2, "eth0", 0, 0);
	tell_link(&p, 5, "sb-NET1", 0, 0);
	tell_link(&p, 6, "sv-NET1", 5, 0);
	tell_address(&p, 5, "2001:db8::a00:101");
	run_plane(&p);
	(void)data_plane_routes(&p.d, &a, &problems);
	CHECK_INT(problems.items.count, 0);
	tell_address(&p, 2, "2001:db8::7");
	CHECK(p.d.routes_due);
	(void)data_plane_routes(&p.d, &a, &problems);
	CHECK_STR(problems_find(&problems, PROBLEM_SUBNET, "NET1")->detail, "2001:db8::7/64");
	CHECK(!data_plane_conflict(&p.d, SLICE("2001:db8::/64")));
	take_records(&p, IN_HOSTS_PREFIX("\"address\":\"192.0.2.1\",\"ipv6\":\"2001:db8::7\""),
		     NULL);
	CHECK_STR(data_plane_conflict(&p.d, SLICE("2001:db8::/64")), "eth0");
	CHECK(!data_plane_conflict(&p.d, SLICE("2001:db8:0:0:1::/80")));
	problems_done(&problems);
	close_plane(&p);
	arena_done(&a);
}

/* Smaller devices would drop the containers' full packets without a word. */
TEST(a_device_has_the_mtu_of_the_engines_network)
{
	struct netlink_message m;
	struct slice rest;
	struct plane p;
	uint32_t mtu = 0;
	struct link link;

	open_plane(&p);
	data_plane_note_mtu(&p.d, "NET1", 1470);
	make_network(&p);
	for (rest = buf_slice(&p.out.links); netlink_next(&rest, &m);) {
		if (link_parse(&m, &link) == 0 && link.vxlan_id)
			mtu = link.mtu;
	}
	CHECK_INT(mtu, 1470);
	close_plane(&p);
}

TEST(our_devices_are_no_interfaces_of_the_node)
{
	struct plane p;
	struct arena a;

	arena_init(&a);
	open_plane(&p);
	make_network(&p);
	tell_link(&p, 2, "eth0", 0, 0);
	tell_link(&p, 7, "s6-NET1", 5, 0);
	CHECK_INT(data_plane_interfaces(&p.d, &a).count, 1);
	close_plane(&p);
	arena_done(&a);
}

TEST(a_bridges_removed_route_is_restored)
{
	struct plane p;

	open_plane(&p);
	make_network(&p);
	run_plane(&p);
	tell_route(&p, (struct fib_route){ 0x0a000100, 24, 0, 5 }, RTM_DELROUTE);
	run_plane(&p);
	CHECK_INT(count_messages(&p.out.links, RTM_NEWROUTE), 1);
	close_plane(&p);
}

TEST(a_device_whose_removal_was_not_reported_is_created_again)
{
	struct nlmsghdr whole = { sizeof(whole), NETLINK_WHOLE_LIST, RTM_NEWLINK, 0, 0 };
	struct plane p;

	open_plane(&p);
	make_network(&p);
	run_plane(&p);
	data_plane_links(&p.d, (struct slice){ (const char *)&whole, sizeof(whole) });
	tell_link(&p, 7, "sb-NET1", 0, 0);
	run_plane(&p);
	CHECK(memmem(p.out.links.data, p.out.links.len, "sv-NET1", 7));
	close_plane(&p);
}
