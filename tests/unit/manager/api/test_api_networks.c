/* /networks, and containers outside services. */
#include <string.h>
#include "applets/manager/router/router.h"
#include "api_fake.h"
#include "docker/docker.h"
#include "docker/docker.h"
#include "unit.h"

#define FAILED "rpc error: code = FailedPrecondition desc = "

static struct api_fake fake;

#define OVERLAY(name) "{\"Name\":\"" name "\",\"Driver\":\"overlay\"}"

static const struct network *network_of_name(const char *name)
{
	return state_find_name(&fake.state, OBJECT_NETWORK, name);
}

TEST(network_create)
{
	const struct network *n;

	api_fake_init(&fake);
	CHECK_INT(api_fake_call(&fake, "POST", "/networks/create",
				"{\"Name\":\"back\",\"Driver\":\"overlay\",\"Attachable\":true,"
				"\"CheckDuplicate\":true,\"Labels\":{\"a\":\"b\"},\"IPAM\":{"
				"\"Driver\":\"default\"},\"ConfigFrom\":{\"Network\":\"\"}}"), 201);
	n = network_of_name("back");
	CHECK_STR(fake.body, arena_printf(&fake.arena, "{\"Id\":\"%s\",\"Warning\":\"\"}\n",
					  n->meta.id));
	CHECK_INT(n->spec.ipam.config.count, 1);
	CHECK_STR(LIST_AT(&n->spec.ipam.config, struct ipam_config, 0)->subnet, "10.0.1.0/24");
	CHECK_INT(n->spec.extra.len, 0);
	CHECK_INT(api_fake_call(&fake, "GET", "/v1.41/networks/back", NULL), 200);
	CHECK(strstr(fake.body, "\"Scope\":\"swarm\",\"Driver\":\"overlay\""));
	CHECK(strstr(fake.body, "\"Attachable\":true,\"Ingress\":false"));
	CHECK(strstr(fake.body, "\"Containers\":{},\"Options\":{},\"Labels\":{\"a\":\"b\"}}"));
	CHECK(strstr(fake.body, "\"Config\":[{\"Subnet\":\"10.0.1.0/24\",\"Gateway\":"
		"\"10.0.1.1\"}]"));
	CHECK(json_type(api_fake_json(&fake)) == JSON_OBJECT);
	api_fake_done(&fake);
}

/* A task on this node, whose container c1 is in the network back. */
static void put_attached(const char *id, const char *node, const char *state, const char *runtime)
{
	api_fake_put(&fake, OBJECT_TASK, arena_printf(&fake.arena,
		"{\"ID\":\"%s\",\"ServiceID\":\"s1\",\"ServiceName\":\"db\",\"Slot\":1,"
		"\"NodeID\":\"%s\",\"Spec\":{\"Runtime\":\"%s\"},\"Status\":{\"State\":\"%s\","
		"\"ContainerStatus\":{\"ContainerID\":\"c%s\"}},\"NetworksAttachments\":[{"
		"\"Network\":{\"ID\":\"%s\"},\"Addresses\":[\"10.0.1.3/24\",\"fd00::3/64\"]}]}",
		id, node, runtime, state, id, network_of_name("back")->meta.id));
}

TEST(a_network_without_a_name_is_refused_whatever_its_driver)
{
	api_fake_init(&fake);
	CHECK_INT(api_fake_call(&fake, "POST", "/networks/create", "{}"), 400);
	CHECK_INT(api_fake_call(&fake, "POST", "/networks/create", "{\"Name\":\"\"}"), 400);
	CHECK_INT(api_fake_call(&fake, "POST", "/networks/create", OVERLAY("")), 400);
	api_fake_done(&fake);
}

TEST(a_network_names_its_containers_on_this_node)
{
	api_fake_init(&fake);
	api_fake_call(&fake, "POST", "/networks/create", OVERLAY("back"));
	put_attached("t1", "node1", "running", "container");
	put_attached("t2", "node1", "running", "attachment");
	put_attached("t3", "node1", "complete", "container");
	put_attached("t4", "other", "running", "container");
	CHECK_INT(api_fake_call(&fake, "GET", "/networks/back", NULL), 200);
	CHECK(strstr(fake.body, "\"Containers\":{\"ct1\":{\"Name\":\"db.1.t1\",\"EndpointID\":\"\","
		"\"MacAddress\":\"\",\"IPv4Address\":\"10.0.1.3/24\",\"IPv6Address\":"
		"\"fd00::3/64\"},\"ct2\":{\"Name\":\"db\","));
	CHECK(!strstr(fake.body, "ct3") && !strstr(fake.body, "ct4"));
	api_fake_done(&fake);
}

