/* The netmap's file, and IPv4 addresses. */
#include <string.h>
#include "base/mem.h"
#include "applets/lib/net/netmap.h"
#include "unit.h"
#include "unit_text.h"

#define COUNT(list) (sizeof(list) / sizeof((list)[0]))

static const char golden[] =
	"{\"ports\":[{\"protocol\":\"tcp\",\"published\":4000,\"service\":\"s_web\",\"backends\":["
	"{\"task\":\"ID1\",\"address\":\"10.0.1.3\",\"port\":80},"
	"{\"task\":\"ID2\",\"address\":\"255.255.255.255\",\"port\":65535}]},"
	"{\"protocol\":\"tcp\",\"published\":4001,\"service\":\"idle\",\"backends\":[]},"
	"{\"protocol\":\"udp\",\"published\":53,\"service\":\"dns\",\"backends\":[]}]}";

TEST(netmap_golden)
{
	struct netmap_backend backends[] = {
		{ .task = "ID1", .address = 0x0a000103, .port = 80 },
		{ .task = "ID2", .address = 0xffffffff, .port = 65535 },
	};
	struct netmap_port ports[] = {
		{ NETMAP_TCP, 4000, "s_web", backends, 2, IP_ANY_V6, 0, IP_EITHER },
		{ NETMAP_TCP, 4001, "idle", NULL, 0, IP_ANY_V6, 0, IP_EITHER },
		{ NETMAP_UDP, 53, "dns", NULL, 0, IP_ANY_V6, 0, IP_EITHER },
	};
	struct netmap map = { .ports = ports, .port_count = 3 };
	struct buf out;

	buf_init(&out, 4096);
	netmap_build(&map, &out);
	CHECK_STR(buf_str(&out), golden);
	buf_reset(&out);
	netmap_build(&(struct netmap){ 0 }, &out);
	CHECK_STR(buf_str(&out), "{}");
	buf_done(&out);
}

TEST(netmap_read_and_written_again)
{
	struct netmap map;
	struct arena a;
	struct buf out;

	arena_init(&a);
	buf_init(&out, 4096);
	CHECK_INT(netmap_parse(&a, unit_guard_text(golden), &map, NULL), 0);
	CHECK_INT(map.port_count, 3);
	CHECK_INT(map.ports[0].published, 4000);
	CHECK_INT(map.ports[0].backend_count, 2);
	CHECK_STR(map.ports[0].backends[1].task, "ID2");
	CHECK_INT(map.ports[0].backends[0].address, 0x0a000103);
	CHECK_INT(map.ports[2].protocol, NETMAP_UDP);
	netmap_build(&map, &out);
	CHECK_STR(buf_str(&out), golden);
	/* A file cut short is no netmap. */
	for (size_t n = 0; n + 1 < sizeof(golden); n++) {
		struct slice part = { unit_guard(golden, n), n };

		CHECK_INT(netmap_parse(&a, part, &map, NULL), ERR_INVALID);
	}
	CHECK_INT(map.port_count, 3);
	buf_done(&out);
	arena_done(&a);
}

static const char of_nodes[] =
	"{\"nodes\":[{\"id\":\"N1\",\"address\":\"192.0.2.1\"},{\"id\":\"N2\"}],"
	"\"ports\":[{\"protocol\":\"tcp\",\"published\":4000,\"service\":\"s\",\"backends\":["
	"{\"task\":\"a\",\"address\":\"10.0.1.3\",\"port\":80,\"node\":0},"
	"{\"task\":\"b\",\"address\":\"10.0.1.4\",\"port\":80,\"node\":1,\"closed\":true}]}]}";

TEST(a_netmap_for_one_of_its_nodes)
{
	struct netmap map;
	struct arena a;
	struct buf out;

	arena_init(&a);
	buf_init(&out, 4096);
	CHECK_INT(netmap_parse(&a, unit_guard_text(of_nodes), &map, NULL), 0);
	CHECK(!map.node);
	CHECK_INT(map.nodes[0].address, 0xc0000201);
	CHECK_INT(map.nodes[1].address, 0);
	CHECK(map.ports[0].backends[0].node == &map.nodes[0]);
	CHECK(!map.ports[0].backends[0].closed);
	CHECK(map.ports[0].backends[1].closed);
	netmap_build(&map, &out);
	CHECK_STR(buf_str(&out), of_nodes);
	buf_reset(&out);
	netmap_for_node(slice_of(of_nodes), "N2", &out);
	CHECK_INT(netmap_parse(&a, buf_slice(&out), &map, NULL), 0);
	CHECK_STR(map.node, "N2");
	buf_reset(&out);
	netmap_build(&map, &out);
	CHECK(slice_has_prefix(buf_slice(&out), "{\"node\":\"N2\",\"nodes\":[{"));
	buf_done(&out);
	arena_done(&a);
}

