/* Fixed addresses, direct networks and local networks in the API, and what the engine is asked. */
#include <string.h>
#include "api_fake.h"
#include "applets/worker/bridges/bridges.h"
#include "applets/lib/engine/bridge.h"
#include "applets/lib/model/interface.h"
#include "quotes.h"
#include "unit.h"

static struct api_fake fake;

static const char *with_quotes(const char *text)
{
	char *copy = arena_str(&fake.arena, slice_of(text));

	for (char *c = strchr(copy, '\''); c; c = strchr(c, '\''))
		*c = '"';
	return copy;
}

static int post_json(const char *path, const char *body)
{
	return api_fake_call(&fake, "POST", path, with_quotes(body));
}

static void begin_with_networks(void)
{
	struct cluster *cluster;

	api_fake_init(&fake);
	cluster = (struct cluster *)(uintptr_t)state_cluster(&fake.state);
	cluster->level = LEVEL_OWN;
	CHECK_INT(post_json("/networks/create",
			    "{'Name':'back','Driver':'overlay','IPAM':{'Config':[{'Subnet':"
			    "'10.9.0.0/24','AuxiliaryAddresses':{'a':'10.9.0.99'}}]}}"),
		  201);
	CHECK_INT(post_json("/networks/create",
			    "{'Name':'lan','Driver':'ipvlan','Scope':'swarm','Options':{'parent':"
			    "'eth0.7','ipvlan_mode':'l2'},'IPAM':{'Config':[{'Subnet':"
			    "'192.168.7.0/24'}]}}"),
		  201);
	CHECK(strstr(fake.body, "\"Warning\":\"\""));
}

static const char *spec_with_option(const char *name, const char *network, const char *options,
				    const char *mode)
{
	return arena_printf(
		&fake.arena,
		"{'Name':'%s','Mode':{%s},'TaskTemplate':{'ContainerSpec':{'Image':'i'},"
		"'Networks':[{'Target':'%s','DriverOpts':{%s}}]}}",
		name, mode, network, options);
}

static const struct service *stored_service(const char *name)
{
	return state_find_name(&fake.state, OBJECT_SERVICE, name);
}

TEST(an_address_that_no_task_could_get_is_refused)
{
	static const char *const cases[][4] = {
		{ "back", "'swarmbox.ip':'10.9.0'", "", "is not an IPv4 address" },
		{ "back", "'swarmbox.ip':'10.8.0.5'", "", "not in the subnet" },
		{ "back", "'swarmbox.ip':'10.9.0.255'", "", "not in the subnet" },
		{ "back", "'swarmbox.ip':'10.9.0.1'", "", "already in use" },
		{ "back", "'swarmbox.ip':'10.9.0.99'", "", "already in use" },
		{ "back", "'swarmbox.ip':'10.9.0.2'", "", "usual already has this address" },
		{ "back", "'swarmbox.ip':'10.9.0.7'", "", "fixed already has this address" },
		{ "back", "'swarmbox.mac-address':'02:00:00:00:00:0A'", "", "fixed already has" },
		{ "back", "'swarmbox.mac-address':'03:00:00:00:00:01'", "",
		  "MAC address, such as" },
		{ "back", "'swarmbox.mac-address':'02:42:0a:09:00:05'", "",
		  "belongs to a node or" },
		{ "lan", "'swarmbox.mac-address':'02:00:00:00:00:01'", "", "with ipvlan" },
		{ "back", "'swarmbox.link-local-ip':'fe80::1,10.0.0.1'", "", "169.254.0.0/16" },
		{ "back", "'swarmbox.gw-priority':'high'", "", "a whole number" },
		{ "back", "'swarmbox.ip':'10.9.0.8'", "'Replicated':{'Replicas':2}",
		  "only one task" },
		{ "lan", "'swarmbox.ip6':'fd00::8'", "'Global':{}", "only one task" },
		{ "back", "'swarmbox.ip':'10.9.0.8'", "'ReplicatedJob':{'MaxConcurrent':2}",
		  "only one task" },
	};

	begin_with_networks();
	CHECK_INT(post_json("/services/create", spec_with_option("usual", "back", "", "")), 201);
	CHECK_INT(post_json("/services/create",
			    spec_with_option("fixed", "back",
					     "'swarmbox.ip':'10.9.0.7','swarmbox.mac-address':"
					     "'02:00:00:00:00:0a'",
					     "")),
		  201);
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		CHECK_INT(post_json("/services/create",
				    spec_with_option("x", cases[i][0], cases[i][1], cases[i][2])),
			  400);
		CHECK_STR(strstr(fake.body, cases[i][3]) ? cases[i][3] : fake.body, cases[i][3]);
	}
	api_fake_done(&fake);
}