TEST(network_refused)
{
	static const struct {
		const char *body;
		int status;
		const char *message;
	} cases[] = {
		{ "{\"Name\":\"a b\"}", 400, "rpc error: code = InvalidArgument desc = name "
		  "must be "
		  "valid as a DNS name component" },
		{ "{}", 400, "rpc error: code = InvalidArgument desc = meta: name must be "
		  "provided" },
		{ "{\"Name\":\"Ingress\"}", 409, "network with name Ingress already exists" },
		{ "{\"Name\":\"host\"}", 409, "network with name host already exists" },
		{ "{\"Name\":\"a\",\"Ingress\":true}", 409, "rpc error: code = AlreadyExists "
		  "desc = "
		  "ingress network (ingress1) is already present" },
		{ "{\"Name\":\"a\",\"Scope\":\"local\"}", 501, "rpc error: code = Unimplemented "
		  "desc = only networks of scope swarm can be created here" },
		{ "{\"Name\":\"a\",\"ConfigOnly\":true}", 501, "rpc error: code = Unimplemented "
		  "desc = configuration-only networks are not supported" },
		{ "{\"Name\":\"a\",\"ConfigFrom\":{\"Network\":\"c\"}}", 501, "rpc error: code = "
		  "Unimplemented desc = configuration-only networks are not supported" },
		{ "{\"Name\":\"a\",\"IPAM\":{\"Config\":[{\"Subnet\":\"fd00:1::/64\"}]}}", 400,
		  "rpc error: code = InvalidArgument desc = subnet fd00:1::/64: the network needs "
		  "the option --ipv6" },
		{ "{\"Name\":\"a\",\"EnableIPv6\":true,\"IPAM\":{\"Config\":[{\"Subnet\":"
		  "\"fd00:1::1/64\"}]}}", 400, "rpc error: code = InvalidArgument desc = invalid "
		  "subnet fd00:1::1/64: an IPv6 prefix such as fd00:1::/64 is expected, of length "
		  "96 at most" },
		{ "{\"Name\":\"a\",\"IPAM\":{\"Driver\":\"x\"}}", 501, "rpc error: code = "
		  "Unimplemented desc = IPAM drivers other than default are not supported" },
	};

	api_fake_init(&fake);
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		const char *members = cases[i].body + 1;
		const char *body = arena_printf(&fake.arena, "{\"Driver\":\"overlay\"%s%s",
						*members == '}' ? "" : ",", members);

		CHECK_STR(api_fake_error(&fake, "POST", "/networks/create", body),
			  cases[i].message);
		CHECK_INT(fake.status, cases[i].status);
	}
	CHECK_STR(api_fake_error(&fake, "POST", "/networks/create",
				 "{\"Name\":\"a\",\"Scope\":\"swarm\",\"Driver\":\"bridge\"}"),
		  "rpc error: code = Unimplemented desc = network driver \"bridge\" is not "
		  "supported for networks of the swarm: use overlay, macvlan or ipvlan");
	CHECK_INT(fake.status, 501);
	CHECK_INT(api_fake_call(&fake, "POST", "/networks/create",
				"{\"Name\":\"a\",\"Driver\":\"overlay\",\"IPAM\":{"
				"\"Config\":[{\"Subnet\":"
				"\"10.0.0.0/24\"}]}}"),
		  400);
	api_fake_done(&fake);
}

TEST(network_list)
{
	static const struct {
		const char *filter;
		int ingress, back;
	} cases[] = {
		{ "{}", 1, 1 }, { "{%22name%22:[%22ack%22]}", 0, 1 },
		{ "{%22driver%22:[%22bridge%22]}", 0, 0 }, { "{%22scope%22:[%22swarm%22]}", 1, 1 },
		{ "{%22type%22:[%22builtin%22]}", 0, 0 }, { "{%22label%22:[%22a=b%22]}", 0, 1 },
		{ "{%22dangling%22:[%22true%22]}", 1, 1 },
	};

	api_fake_init(&fake);
	api_fake_call(&fake, "POST", "/networks/create",
		      "{\"Name\":\"back\",\"Driver\":\"overlay\",\"Labels\":{\"a\":\"b\"}}");
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		CHECK_INT(api_fake_call(&fake, "GET", arena_printf(&fake.arena,
			  "/networks?filters=%s", cases[i].filter), NULL), 200);
		CHECK_INT(strstr(fake.body, "\"Name\":\"ingress\"") != NULL, cases[i].ingress);
		CHECK_INT(strstr(fake.body, "\"Name\":\"back\"") != NULL, cases[i].back);
	}
	CHECK_STR(api_fake_error(&fake, "GET", "/networks/nope?scope=swarm", NULL),
		  "network nope not found");
	CHECK_INT(fake.status, 404);
	CHECK_INT(api_fake_call(&fake, "GET", "/networks/back?scope=swarm", NULL), 200);
	api_fake_done(&fake);
}