static const char of_networks[] =
	"{\"id\":\"S1\",\"nodes\":[{\"id\":\"N1\"},{\"id\":\"N2\",\"key\":\"a2V5\"}],"
	"\"networks\":["
	"{\"id\":\"NET1\",\"name\":\"shop\",\"subnet\":\"10.0.1.0/24\",\"internal\":true,"
	"\"ipv6\":\"fd00:1::/64\",\"gateway\":\"10.0.1.1\","
	"\"services\":[{\"name\":\"s_web\",\"aliases\":[\"web\",\"www\"],\"vip\":\"10.0.1.2\","
	"\"ports\":[{\"name\":\"http\",\"protocol\":\"tcp\",\"port\":80},"
	"{\"protocol\":\"udp\",\"port\":443}],"
	"\"tasks\":[{\"id\":\"T1\",\"address\":\"10.0.1.3\",\"node\":0,\"names\":[\"s_web.1.T1\"]},"
	"{\"id\":\"T2\",\"address\":\"10.0.1.4\",\"node\":1,\"closed\":true}]},"
	"{\"name\":\"idle\"}]},"
	"{\"id\":\"NET2\",\"name\":\"empty\",\"subnet\":\"10.0.2.0/32\",\"ingress\":true,"
	"\"encrypted\":true}]}";

TEST(a_netmap_with_networks)
{
	static const char *const aliases[] = { "web", "www" };
	static const char *const names[] = { "s_web.1.T1" };
	struct netmap_node nodes[] = { { .id = "N1" }, { .id = "N2", .key = "a2V5" } };
	struct netmap_service_port ports[] = {
		{ "http", NETMAP_TCP, 80 }, { NULL, NETMAP_UDP, 443 },
	};
	struct netmap_task tasks[] = {
		{ "T1", 0x0a000103, &nodes[0], 0, 0, 0, (const char **)names, 1, NULL, NULL, 0 },
		{ "T2", 0x0a000104, &nodes[1], 1, 0, 0, NULL, 0, NULL, NULL, 0 },
	};
	struct netmap_service services[] = {
		{ "s_web", (const char **)aliases, 2, 0x0a000102, ports, 2, tasks, 2 },
		{ .name = "idle" },
	};
	struct netmap_network networks[] = {
		{ .id = "NET1", .name = "shop", .subnet = 0x0a000100, .subnet_bits = 24,
		  .ipv6 = { { { 0xfd, 0, 0, 1 } }, 64 }, .internal = 1, .gateway = 0x0a000101,
		  .services = services, .service_count = 2 },
		{ .id = "NET2", .name = "empty", .subnet = 0x0a000200, .subnet_bits = 32,
		  .ingress = 1, .encrypted = 1, .is_made_for_tunnel = 1 },
	};
	struct netmap map = { .id = "S1", .nodes = nodes, .node_count = 2,
			      .networks = networks, .network_count = 2 };
	struct arena a;
	struct buf out;

	arena_init(&a);
	buf_init(&out, 4096);
	netmap_build(&map, &out);
	CHECK_STR(buf_str(&out), of_networks);
	CHECK_INT(netmap_parse(&a, unit_guard_text(of_networks), &map, NULL), 0);
	CHECK_INT(map.network_count, 2);
	CHECK_INT(map.networks[0].gateway, 0x0a000101);
	CHECK(map.networks[0].services[0].tasks[1].closed);
	CHECK(!map.networks[1].internal);
	CHECK(map.networks[1].ingress && !map.networks[0].ingress);
	CHECK(map.networks[1].encrypted && !map.networks[0].encrypted);
	CHECK_STR(map.nodes[1].key, "a2V5");
	buf_reset(&out);
	netmap_build(&map, &out);
	CHECK_STR(buf_str(&out), of_networks);
	buf_done(&out);
	arena_done(&a);
}

