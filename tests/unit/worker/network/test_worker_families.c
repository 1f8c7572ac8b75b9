/* What a node's data plane does about IPv6: its tables, and the firewall's ports. */
#include <linux/rtnetlink.h>
#include <sys/socket.h>
#include "applets/worker/network/private.h"
#include "unit.h"

#define ONLY_IPV4 "{\"id\":\"A\",\"address\":\"192.0.2.1\"}"
#define ONLY_IPV6(id, n) \
	"{\"id\":\"" id "\",\"address\":\"244.0.0." n "\",\"ipv6\":\"fd00::" n "\"}"
#define BOTH_FAMILIES \
	"{\"id\":\"D\",\"address\":\"244.0.0.4\",\"ipv6\":\"fd00::4\",\"ipv4\":\"192.0.2.4\"}"
#define SERVICE_IN(network) \
	"{\"id\":\"S\",\"ports\":[{\"protocol\":\"udp\",\"published\":53,\"service\":\"dns\"," \
	"\"backends\":[]}],\"networks\":[{\"id\":\"N\",\"name\":\"n\"," network \
	"\"subnet\":\"10.0.1.0/24\",\"gateway\":\"10.0.1.1\"}]}"
#define UFW_WITH(ipv4, ipv6) "-N ufw-user-input\n" ipv4 "-P INPUT DROP\n-N ufw6-user-input\n" ipv6
#define OPENS(chain, port)   "-A " chain "-user-input -p udp -m udp --dport " port " -j ACCEPT\n"

static struct data_plane family_plane;
static struct problems family_problems;

static void end_family_test(void)
{
	data_plane_done(&family_plane);
	problems_done(&family_problems);
}

static void list_family_nodes(const char *own, const char *nodes, const char *more)
{
	char text[512];

	(void)snprintf(text, sizeof(text), "{\"node\":\"%s\",%s\"nodes\":[%s]}", own, more, nodes);
	data_plane_record(&family_plane, slice_of(text));
}

static void begin_family_test(const char *own, const char *nodes)
{
	data_plane_init(&family_plane);
	family_problems = (struct problems){ .changes = 0 };
	unit_after_test(end_family_test);
	list_family_nodes(own, nodes, "\"open_ipv6\":true,");
}

/* Reports a link. The kernel lists the interface's settings for `family`. */
static void report_family_link(int index, const char *name, unsigned family)
{
	const struct ifinfomsg info = { .ifi_index = index };
	size_t begin, families, settings;
	struct buf news;

	buf_init(&news, 256);
	begin = netlink_begin(&news, RTM_NEWLINK, 0, &info, sizeof(info));
	netlink_put_str(&news, IFLA_IFNAME, name);
	families = netlink_open(&news, IFLA_AF_SPEC);
	settings = netlink_open(&news, family);
	netlink_put_u32(&news, IFLA_INET6_FLAGS, 0);
	netlink_close(&news, settings);
	netlink_close(&news, families);
	netlink_end(&news, begin);
	data_plane_links(&family_plane, buf_slice(&news));
	buf_done(&news);
}

TEST(a_host_without_any_ipv6_address_isolates_its_containers_in_that_family)
{
	begin_family_test("A", ONLY_IPV4);
	report_family_link(1, "lo", AF_INET);
	CHECK_INT(tables_wanted(&family_plane), 1);
	report_family_link(1, "lo", AF_INET6);
	CHECK_INT(tables_wanted(&family_plane), IP_FAMILIES);
}

static bool is_named_closed(enum problem_kind kind, const char *rules)
{
	data_plane_closed_ports(&family_plane, slice_of(rules), &family_problems);
	return problems_find(&family_problems, kind, NULL) != NULL;
}

TEST(the_port_between_nodes_must_be_open_in_each_family_that_they_use)
{
	begin_family_test("B", ONLY_IPV6("B", "2") "," ONLY_IPV6("C", "3"));
	data_plane_record(&family_plane, SLICE(SERVICE_IN("")));
	((struct plane_network *)map_get(&family_plane.networks, SLICE("N")))->bridge = 5;
	CHECK(!is_named_closed(PROBLEM_CLOSED_VXLAN, UFW_WITH("", OPENS("ufw6", "4789"))));
	CHECK(is_named_closed(PROBLEM_CLOSED_VXLAN, UFW_WITH(OPENS("ufw", "4789"), "")));
	list_family_nodes("D", ONLY_IPV4 "," ONLY_IPV6("B", "2") "," BOTH_FAMILIES, "");
	CHECK(is_named_closed(PROBLEM_CLOSED_VXLAN, UFW_WITH("", OPENS("ufw6", "4789"))));
	CHECK(!is_named_closed(PROBLEM_CLOSED_VXLAN,
			       UFW_WITH(OPENS("ufw", "4789"), OPENS("ufw6", "4789"))));
}

TEST(a_closed_published_port_is_named_where_lb_relays_the_clients)
{
	begin_family_test("B", ONLY_IPV6("B", "2"));
	data_plane_record(&family_plane, SLICE(SERVICE_IN("")));
	CHECK(is_named_closed(PROBLEM_CLOSED_PORT, UFW_WITH("", "")));
	CHECK(!is_named_closed(PROBLEM_CLOSED_PORT, UFW_WITH("", OPENS("ufw6", "53"))));
	data_plane_record(&family_plane, SLICE(SERVICE_IN("\"ipv6\":\"fd01::/64\",")));
	CHECK(!is_named_closed(PROBLEM_CLOSED_PORT, UFW_WITH("", "")));
	data_plane_record(&family_plane, SLICE(SERVICE_IN("")));
	list_family_nodes("B", ONLY_IPV6("B", "2"), "");
	CHECK(!is_named_closed(PROBLEM_CLOSED_PORT, UFW_WITH("", "")));
	list_family_nodes("A", ONLY_IPV4, "\"open_ipv6\":true,");
	CHECK(!is_named_closed(PROBLEM_CLOSED_PORT, UFW_WITH("", "")));
}