#define IPV6(name, config) "{\"Name\":\"" name "\",\"Driver\":\"overlay\"," \
	"\"EnableIPv6\":true,\"IPAM\":{\"Config\":[" config "]}}"

TEST(a_network_with_ipv6)
{
	api_fake_init(&fake);
	CHECK_INT(api_fake_call(&fake, "POST", "/networks/create",
				IPV6("a", "{\"Subnet\":\"fd00:1::/64\"}")), 201);
	CHECK_INT(api_fake_call(&fake, "GET", "/networks/a", NULL), 200);
	CHECK(strstr(fake.body, "\"EnableIPv6\":true"));
	CHECK(strstr(fake.body, "{\"Subnet\":\"fd00:1::/64\",\"Gateway\":\"fd00:1::a00:101\"}"));
	CHECK_STR(api_fake_error(&fake, "POST", "/networks/create",
				 IPV6("b", "{\"Subnet\":\"fd00::/16\"}")),
		  "rpc error: code = InvalidArgument desc = subnet fd00::/16 overlaps with the one "
		  "of network a");
	CHECK_INT(api_fake_call(&fake, "POST", "/networks/create", IPV6("c", "")), 201);
	CHECK_INT(api_fake_call(&fake, "GET", "/networks/c", NULL), 200);
	CHECK(strstr(fake.body, "\"Subnet\":\"fd5b:a00:200::/64\""));
	api_fake_done(&fake);
}

/* The engine's own networks, for docker run and docker compose on the client's host. */
TEST(networks_of_the_engine_are_left_to_it)
{
	static const char *const created[] = {
		"{\"Name\":\"own\"}", "{\"Name\":\"own\",\"Driver\":\"bridge\"}",
		"{\"Name\":\"own\",\"Driver\":\"macvlan\",\"Scope\":\"local\"}",
	};
	static const char engines[] = "[{\"Name\":\"own\",\"Id\":\"e1\",\"Labels\":{}},"
		"{\"Name\":\"shadow\",\"Id\":\"e2\",\"Labels\":{\"" LABEL_NETWORK_ID "\":\"n\"}}]";
	struct slice path;

	api_fake_init(&fake);
	for (size_t i = 0; i < sizeof(created) / sizeof(created[0]); i++)
		CHECK_INT(api_fake_call(&fake, "POST", "/networks/create", created[i]),
			  REPLY_BY_ENGINE);
	CHECK_INT(api_fake_call(&fake, "GET", "/networks/own", NULL), REPLY_BY_ENGINE);
	CHECK_INT(api_fake_call(&fake, "GET", "/networks/ingress?scope=local", NULL),
		  REPLY_BY_ENGINE);
	CHECK_INT(api_fake_call(&fake, "DELETE", "/networks/own", NULL), REPLY_BY_ENGINE);

	CHECK(api_adds_engine(&fake.arena, SLICE("GET"), SLICE("/v1.41/networks?filters={}"),
			      &path));
	CHECK(slice_is(path, "/networks?filters={}"));
	CHECK(!api_adds_engine(&fake.arena, SLICE("DELETE"), SLICE("/networks/own"), &path));
	CHECK_INT(api_fake_call(&fake, "GET", "/networks", engines), 200);
	CHECK(strstr(fake.body, "\"Name\":\"own\"") != NULL);
	CHECK(strstr(fake.body, "\"Name\":\"ingress\"") != NULL);
	CHECK(strstr(fake.body, "shadow") == NULL);
	api_fake_done(&fake);
}