#define PORT(protocol, published, backends)                                                \
	"{\"protocol\":\"" protocol "\",\"published\":" published ",\"service\":\"s\","         \
	"\"backends\":" backends "}"
#define BACKEND(task, address, port)                                                       \
	"[{\"task\":" task ",\"address\":" address ",\"port\":" port "}]"

#define NETWORK(subnet, service)                                                           \
	"{\"id\":\"n\",\"name\":\"n\",\"subnet\":\"" subnet "\",\"services\":[" service "]}"
#define TASK(members) "{\"name\":\"s\",\"tasks\":[{" members "}]}"

static const struct {
	const char *text, *wanted;
} refused[] = {
	{ "[]", "netmap: not a JSON object" },
	{ "{\"ports\":{}}", "netmap: ports: no list" },
	{ "{\"ports\":[1]}", "netmap: ports[0]: the protocol is neither tcp nor udp" },
	{ "{\"ports\":[" PORT("sctp", "1", "[]") "]}",
	  "netmap: ports[0]: the protocol is neither tcp nor udp" },
	{ "{\"ports\":[" PORT("tcp", "0", "[]") "]}",
	  "netmap: ports[0]: the published port is not in 1-65535" },
	{ "{\"ports\":[" PORT("tcp", "65536", "[]") "]}",
	  "netmap: ports[0]: the published port is not in 1-65535" },
	{ "{\"ports\":[{\"protocol\":\"tcp\",\"published\":1,\"service\":\"\",\"backends\":[]}]}",
	  "netmap: ports[0]: no service" },
	{ "{\"ports\":[" PORT("tcp", "1", "null") "]}", "netmap: ports[0]: no list of backends" },
	{ "{\"ports\":[" PORT("tcp", "1", BACKEND("7", "\"1.2.3.4\"", "80")) "]}",
	  "netmap: ports[0]: a backend without task" },
	{ "{\"ports\":[" PORT("tcp", "1", BACKEND("\"t\"", "\"1.2.3\"", "80")) "]}",
	  "netmap: ports[0]: a backend's address is not an IPv4 address" },
	{ "{\"ports\":[" PORT("tcp", "1", BACKEND("\"t\"", "\"1.2.3.4\"", "\"80\"")) "]}",
	  "netmap: ports[0]: a backend's port is not in 1-65535" },
	{ "{\"ports\":[" PORT("tcp", "2", "[]") "," PORT("tcp", "2", "[]") "]}",
	  "netmap: ports[1]: not sorted by protocol and port, or duplicate" },
	{ "{\"ports\":[" PORT("udp", "1", "[]") "," PORT("tcp", "2", "[]") "]}",
	  "netmap: ports[1]: not sorted by protocol and port, or duplicate" },
	{ "{\"ports\":[" PORT("tcp", "3", "[]") "," PORT("tcp", "2", "[]") "]}",
	  "netmap: ports[1]: not sorted by protocol and port, or duplicate" },
	{ "{\"ports\":[" PORT("tcp", "1", BACKEND("\"t\"", "\"1.2.3.4\"", "80,\"node\":0")) "]}",
	  "netmap: ports[0]: a backend's node is not in the list of nodes" },
	{ "{\"nodes\":7,\"ports\":[]}", "netmap: nodes: no list" },
	{ "{\"nodes\":[{}],\"ports\":[]}", "netmap: nodes: a node without id" },
	{ "{\"nodes\":[{\"id\":\"n\",\"address\":\"h\"}],\"ports\":[]}",
	  "netmap: nodes: an address is not an IPv4 address" },
	{ "{\"ports\":[],\"networks\":[1]}",
	  "netmap: networks[0]: a network needs an id and a name" },
	{ "{\"ports\":[],\"networks\":[" NETWORK("10.0.1.1/24", "{}") "]}",
	  "netmap: networks[0]: the subnet is not an IPv4 subnet such as 10.0.1.0/24" },
	{ "{\"ports\":[],\"networks\":[" NETWORK("10.0.1.0/24", "{}") "]}",
	  "netmap: networks[0]: a service without name" },
	{ "{\"ports\":[],\"networks\":[" NETWORK("10.0.1.0/24", TASK("\"id\":7")) "]}",
	  "netmap: networks[0]: a task without id" },
	{ "{\"ports\":[],\"networks\":[" NETWORK("10.0.1.0/24", TASK("\"id\":\"t\"")) "]}",
	  "netmap: networks[0]: a task's address is not an IPv4 address" },
	{ "{\"ports\":[],\"networks\":[" NETWORK("10.0.1.0/24",
		TASK("\"id\":\"t\",\"address\":\"10.0.1.3\",\"node\":0")) "]}",
	  "netmap: networks[0]: a task's node is not in the list of nodes" },
	{ "{", "netmap: invalid JSON at byte 1: a string is missing" },
};