static void give_host_address(int index, const char *text, int is_lasting)
{
	struct link_address a = { .index = index, .bits = 64, .is_lasting = is_lasting };

	CHECK_INT(ip_parse(slice_of(text), &a.address), 0);
	paths_note_address(&family_plane, &a);
}

TEST(a_host_with_a_public_ipv6_address_has_clients_in_both_families)
{
	begin_family_test("A", ONLY_IPV4);
	data_plane_record(&family_plane, SLICE(SERVICE_IN("")));
	report_family_link(2, "eth0", AF_INET6);
	report_family_link(3, "docker0", AF_INET6);
	report_family_link(4, "br-0123456789ab", AF_INET6);
	give_host_address(3, "2001:db8:3::1", 1);
	give_host_address(4, "2001:db8:4::1", 1);
	give_host_address(2, "fd00::1", 1);
	give_host_address(2, "2001:db8::7", 0);
	give_host_address(2, "32.0.0.1", 1);
	CHECK(!is_named_closed(PROBLEM_CLOSED_PORT, UFW_WITH("", "")));
	give_host_address(2, "2001:db8::1", 1);
	CHECK(is_named_closed(PROBLEM_CLOSED_PORT, UFW_WITH(OPENS("ufw", "53"), "")));
	CHECK(problems_find(&family_problems, PROBLEM_CLOSED_PORT,
			    "ufw closes port 53/udp, which lb serves to IPv6 clients"));
	CHECK(!is_named_closed(PROBLEM_CLOSED_PORT, UFW_WITH("", OPENS("ufw6", "53"))));
	list_family_nodes("A", ONLY_IPV4, "");
	CHECK(!is_named_closed(PROBLEM_CLOSED_PORT, UFW_WITH("", "")));
}

/* Adds and removes the service S. Returns how often that made a new check of the firewall's ports
 * due. */
static int count_port_reviews(const char *record)
{
	const char *records[] = { record, "{\"id\":\"S\"}" };
	int count = 0;

	for (int i = 0; i < 2; i++) {
		data_plane_closed_ports(&family_plane, SLICE(""), &family_problems);
		data_plane_record(&family_plane, slice_of(records[i]));
		count += family_plane.ports_due;
	}
	return count;
}

TEST(only_a_port_that_can_be_a_problem_causes_a_review)
{
	const char *bound = "{\"id\":\"S\",\"bound_ports\":[{\"protocol\":\"udp\",\"published\":53,"
			    "\"address\":\"192.0.2.9\",\"service\":\"dns\",\"backends\":[]}]}";

	begin_family_test("A", ONLY_IPV4);
	CHECK_INT(count_port_reviews(SERVICE_IN("")), 0);
	CHECK_INT(count_port_reviews(bound), 2);
	CHECK_INT(count_port_reviews("{\"id\":\"S\",\"routes\":[\"name=r\\nport=80\\n\"]}"), 2);
	report_family_link(2, "eth0", AF_INET6);
	give_host_address(2, "2001:db8::1", 1);
	CHECK_INT(count_port_reviews(SERVICE_IN("")), 2);
}

static int is_reviewed_after_link(int index, const char *name)
{
	data_plane_closed_ports(&family_plane, SLICE(""), &family_problems);
	report_family_link(index, name, AF_INET6);
	return family_plane.ports_due;
}

TEST(ports_are_reviewed_when_an_interface_is_renamed)
{
	begin_family_test("A", ONLY_IPV4);
	report_family_link(2, "eth1", AF_INET6);
	CHECK(!is_reviewed_after_link(2, "eth1"));
	CHECK(!is_reviewed_after_link(3, "veth3"));
	CHECK(is_reviewed_after_link(2, "veth2"));
}

TEST(ports_are_reviewed_when_a_bridge_goes_down)
{
	struct plane_network *network;

	begin_family_test("A", ONLY_IPV4);
	data_plane_record(&family_plane, SLICE(SERVICE_IN("")));
	network = map_get(&family_plane.networks, SLICE("N"));
	network->bridge = 5;
	CHECK(!is_reviewed_after_link(5, network->bridge_name));
	((struct link *)map_get(&family_plane.links, SLICE("00000005")))->is_up = 1;
	CHECK(is_reviewed_after_link(5, network->bridge_name));
}

TEST(a_route_that_is_open_only_to_an_ipv4_network_is_no_problem)
{
	begin_family_test("A", ONLY_IPV4);
	report_family_link(2, "eth0", AF_INET6);
	give_host_address(2, "2001:db8::1", 1);
	data_plane_record(&family_plane,
			  SLICE("{\"id\":\"R\",\"routes\":[\"name=r\\nport=80\\n\"]}"));
	CHECK(is_named_closed(PROBLEM_CLOSED_PORT, UFW_WITH("", "")));
	CHECK(!is_named_closed(PROBLEM_CLOSED_PORT,
			       UFW_WITH("-A ufw-user-input -s 198.51.100.0/24 -p tcp -m tcp "
					"--dport 80 -j ACCEPT\n",
					"")));
}