TEST(containers_are_listed_by_whether_they_are_tasks)
{
	static const char list[] = "[{\"Id\":\"a\",\"Labels\":{\"com.docker.swarm.task.id\":"
		"\"t\"}},{\"Id\":\"b\",\"Labels\":{}},{\"Id\":\"c\"}]";
	static const char all[] = "/v1.41/containers/json?all=1&filters=%7B%22is-task%22%3A%7B%22"
		"true%22%3Atrue%7D%2C%22name%22%3A%5B%22a%22%5D%7D";
#define BY_TASK "/containers/json?filters={\"is-task\":"
	struct slice path;

	api_fake_init(&fake);
	CHECK_INT(api_serves(SLICE("GET"), SLICE("/v1.41/containers/json?all=1")), 0);
	CHECK_INT(api_serves(SLICE("GET"), SLICE(all)), 1);
	CHECK(api_adds_engine(&fake.arena, SLICE("GET"), SLICE(all), &path));
	CHECK(slice_is(path, "/containers/json?filters=%7B%22name%22%3A%5B%22a%22%5D%7D&all=1"));
	CHECK_INT(api_fake_call(&fake, "GET", BY_TASK "{\"true\":true}}", list), 200);
	CHECK_STR(fake.body, "[{\"Id\":\"a\",\"Labels\":{\"com.docker.swarm.task.id\":\"t\"}}]\n");
	CHECK_INT(api_fake_call(&fake, "GET", BY_TASK "{\"false\":true}}", list), 200);
	CHECK_STR(fake.body, "[{\"Id\":\"b\",\"Labels\":{}},{\"Id\":\"c\"}]\n");
	/* An empty list would make clean-up scripts believe that there is nothing. */
	CHECK_INT(api_fake_call(&fake, "GET", BY_TASK "{\"true\":true}}", NULL), 503);
	api_fake_done(&fake);
}

TEST(a_network_is_inspected_by_the_engines_id_and_keeps_off_a_local_name)
{
	api_fake_init(&fake);
	CHECK_INT(api_fake_call(&fake, "GET", "/v1.52/networks/e1",
				"{\"Labels\":{\"" LABEL_NETWORK_ID "\":\"ingress1\"}}"), 200);
	CHECK(strstr(fake.body, "\"Id\":\"ingress1\""));
	CHECK(strstr(fake.body, "{\"IPsInUse\":3,\"DynamicIPsAvailable\":253}"));
	CHECK_INT(api_fake_call(&fake, "GET", "/v1.51/networks/ingress", NULL), 200);
	CHECK(!strstr(fake.body, "Status"));
	CHECK_INT(api_fake_call(&fake, "GET", "/networks?filters={\"dangling\":[\"1\"]}", ""), 200);
	CHECK(strstr(fake.body, "ingress1"));
	CHECK_INT(api_fake_call(&fake, "POST", "/networks/create?localName=1",
				"{\"Name\":\"a\",\"Driver\":\"overlay\"}"), 409);
	api_fake_done(&fake);
}

TEST(network_remove)
{
	const char *id, *left, *user, *refused;

	api_fake_init(&fake);
	api_fake_call(&fake, "POST", "/networks/create", OVERLAY("back"));
	id = arena_str(&fake.arena, slice_of(network_of_name("back")->meta.id));
	api_fake_call(&fake, "POST", "/networks/create", OVERLAY("left"));
	left = arena_str(&fake.arena, slice_of(network_of_name("left")->meta.id));
	api_fake_call(&fake, "POST", "/services/create",
		      "{\"Name\":\"web\",\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"b\"},"
		      "\"Networks\":[{\"Target\":\"back\"}]},\"EndpointSpec\":{\"Ports\":[{"
		      "\"TargetPort\":80}]}}");
	CHECK_INT(fake.status, 201);
	user = ((const struct meta *)state_find_name(&fake.state, OBJECT_SERVICE, "web"))->id;
	refused = arena_printf(&fake.arena, FAILED "network %s is in use by service %s", id, user);
	CHECK_STR(api_fake_error(&fake, "DELETE", "/networks/back", NULL), refused);
	CHECK_INT(fake.status, 400);
	refused = arena_printf(&fake.arena, FAILED "ingress network cannot be removed because "
			       "service %s depends on it", user);
	CHECK_STR(api_fake_error(&fake, "DELETE", "/networks/ingress", NULL), refused);
	api_fake_put(&fake, OBJECT_TASK, arena_printf(&fake.arena,
		"{\"ID\":\"task1\",\"ServiceID\":\"%s\",\"DesiredState\":\"running\","
		"\"NetworksAttachments\":[{\"Network\":{\"ID\":\"%s\"}}]}", user, left));
	refused = arena_printf(&fake.arena, FAILED "network %s is in use by task task1", left);
	CHECK_STR(api_fake_error(&fake, "DELETE", "/networks/left", NULL), refused);
	CHECK_INT(api_fake_call(&fake, "DELETE", "/services/web", NULL), 200);
	CHECK_INT(api_fake_call(&fake, "DELETE", "/networks/left", NULL), 204);
	CHECK_INT(api_fake_call(&fake, "DELETE", "/networks/back", NULL), 204);
	CHECK_STR(fake.body, "");
	CHECK(state_network(&fake.state, id)->pending_delete);
	CHECK_INT(api_fake_call(&fake, "GET", arena_printf(&fake.arena, "/networks/%s", id), NULL),
		  REPLY_BY_ENGINE);
	CHECK_INT(api_fake_call(&fake, "DELETE", "/networks/back", NULL), REPLY_BY_ENGINE);
	CHECK_INT(api_fake_call(&fake, "POST", "/networks/create", OVERLAY("back")), 201);
	api_fake_done(&fake);
}