TEST(invalid_netmaps)
{
	struct netmap map;
	struct arena a;

	arena_init(&a);
	for (size_t i = 0; i < COUNT(refused); i++) {
		struct errmsg msg = { { 0 } };

		CHECK_INT(netmap_parse(&a, unit_guard_text(refused[i].text), &map, &msg),
			  ERR_INVALID);
		CHECK_STR(msg.text, refused[i].wanted);
	}
	arena_done(&a);
}

static void check_netmap_counts(uint32_t port_count, uint32_t backend_count, int wanted)
{
	struct netmap_backend *backends = mem_new(backend_count * sizeof(*backends));
	struct netmap_port *ports = mem_new(port_count * sizeof(*ports));
	struct netmap map = { .ports = ports, .port_count = port_count }, again;
	struct errmsg msg = { { 0 } };
	struct arena a;
	struct buf out;

	for (uint32_t i = 0; i < backend_count; i++)
		backends[i] = (struct netmap_backend){ .task = "t", .address = i, .port = 80 };
	for (uint32_t i = 0; i < port_count; i++)
		ports[i] = (struct netmap_port){ NETMAP_TCP, (uint16_t)(i + 1), "s", NULL, 0,
						 IP_ANY_V6, 0, IP_EITHER };
	ports[0].backends = backends;
	ports[0].backend_count = backend_count;
	arena_init(&a);
	buf_init(&out, 4 << 20);
	netmap_build(&map, &out);
	unit_check_int(netmap_parse(&a, buf_slice(&out), &again, &msg), wanted, msg.text, __FILE__,
		       __LINE__);
	buf_done(&out);
	arena_done(&a);
	mem_free(ports);
	mem_free(backends);
}

TEST(netmap_counts_are_bounded)
{
	check_netmap_counts(NETMAP_PORTS_MAX, NETMAP_BACKENDS_MAX, 0);
	check_netmap_counts(NETMAP_PORTS_MAX + 1, 1, ERR_LIMIT);
	check_netmap_counts(1, NETMAP_BACKENDS_MAX + 1, ERR_LIMIT);
}

TEST(ipv4_subnets)
{
	static const char *const bad[] = {
		"", "10.0.0.0", "10.0.0.0/", "10.0.0.0/0", "10.0.0.0/33", "10.0.1.1/24", "/8",
		"0.0.0.0/0", "10.0.0.0/7/", "128.0.0.1/1",
	};
	uint32_t address;
	uint8_t bits;

	for (size_t i = 0; i < COUNT(bad); i++)
		CHECK_INT(ipv4_parse_subnet(unit_guard_text(bad[i]), &address, &bits), ERR_INVALID);
	CHECK_INT(ipv4_parse_subnet(unit_guard_text("10.0.1.128/25"), &address, &bits), 0);
	CHECK_INT(address, 0x0a000180);
	CHECK_INT(bits, 25);
}

TEST(ipv4_both_ways)
{
	static const char *const bad[] = {
		"", ".", "1", "1.2.3", "1.2.3.", ".1.2.3", "1.2.3.4.", "1.2.3.4.5", "256.1.1.1",
		"1.2.3.256", "1..2.3", "01.2.3.4", "1.2.3.00", "1.2.3.4 ", " 1.2.3.4", "1.2.3.-4",
		"1.2.3.x", "...", "1.2.3.0004", "99999999999999999999.1.1.1",
	};
	static const struct {
		const char *text;
		uint32_t value;
	} good[] = {
		{ "0.0.0.0", 0 }, { "10.0.1.3", 0x0a000103 }, { "255.255.255.255", 0xffffffff },
		{ "127.0.0.1", 0x7f000001 }, { "1.20.100.0", 0x01146400 },
	};
	uint32_t value;

	for (size_t i = 0; i < COUNT(bad); i++)
		CHECK_INT(ipv4_parse(unit_guard_text(bad[i]), &value), ERR_INVALID);
	CHECK_INT(ipv4_parse((struct slice){ NULL, 0 }, &value), ERR_INVALID);
	for (size_t i = 0; i < COUNT(good); i++) {
		char text[16];

		CHECK_INT(ipv4_parse(unit_guard_text(good[i].text), &value), 0);
		CHECK_INT(value, good[i].value);
		ipv4_format(value, text);
		CHECK_STR(text, good[i].text);
	}
}