TEST(a_virtual_ip_yields_to_a_fixed_address_of_the_same_deploy)
{
	begin_with_networks();
	CHECK_INT(post_json("/swarm/batch",
			    arena_printf(&fake.arena,
					 "{'Requests':[{'Method':'POST','Path':'/services/create',"
					 "'Body':%s},{'Method':'POST','Path':'/services/create',"
					 "'Body':%s}]}",
					 spec_with_option("usual", "back", "", ""),
					 spec_with_option("fixed", "back",
							  "'swarmbox.ip':'10.9.0.2'", ""))),
		  200);
	CHECK_STR(
		LIST_AT(&stored_service("usual")->endpoint.virtual_ips, struct virtual_ip, 0)->addr,
		"10.9.0.3/24");
	CHECK_INT(stored_service("fixed")->endpoint.virtual_ips.count, 0);
	CHECK_INT(post_json("/services/create", spec_with_option("later", "back", "", "")), 201);
	CHECK_STR(
		LIST_AT(&stored_service("later")->endpoint.virtual_ips, struct virtual_ip, 0)->addr,
		"10.9.0.4/24");
	api_fake_done(&fake);
}

TEST(a_direct_network_needs_a_parent)
{
	api_fake_init(&fake);
	CHECK_INT(post_json("/networks/create", "{'Name':'a','Driver':'macvlan','Scope':'swarm'}"),
		  501);
	CHECK(strstr(fake.body, "needs the option parent"));
	CHECK_INT(post_json("/networks/create", "{'Name':'a','Driver':'macvlan','Scope':'swarm',"
						"'Options':{'parent':'eth0'}}"),
		  201);
	api_fake_done(&fake);
}

TEST(a_direct_network_has_only_modes_that_the_engines_know)
{
	static const struct {
		const char *driver, *key, *value;
		int status;
	} cases[] = {
		{ "macvlan", "macvlan_mode", "bridge", 201 },
		{ "macvlan", "macvlan_mode", "passthru", 201 },
		{ "macvlan", "macvlan_mode", "", 201 },
		{ "macvlan", "macvlan_mode", "brigde", 400 },
		{ "macvlan", "macvlan_mode", "bridge, private", 400 },
		{ "macvlan", "ipvlan_mode", "other", 201 },
		{ "ipvlan", "ipvlan_mode", "l3s", 201 },
		{ "ipvlan", "ipvlan_mode", "L3", 400 },
		{ "ipvlan", "ipvlan_mode", "l", 400 },
		{ "ipvlan", "ipvlan_flag", "vepa", 201 },
		{ "ipvlan", "ipvlan_flag", "passthru", 400 },
	};

	begin_with_networks();
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		const char *body = arena_printf(
			&fake.arena,
			"{'Name':'n%zu','Driver':'%s','Scope':'swarm','Options':{'parent':'eth0',"
			"'%s':'%s'},'IPAM':{'Config':[{'Subnet':'10.20.%zu.0/24'}]}}",
			i, cases[i].driver, cases[i].key, cases[i].value, i);

		CHECK_INT(post_json("/networks/create", body), cases[i].status);
		CHECK(cases[i].status == 201 || strstr(fake.body, cases[i].key));
	}
	api_fake_done(&fake);
}