TEST(a_new_subnet_avoids_the_nodes_routes_unless_they_cover_the_pool)
{
	api_fake_init(&fake);
	api_fake_put(&fake, OBJECT_NODE, "{\"ID\":\"n2\",\"Description\":{\"SwarmboxRoutes\":"
		     "[\"10.0.0.0/16\",\"10.0.3.0/24\",\"10.1.0.0/24\"]}}");
	CHECK_INT(api_fake_call(&fake, "POST", "/networks/create", OVERLAY("a")), 201);
	CHECK_STR(LIST_AT(&network_of_name("a")->spec.ipam.config, struct ipam_config, 0)->subnet,
		  "10.1.1.0/24");
	api_fake_put(&fake, OBJECT_NODE, "{\"ID\":\"n3\",\"Description\":{\"SwarmboxRoutes\":"
		     "[\"10.0.0.0/8\"]}}");
	CHECK_INT(api_fake_call(&fake, "POST", "/networks/create", OVERLAY("b")), 201);
	api_fake_done(&fake);
}

static const char *create_in_pool(const char *name)
{
	(void)api_fake_call(&fake, "POST", "/networks/create",	/* the subnet shows the result */
			    arena_printf(&fake.arena, OVERLAY("%s"), name));
	return LIST_AT(&network_of_name(name)->spec.ipam.config, struct ipam_config, 0)->subnet;
}

TEST(a_held_subnet_is_avoided_within_a_wide_route_and_after_a_daemon_has_forgotten_it)
{
	api_fake_init(&fake);
	api_fake_put(&fake, OBJECT_NODE, "{\"ID\":\"n2\",\"Description\":{\"SwarmboxRoutes\":"
		     "[\"10.0.0.0/8\",\"10.0.0.0/24\",\"10.0.1.0/24\",\"10.0.3.0/24\"]}}");
	CHECK_STR(create_in_pool("a"), "10.0.2.0/24");
	api_fake_put(&fake, OBJECT_NODE,
		     arena_printf(&fake.arena, "{\"ID\":\"n2\",\"Version\":{\"Index\":%ju}}",
				  state_node(&fake.state, "n2")->meta.version));
	CHECK_STR(create_in_pool("b"), "10.0.4.0/24");
	api_fake_done(&fake);
}

TEST(a_network_has_no_reserved_ipv6_addresses)
{
	static const char *const subnets[] = { "fe80::/64", "febf:1::/64", "ff02::/64", "::/64",
					       "::/3", "f000::/4", "fd00:1::/64", "2001:db8::/96" };

	api_fake_init(&fake);
	for (unsigned i = 0; i < sizeof(subnets) / sizeof(*subnets); i++) {
		const char *body = arena_printf(&fake.arena, "{\"Name\":\"n%u\",\"Driver\":"
			"\"overlay\",\"EnableIPv6\":true,\"IPAM\":{\"Config\":[{\"Subnet\":"
			"\"%s\"}]}}", i, subnets[i]);

		CHECK_INT(api_fake_call(&fake, "POST", "/networks/create", body),
			  i < 6 ? 400 : 201);
		CHECK_INT(strstr(fake.body, "reserved addresses") != NULL, i < 6);
	}
	api_fake_done(&fake);
}