/* A node of level 1 reads only "ports", and would open such a port at all addresses. */
TEST(a_port_with_an_address_is_not_among_the_others)
{
	static const char text[] = "{\"bound_ports\":[{\"protocol\":\"tcp\",\"published\":80,"
		"\"address\":\"127.0.0.1\",\"service\":\"a\",\"backends\":[]}]}";
	struct netmap map;
	struct arena a;
	struct buf out;

	arena_init(&a);
	buf_init(&out, 4096);
	CHECK_INT(netmap_parse(&a, unit_guard_text(text), &map, NULL), 0);
	CHECK_INT(ip_v4(map.ports[0].address), 0x7f000001);
	netmap_build(&map, &out);
	CHECK_STR(buf_str(&out), text);
	buf_done(&out);
	arena_done(&a);
}

#define FAMILY_PORT(family) "{\"protocol\":\"tcp\",\"published\":80,\"family\":" family \
	",\"service\":\"a\",\"backends\":[]}"

TEST(a_port_of_one_family_is_not_among_the_others)
{
	static const char text[] = "{\"family_ports\":[" FAMILY_PORT("4") "," FAMILY_PORT("6") "]}";
	struct netmap map;
	struct arena a;
	struct buf out;

	arena_init(&a);
	buf_init(&out, 4096);
	CHECK_INT(netmap_parse(&a, unit_guard_text(text), &map, NULL), 0);
	CHECK_INT(map.ports[1].only, IP_ONLY_V6);
	netmap_build(&map, &out);
	CHECK_STR(buf_str(&out), text);
	CHECK_INT(netmap_parse(&a, SLICE("{\"family_ports\":[" FAMILY_PORT("5") "]}"), &map, NULL),
		  ERR_INVALID);
	buf_done(&out);
	arena_done(&a);
}

static const char *path_between(const struct netmap *map, int from, int to)
{
	static char text[IP_TEXT_MAX];

	return ip_format(netmap_path(&map->nodes[from], &map->nodes[to]), text);
}

TEST(two_nodes_use_the_same_family_in_both_directions)
{
	enum { ONLY_4, BOTH_4, ONLY_6, BOTH_6 };
	static const char text[] = "{\"nodes\":[{\"id\":\"a\",\"address\":\"192.0.2.1\"},"
		"{\"id\":\"b\",\"address\":\"192.0.2.2\",\"ipv6\":\"fd00::2\"},"
		"{\"id\":\"c\",\"address\":\"244.0.0.3\",\"ipv6\":\"fd00::3\"},"
		"{\"id\":\"d\",\"address\":\"247.0.0.4\",\"ipv6\":\"fd00::4\","
		"\"ipv4\":\"192.0.2.4\"}]}";
	static const char *const paths[4][4] = {
		[ONLY_4] = { "192.0.2.1", "192.0.2.2", "0.0.0.0", "192.0.2.4" },
		[BOTH_4] = { "192.0.2.1", "192.0.2.2", "fd00::3", "fd00::4" },
		[ONLY_6] = { "0.0.0.0", "fd00::2", "fd00::3", "fd00::4" },
		[BOTH_6] = { "192.0.2.1", "fd00::2", "fd00::3", "fd00::4" },
	};
	struct netmap map;
	struct arena a;
	struct buf out;

	arena_init(&a);
	buf_init(&out, 4096);
	CHECK_INT(netmap_parse(&a, SLICE(text), &map, NULL), 0);
	for (int from = 0; from < 4; from++)
		for (int to = 0; to < 4; to++)
			CHECK_STR(path_between(&map, from, to), paths[from][to]);
	netmap_build(&map, &out);
	CHECK_STR(buf_str(&out), text);
	buf_done(&out);
	arena_done(&a);
}