/* As under Docker, an empty mode and the other driver's mode mean the default. */
TEST(podman_gets_only_the_mode_of_the_networks_driver)
{
	static const struct {
		const char *driver, *ipvlan_mode, *macvlan_mode, *sent;
	} cases[] = {
		{ "ipvlan", "l3", "vepa", "'options':{'mode':'l3'}" },
		{ "macvlan", "l3", "vepa", "'options':{'mode':'vepa'}" },
		{ "ipvlan", "", "vepa", "'options':{}" },
		{ "macvlan", "l3", "", "'options':{}" },
	};
	struct arena a;

	arena_init(&a);
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct label options[] = { { "ipvlan_mode", cases[i].ipvlan_mode },
					   { "macvlan_mode", cases[i].macvlan_mode },
					   { "parent", "eth0" } };
		struct network n = { .meta.id = "n1", .spec.name = "lan" };

		n.spec.driver = cases[i].driver;
		n.spec.options = (struct labels){ options, 3 };
		CHECK(strstr(arena_str(&a, bridge_create_request(&a, &n, "x", "n", 1450, 5).body),
			     quotes(&a, cases[i].sent)));
	}
	arena_done(&a);
}

TEST(a_node_has_a_vlan_if_it_has_its_trunk)
{
	const struct network *lan;

	begin_with_networks();
	lan = state_find_name(&fake.state, OBJECT_NETWORK, "lan");
	CHECK(interface_has_parent(
		&(struct node_description){ .interfaces = { (const char *[]){ "eth0" }, 1 } },
		&lan->spec));
	CHECK(!interface_has_parent(
		&(struct node_description){ .interfaces = { (const char *[]){ "eth0.70" }, 1 } },
		&lan->spec));
	api_fake_done(&fake);
}

TEST(a_trunk_gives_only_vlans_from_1_to_4094)
{
	static const char *const parents[] = { "eth0.1", "eth0.4094", "eth0.4095", "eth0.0",
					       "eth0.",	 "eth0.x",    "eth0.1.2" };
	const struct node_description node = { .interfaces = { (const char *[]){ "eth0" }, 1 } };

	for (size_t i = 0; i < sizeof(parents) / sizeof(parents[0]); i++) {
		struct label parent = { "parent", parents[i] };
		const struct network_spec lan = { .options = { &parent, 1 } };

		CHECK_INT(interface_has_parent(&node, &lan), i < 2);
	}
}

static bool has_parent(const char *engine, const char *present, const char *parent)
{
	const struct node_description node = { .engine.engine_version = engine,
					       .interfaces = { &present, 1 } };
	struct label option = { "parent", parent };

	return interface_has_parent(&node, &(struct network_spec){ .options = { &option, 1 } });
}

TEST(only_docker_creates_a_vlan_and_only_with_a_name_that_fits)
{
	CHECK(has_parent("26.1.5", "enp0s31f6abc", "enp0s31f6abc.10"));
	CHECK(!has_parent("26.1.5", "enp0s31f6abc", "enp0s31f6abc.100"));
	CHECK(!has_parent("5.4.2", "eth0", "eth0.10"));
	CHECK(has_parent("5.4.2", "eth0.10", "eth0.10"));
}

/* The lab's kernel may lack ipvlan, so this checks the requests against the Engine API. */
TEST(the_engine_gets_ipvlan_with_its_options_and_no_mac_address)
{
	static struct worker_engine engine;
	struct bridges bridges = { .engine = &engine };
	struct network_attachment n = { .addresses = { (const char *[]){ "192.168.7.9/24" }, 1 },
					.aliases = { (const char *[]){ "web" }, 1 } };
	struct task_bridge bridge = { .spec = NULL };
	const char *body;

	begin_with_networks();
	bridge.spec = state_find_name(&fake.state, OBJECT_NETWORK, "lan");
	body = arena_str(&fake.arena,
			 bridge_create_request(&fake.arena, bridge.spec, "lan", "n", 1450, 0).body);
	CHECK(strstr(body, with_quotes("'Driver':'ipvlan'")));
	CHECK(strstr(body, with_quotes("'Options':{'ipvlan_mode':'l2','parent':'eth0.7'}")));
	body = arena_str(&fake.arena,
			 bridge_create_request(&fake.arena, bridge.spec, "lan", "n", 1450, 5).body);
	CHECK(strstr(body, with_quotes("'network_interface':'eth0.7','options':{'mode':'l2'}")));

	n.network = (struct attached_network){ bridge.spec->meta.id, { .name = "lan" } };
	map_init(&bridges.all);
	map_set(&bridges.all, slice_of(n.network.id), &bridge);
	host_networks_describe(&bridges, &n);
	map_done(&bridges.all);
	body = arena_str(&fake.arena, container_connect_request(&fake.arena, "c", &n).body);
	CHECK_STR(body, with_quotes("{'Container':'c','EndpointConfig':{'IPAMConfig':{"
				    "'IPv4Address':'192.168.7.9'},'Aliases':['web']}}"));
	api_fake_done(&fake);
}

TEST(the_engine_gets_the_options_of_an_interface_as_its_fields)
{
	struct label options[] = {
		{ INTERFACE_NAME_OPTION, "lan0" }, { GW_PRIORITY_OPTION, "-5" },
		{ IP6_OPTION, "fd00::9" },	   { LINK_LOCAL_OPTION, "169.254.1.1,fe80::1" },
		{ LOCAL_OPTION, "true" },
	};
	const struct network_attachment n = { .network.spec.name = "own",
					      .driver_opts = { options, 5 },
					      .is_outside = 1 };
	const char *body;

	api_fake_init(&fake);
	body = arena_str(&fake.arena, container_connect_request(&fake.arena, "c", &n).body);
	CHECK_STR(body, with_quotes("{'Container':'c','EndpointConfig':{'IPAMConfig':{"
				    "'IPv6Address':'fd00::9','LinkLocalIPs':['169.254.1.1',"
				    "'fe80::1']},'GwPriority':-5,'DriverOpts':{"
				    "'" INTERFACE_NAME_OPTION "':'lan0'}}}"));
	api_fake_done(&fake);
}

static void put_fixed_task(const char *id, int second, const char *desired)
{
	const struct network *back = state_find_name(&fake.state, OBJECT_NETWORK, "back");
	const struct network *lan = state_find_name(&fake.state, OBJECT_NETWORK, "lan");

	api_fake_put(
		&fake, OBJECT_TASK,
		with_quotes(arena_printf(
			&fake.arena,
			"{'ID':'%s','CreatedAt':'2026-01-01T00:00:0%dZ','ServiceID':'%s',"
			"'NodeID':'node1','Slot':1,'DesiredState':'%s','Status':{'State':"
			"'running'},'Spec':{'Networks':[{'Target':'%s','DriverOpts':{"
			"'swarmbox.mac-address':'02:00:00:00:00:0a'}}]},'NetworksAttachments':["
			"{'Network':{'ID':'%s'},'Addresses':['10.9.0.7/24']},"
			"{'Network':{'ID':'%s'},'Addresses':['192.168.7.9/24']}]}",
			id, second, stored_service("fixed")->meta.id, desired, back->meta.id,
			back->meta.id, lan->meta.id)));
}

/* Nodes would send a lost task's packets to its old node, and treat the LAN as an overlay. */
TEST(the_netmap_has_a_fixed_address_once_and_no_direct_network)
{
	struct netmap_feed feed;
	const char *text;

	begin_with_networks();
	CHECK_INT(post_json("/services/create", spec_with_option("fixed", "back", "", "")), 201);
	put_fixed_task("lost", 1, "shutdown");
	put_fixed_task("heir", 2, "running");
	netmap_init(&feed);
	netmap_run(&feed, &fake.state);
	text = netmap_text(map_get(&feed.records, slice_of(stored_service("fixed")->meta.id)),
			   "node1", &fake.arena);
	CHECK(strstr(text, "heir") && strstr(text, "10.9.0.7") && strstr(text, "\"mac\""));
	CHECK(!strstr(text, "lost"));
	CHECK(!strstr(text, "192.168.7."));
	netmap_done(&feed);
	api_fake_done(&fake);
}
