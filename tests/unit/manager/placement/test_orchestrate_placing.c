#include <stdio.h>
#include "applets/manager/dispatch/netmap.h"
#include "applets/manager/placement/constraint.h"
#include "control_fixture.h"
#include "control_specs.h"
#include "unit.h"

#define NET(id) ",\"Networks\":[{\"Target\":\"" id "\",\"Aliases\":[\"www\",\"\"]}]"
#define INGRESS(target, published) \
	PORTS("{\"Protocol\":\"tcp\",\"TargetPort\":" #target ",\"PublishedPort\":" #published "}")

static const char *task_address_text(struct world *w, uint32_t task, uint32_t network)
{
	const struct task *t = world_task(w, task);

	if (!t || network >= t->networks_attachments.count)
		return "";
	return LIST_AT(&t->networks_attachments, struct network_attachment,
		       network)->addresses.items[0];
}

TEST(no_suitable_node)
{
	struct world *w = world_new(1);

	world_create(w, "web", SERVICE(1, "a", ",\"Resources\":{\"Reservations\":"
		"{\"NanoCPUs\":3000000000}}", PORTS("{\"TargetPort\":80,\"PublishedPort\":80,"
		"\"PublishMode\":\"host\"}")), NULL);
	world_node(w, "n1");
	world_scale(w, "web", 2);
	world_node(w, "n2");
	world_node_state(w, "n2", NODE_READY, AVAILABILITY_PAUSE);
	world_create(w, "db", SERVICE(1, "a", PLACEMENT("\"Constraints\":[\"node.labels.ssd==1\"]"),
		""), NULL);
	world_create(w, "one", SERVICE(2, "a", PLACEMENT("\"MaxReplicas\":1"), ""), NULL);
	world_create(w, "arm", SERVICE(1, "a", PLACEMENT("\"Platforms\":[{\"Architecture\":"
		"\"aarch64\",\"OS\":\"linux\"}]"), ""), NULL);
	CHECK_STR(world_trace(w),
		"0 t1 web.1 - pending want running: no suitable node\n"
		"0 t1 web.1 n1 running want running\n"
		"0 t2 web.2 - pending want running: no suitable node (1 has insufficient "
		"CPU)\n"
		"0 t2 web.2 n2 running want running\n"
		"0 t3 db.1 - pending want running: no suitable node (1 node not available for "
		"new tasks; scheduling constraints not satisfied on 1 node)\n"
		"0 t4 one.1 n1 running want running\n"
		"0 t5 one.2 - pending want running: no suitable node (1 node not available for "
		"new tasks; max replicas per node limit exceed)\n"
		"0 t6 arm.1 - pending want running: no suitable node (1 node not available for "
		"new tasks; unsupported platform on 1 node)\n");
	world_free(w);
}

TEST(a_node_has_the_generic_resources_that_its_tasks_reserve)
{
	struct discrete_resource ssd = { "SSD", 2 };
	struct named_resource gpu = { "GPU", "uuid-1" };
	struct generic_resource all[] = { { &ssd, NULL }, { NULL, &gpu } };
	struct world *w = world_new(1);
	struct node n;

	world_node(w, "n1");
	n = *state_node(&w->state, "n1");
	n.description.resources.generic_resources = (struct list){ all, 2 };
	world_put_node(w, &n);
	world_create(w, "disk", SERVICE(2, "a", ",\"Resources\":{\"Reservations\":"
		"{\"GenericResources\":[{\"DiscreteResourceSpec\":"
		"{\"Kind\":\"SSD\",\"Value\":1}}]}}",
		""), NULL);
	world_create(w, "learn", SERVICE(2, "a", ",\"Resources\":{\"Reservations\":"
		"{\"GenericResources\":[{\"DiscreteResourceSpec\":"
		"{\"Kind\":\"GPU\",\"Value\":1}}]}}",
		""), NULL);
	CHECK_STR(world_trace(w),
		"0 t1 disk.1 n1 running want running\n"
		"0 t2 disk.2 n1 running want running\n"
		"0 t3 learn.1 n1 running want running\n"
		"0 t4 learn.2 - pending want running: no suitable node (1 has insufficient "
		"generic resources)\n");
	world_free(w);
}

TEST(no_two_tasks_get_the_same_named_resource)
{
	struct named_resource a = { "GPU", "a" }, b = { "GPU", "b" };
	struct generic_resource all[] = { { NULL, &a }, { NULL, &b } };
	struct world *w = world_new(1);
	struct node n;

	world_node(w, "n1");
	n = *state_node(&w->state, "n1");
	n.description.resources.generic_resources = (struct list){ all, 2 };
	world_put_node(w, &n);
	world_create(w, "learn", SERVICE(1, "a", ",\"Resources\":{\"Reservations\":"
		"{\"GenericResources\":[{\"DiscreteResourceSpec\":"
		"{\"Kind\":\"GPU\",\"Value\":1}}]}}", ""), NULL);
	world_scale(w, "learn", 2);
	for (uint32_t i = 0; i < 2; i++) {
		const struct list *has = &world_task(w, i + 1)->generic_resources;

		CHECK_INT(has->count, 1);
		CHECK(model_equal(&generic_resource_table, has->items, &all[i]));
	}
	world_free(w);
}

TEST(a_node_that_has_shrunk_keeps_only_the_tasks_that_fit)
{
	struct world *w = world_new(1);
	struct node n;

	world_node(w, "n1");
	world_create(w, "web", SERVICE(4, "a", ",\"Resources\":{\"Reservations\":"
		"{\"NanoCPUs\":1000000000}}", ""), NULL);
	world_node(w, "n2");
	n = *state_node(&w->state, "n1");
	n.description.resources.nano_cpus = 3000000000;
	world_put_node(w, &n);
	world_pass(w, 10);
	CHECK_INT(w->task_count, 5);
	CHECK_STR(world_task(w, 5)->node_id, "n2");
	world_free(w);
}

#define VOLUME(driver) \
	"{\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"a\",\"Mounts\":[{\"Type\":\"volume\"," \
	"\"Target\":\"/a\",\"VolumeOptions\":{\"DriverConfig\":{\"Name\":\"" driver "\"}}}]}}," \
	"\"Mode\":{\"Replicated\":{\"Replicas\":1}}}"
#define LOG(driver) SERVICE(1, "a", ",\"LogDriver\":{\"Name\":\"" driver "\"}", "")

TEST(a_node_has_the_drivers_that_its_tasks_need)
{
	struct world *w = world_new(1);
	struct node n;

	world_node(w, "n1");
	world_node(w, "n2");
	n = *state_node(&w->state, "n2");
	n.description.engine.plugins = (struct list){
		(struct engine_plugin[]){ { "Log", "syslog" }, { "Volume", "x/nfs:latest" } }, 2,
	};
	world_put_node(w, &n);
	world_create(w, "any", VOLUME("local"), NULL);
	world_create(w, "nfs", VOLUME("x/nfs"), NULL);
	world_create(w, "none", VOLUME("nope"), NULL);
	world_create(w, "sys", LOG("syslog"), NULL);
	world_create(w, "gelf", LOG("gelf"), NULL);
	world_create(w, "file", LOG("json-file"), NULL);
	CHECK_STR(world_trace(w),
		"0 t1 any.1 n1 running want running\n"
		"0 t2 nfs.1 n2 running want running\n"
		"0 t3 none.1 - pending want running: no suitable node (missing plugin on 2 nodes)\n"
		"0 t4 sys.1 n1 running want running\n"
		"0 t5 gelf.1 n1 running want running\n"	/* n1 lists no log drivers */
		"0 t6 file.1 n2 running want running\n");
	world_free(w);
}

TEST(spread)
{
	struct world *w = world_new(1);

	world_node(w, "n1");
	world_node(w, "n2");
	world_node(w, "n3");
	world_create(w, "one", SERVICE(1, "a", "", ""), NULL);
	world_create(w, "web", SERVICE(4, "a", "", ""), NULL);
	CHECK_STR(world_trace(w),
		"0 t1 one.1 n1 running want running\n"
		"0 t2 web.1 n2 running want running\n"
		"0 t3 web.2 n3 running want running\n"
		"0 t4 web.3 n1 running want running\n"
		"0 t5 web.4 n2 running want running\n");
	world_free(w);
}

TEST(host_port_waits_for_the_old_one)
{
	struct world *w = world_new(1);

	world_node(w, "n1");
	world_create(w, "web", SERVICE(1, "a", "", PORTS("{\"TargetPort\":80,\"PublishedPort\":80,"
		"\"PublishMode\":\"host\"}")), NULL);
	w->agents_stop = 1;
	world_update(w, "web", SERVICE(1, "b", "", PORTS("{\"TargetPort\":80,\"PublishedPort\":80,"
		"\"PublishMode\":\"host\"}")), NULL);
	world_pass(w, 2);
	w->agents_stop = 0;
	world_pass(w, 10);
	CHECK_STR(world_trace(w),
		"0 t1 web.1 n1 running want running\n"
		"0 t1 web.1 n1 running want shutdown\n"
		"0 t2 gone\n"
		"0 t3 web.1 - pending want ready: no suitable node (host-mode port already in "
		"use on 1 node)\n"
		"0 web updating: update in progress\n"
		"12 t1 web.1 n1 shutdown want shutdown\n"
		"12 t3 web.1 n1 running want running\n");
	world_free(w);
}

TEST(constraint_texts)
{
	struct errmsg msg = { { 0 } };

	CHECK_INT(constraint_check("node.role == manager", &msg), 0);
	CHECK_INT(constraint_check("node.labels.a!=x y", &msg), 0);
	CHECK_INT(constraint_check("node.role=manager", &msg), ERR_INVALID);
	CHECK_STR(msg.text, "constraint expected one operator from ==, !=");
	CHECK_INT(constraint_check("no de==x", &msg), ERR_INVALID);
	CHECK_STR(msg.text, "key 'no de' is invalid");
	CHECK_INT(constraint_check("node.id==", &msg), ERR_INVALID);
	CHECK_STR(msg.text, "value '' is invalid");
	CHECK_INT(constraint_check("", &msg), ERR_INVALID);
}

TEST(addresses)
{
	struct world *w = world_new(1);
	const struct task *t;

	world_node(w, "n1");
	world_network(w, "ingress", NULL, 1);
	world_network(w, "net", "10.9.0.0/29", 0);
	world_create(w, "web", SERVICE(2, "a", NET("net"), INGRESS(80, 4000)), NULL);
	CHECK_STR(task_address_text(w, 1, 0), "10.9.0.3/29");	/* .2 is the virtual IP */
	CHECK_STR(task_address_text(w, 1, 1), "10.0.0.2/24");
	CHECK_STR(task_address_text(w, 2, 0), "10.9.0.4/29");
	CHECK_STR(task_address_text(w, 2, 1), "10.0.0.3/24");
	t = world_task(w, 1);
	CHECK_INT(LIST_AT(&t->networks_attachments, struct network_attachment,
			  0)->aliases.count, 2);
	CHECK_STR(LIST_AT(&t->networks_attachments, struct network_attachment,
			  0)->aliases.items[0], "web");
	CHECK_STR(LIST_AT(&t->networks_attachments, struct network_attachment,
			  0)->aliases.items[1], "www");
	world_free(w);
}

TEST(address_is_free_when_its_task_is_dead)
{
	struct world *w = world_new(1);

	world_node(w, "n1");
	world_network(w, "net", "10.9.0.0/29", 0);
	world_create(w, "web", SERVICE(1, "a", NET("net"), ""), NULL);
	w->agents_stop = 1;
	world_update(w, "web", SERVICE(1, "b", NET("net"), ""), NULL);
	CHECK_STR(task_address_text(w, 1, 0), "10.9.0.3/29");
	CHECK_STR(task_address_text(w, 3, 0), "10.9.0.4/29");
	w->agents_stop = 0;
	world_pass(w, 10);
	world_scale(w, "web", 2);
	CHECK_STR(task_address_text(w, 4, 0), "10.9.0.3/29");
	world_free(w);
}

TEST(no_address_left)
{
	struct world *w = world_new(1);

	world_node(w, "n1");
	world_network(w, "net", "10.9.0.0/29", 0);
	world_create(w, "web", SERVICE(5, "a", NET("net"), ""), NULL);
	world_scale(w, "web", 4);
	world_create(w, "lost", SERVICE(1, "a", NET("nowhere"), ""), NULL);
	CHECK_STR(world_trace(w),
		"0 t1 web.1 n1 running want running\n"
		"0 t2 web.2 n1 running want running\n"
		"0 t3 web.3 n1 running want running\n"
		"0 t4 web.4 n1 running want running\n"
		"0 t5 web.5 - pending want running: no free address in network net\n"
		"0 t5 gone\n"
		"0 t6 lost.1 - pending want running: network nowhere not found\n");
	world_free(w);
}

TEST(subnets)
{
	struct world *w = world_new(1);

	world_network(w, "ingress", NULL, 1);
	world_network(w, "own", "10.0.1.128/25", 0);
	world_network(w, "wide", "10.0.4.0/22", 0);
	world_network(w, "a", NULL, 0);
	world_network(w, "b", NULL, 0);
	world_network(w, "c", NULL, 0);
	CHECK_STR(LIST_AT(&state_network(&w->state, "ingress")->spec.ipam.config,
			  struct ipam_config, 0)->gateway, "10.0.0.1");
	CHECK_STR(LIST_AT(&state_network(&w->state, "a")->spec.ipam.config, struct ipam_config,
			  0)->subnet, "10.0.2.0/24");
	CHECK_STR(LIST_AT(&state_network(&w->state, "b")->spec.ipam.config, struct ipam_config,
			  0)->subnet, "10.0.3.0/24");
	CHECK_STR(LIST_AT(&state_network(&w->state, "c")->spec.ipam.config, struct ipam_config,
			  0)->subnet, "10.0.8.0/24");
	world_network(w, "d", "10.0.0.0/16", 0);
	world_network(w, "e", "10.20.1.0/16", 0);
	world_network(w, "f", "10.20.0.0/15", 0);
	world_network(w, "g", "fd00::/64", 0);
	CHECK_STR(world_trace(w),
		"d: subnet 10.0.0.0/16 overlaps with the one of network a (10.0.2.0/24)\n"
		"e: invalid subnet 10.20.1.0/16: it should be 10.20.0.0/16\n"
		"f: invalid subnet 10.20.0.0/15: its size is not between /16 and /29\n"
		"g: subnet fd00::/64: the network needs the option --ipv6\n");
	world_free(w);
}

TEST(ports)
{
	struct world *w = world_new(1);
	struct errmsg msg = { { 0 } };
	uint64_t dynamic;

	CHECK_INT(world_create(w, "p", SERVICE(1, "a", "", INGRESS(80, 8080)), &msg), 0);
	CHECK_INT(world_create(w, "q", SERVICE(1, "a", "", INGRESS(80, 8080)), &msg), ERR_IN_USE);
	CHECK_STR(msg.text, "port '8080' is already in use by service 'p' (p) as an ingress port");
	CHECK_INT(world_create(w, "h", SERVICE(1, "a", "", PORTS("{\"TargetPort\":1,"
		"\"PublishedPort\":81,\"PublishMode\":\"host\"}")), &msg), 0);
	CHECK_INT(world_create(w, "g", SERVICE(1, "a", "", PORTS("{\"TargetPort\":1,"
		"\"PublishedPort\":81,\"PublishMode\":\"host\"}")), &msg), 0);
	CHECK_INT(world_create(w, "q", SERVICE(1, "a", "", INGRESS(80, 81)), &msg), ERR_IN_USE);
	CHECK_STR(msg.text,
		  "port '81' is already in use by service 'h' (h) as a host-published port");
	CHECK_INT(world_create(w, "d", SERVICE(1, "a", "", INGRESS(80, 0)), &msg), 0);
	dynamic = LIST_AT(&world_service(w, "d")->endpoint.ports, struct port_config,
			  0)->published_port;
	CHECK_INT(dynamic, 30000);
	CHECK_INT(world_create(w, "e", SERVICE(1, "a", "", INGRESS(80, 0)), &msg), 0);
	world_remove(w, "d");
	CHECK_INT(world_update(w, "e", SERVICE(1, "b", "", INGRESS(80, 0)), &msg), 0);
	dynamic = LIST_AT(&world_service(w, "e")->endpoint.ports, struct port_config,
			  0)->published_port;
	CHECK_INT(dynamic, 30001);
	CHECK_INT(world_update(w, "e", SERVICE(1, "b", "", INGRESS(80, 30001)), &msg), 0);
	world_free(w);
}

TEST(network_goes_with_its_last_task)
{
	struct world *w = world_new(1);

	world_node(w, "n1");
	world_network(w, "net", NULL, 0);
	world_create(w, "web", SERVICE(1, "a", NET("net"), ""), NULL);
	w->agents_stop = 1;
	world_remove(w, "web");
	world_network_delete(w, "net");
	CHECK(state_network(&w->state, "net"));
	w->agents_stop = 0;
	world_pass(w, 1);
	CHECK(!state_network(&w->state, "net"));
	world_free(w);
}

/* Checks the record that changed last; without services, that is the one of the nodes. */
static void check_netmap_text(struct world *w, const char *expected)
{
	const struct netmap_record *r;
	struct netmap_feed feed;
	uint64_t version;
	struct arena a;

	arena_init(&a);
	netmap_init(&feed);
	netmap_run(&feed, &w->state);
	r = netmap_after(&feed, feed.version - 1);
	CHECK(r && !netmap_next(r, &version));
	unit_check_str(netmap_text(r, "n1", &a), expected, "netmap", __FILE__, __LINE__);
	netmap_done(&feed);
	arena_done(&a);
}

#define NETMAP_TASK(text, closed) \
	"\"tasks\":[{\"id\":\"%1$s\",\"address\":\"" text "\",\"node\":0," closed \
	"\"names\":[\"web.1.%1$s\"]}]}]}"
#define NETMAP_NETWORK(id, rest) "{\"id\":\"" id "\",\"name\":\"" id "\"," rest
#define NETMAP(target, backends, closed) \
	"{\"id\":\"%2$s\",\"nodes\":[{\"id\":\"n1\",\"address\":\"192.0.2.1\"}]," \
	"\"ports\":[{\"protocol\":\"tcp\",\"published\":4000,\"service\":\"web\"," \
	target "\"backends\":[" backends "]}],\"networks\":[" \
	NETMAP_NETWORK("net", "\"subnet\":\"10.0.1.0/24\",\"gateway\":\"10.0.1.1\",") \
	"\"services\":[{\"name\":\"web\",\"aliases\":[\"www\"],\"vip\":\"10.0.1.2\"," \
	"\"ports\":[{\"protocol\":\"tcp\",\"port\":80}]," NETMAP_TASK("10.0.1.3", closed) "," \
	NETMAP_NETWORK("ingress", "\"subnet\":\"10.0.0.0/24\",\"ingress\":true,") \
	"\"gateway\":\"10.0.0.1\",\"services\":[{\"name\":\"web\"," \
	"\"ports\":[{\"protocol\":\"tcp\",\"port\":80}]," NETMAP_TASK("10.0.0.2", closed) "]}"

static const char *node_address = "192.0.2.1";
static struct labels node_labels;

static void put_node_at(struct world *w, const char *id, int state, int64_t created_at)
{
	struct node node = *state_node(&w->state, id);

	node.spec.labels = node_labels;

	node.status.addr = node_address;
	node.status.state = state;
	node.meta.created_at = created_at;
	world_put_node(w, &node);
}

#define THREE_NODES(n1, n2, n3) \
	"{\"node\":\"n1\",\"nodes\":[{\"id\":\"n1\"" n1 "},{\"id\":\"n2\"" n2 "}," \
	"{\"id\":\"n3\"" n3 "}]}"
#define HAS_ADDRESS ",\"address\":\"192.0.2.1\""

/* An agent behind NAT connects from an address at which its node cannot be reached. */
TEST(an_operator_can_set_the_address_of_a_node)
{
	struct label label = { ADDRESS_LABEL, "192.0.2.1" };
	struct world *w = world_new(1);

	world_node(w, "n1");
	world_node(w, "n2");
	world_node(w, "n3");
	put_node_at(w, "n1", NODE_READY, 1);
	node_address = "198.51.100.7";
	node_labels = (struct labels){ &label, 1 };
	put_node_at(w, "n1", NODE_READY, 1);
	check_netmap_text(w, THREE_NODES(HAS_ADDRESS, "", ""));
	label.value = "elsewhere";
	put_node_at(w, "n1", NODE_READY, 1);
	check_netmap_text(w, THREE_NODES(",\"address\":\"198.51.100.7\"", "", ""));
	node_address = "192.0.2.1";
	node_labels = (struct labels){ 0 };
	world_free(w);
}

/* With an address twice, every node's kernel refuses the rules for all networks. */
TEST(a_worker_cannot_take_another_node_s_address)
{
	struct world *w = world_new(1);

	world_node(w, "n1");
	world_node(w, "n2");
	world_node(w, "n3");
	put_node_at(w, "n1", NODE_READY, 3);
	put_node_at(w, "n2", NODE_READY, 1);
	put_node_at(w, "n3", NODE_READY, 2);
	check_netmap_text(w, THREE_NODES("", HAS_ADDRESS, ""));
	put_node_at(w, "n2", NODE_DOWN, 1);	/* its host was installed again */
	check_netmap_text(w, THREE_NODES("", "", HAS_ADDRESS));
	world_free(w);
}

TEST(a_worker_is_not_at_an_address_that_no_host_can_have)
{
	static const char *const wrong[] = { "255.255.255.255", "224.0.0.1", "0.0.0.1",
					     "127.0.0.1" };
	struct world *w = world_new(1);

	world_node(w, "n1");
	for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++) {
		node_address = wrong[i];
		put_node_at(w, "n1", NODE_READY, 1);
		check_netmap_text(w, "{\"node\":\"n1\",\"nodes\":[{\"id\":\"n1\"}]}");
	}
	node_address = "192.0.2.1";
	world_free(w);
}

TEST(netmap)
{
	struct world *w = world_new(1);
	struct node node;
	char text[2048];

	world_network(w, "ingress", NULL, 1);
	world_network(w, "net", NULL, 0);
	world_create(w, "web", SERVICE(1, "a", NET("net"), INGRESS(80, 4000)), NULL);
	world_node(w, "n1");
	node = *state_node(&w->state, "n1");
	node.status.addr = "192.0.2.1";
	world_put_node(w, &node);
	snprintf(text, sizeof(text), NETMAP("", "{\"task\":\"%1$s\",\"address\":\"10.0.0.2\","
					    "\"port\":80,\"node\":0}", ""), w->tasks[0].id,
		 world_task(w, 1)->service_id);
	check_netmap_text(w, text);
	w->agents_stop = 1;
	world_scale(w, "web", 0);
	CHECK_INT(world_task(w, 1)->status.state, TASK_RUNNING);
	snprintf(text, sizeof(text), NETMAP("\"target\":80,", "", "\"closed\":true,"),
		 w->tasks[0].id,
		 world_task(w, 1)->service_id);
	check_netmap_text(w, text);
	world_free(w);
}

/* Many tasks are written once, with their nodes. The first entry has the virtual IP, too, and so no
 * room for its last task. */
TEST(many_new_tasks_get_each_slot_and_address_once_and_spread_evenly)
{
	struct world *w = world_new(1);
	struct map addresses, slots;

	w->quiet = 1;
	world_node(w, "n1");
	world_node(w, "n2");
	world_network(w, "net", "10.9.0.0/16", 0);
	world_create(w, "web", SERVICE(1000, "a", NET("net") PLACEMENT("\"MaxReplicas\":550"), ""),
		     NULL);
	CHECK_INT(w->state.objects[OBJECT_TASK].count, 1000);
	CHECK_INT(state_tasks_of(&w->state, OBJECT_NODE, "n1")->load.tasks, 500);
	w->refuse = 2;
	world_scale(w, "web", 1200);
	world_new_leader(w);
	CHECK_INT(state_tasks_of(&w->state, OBJECT_NODE, "n1")->load.tasks, 550);
	world_node(w, "n3");
	CHECK_INT(state_tasks_of(&w->state, OBJECT_NODE, "n3")->load.tasks, 100);
	map_init(&addresses);
	map_init(&slots);
	for (struct map_entry *e = state_first(&w->state, OBJECT_TASK); e; e = map_next(e)) {
		const struct task *t = state_entry(e);
		const struct network_attachment *in = t->networks_attachments.items;

		CHECK(!map_set(&addresses, slice_of(in->addresses.items[0]), w));
		CHECK(!map_set(&slots, map_id_key(&t->slot), w));
	}
	CHECK_INT(slots.count, 1200);
	map_done(&addresses);
	map_done(&slots);
	world_free(w);
}

static void ignore_level_change(void *context, const struct change *change)
{
	(void)context;
	(void)change;
}

TEST(tasks_that_wait_for_a_node_hold_no_address)
{
	struct world *w = world_new(1);
	struct cluster c = *state_cluster(&w->state);
	struct slice entry;
	struct txn txn;

	c.level = LEVEL_OWN;
	txn_init(&txn, w->now_ns);
	txn_put(&txn, OBJECT_CLUSTER, &c);
	CHECK_INT(txn_finish(&txn, &entry), 0);
	CHECK_INT(state_apply(&w->state, ++w->index, entry, ignore_level_change, NULL, NULL), 0);
	txn_done(&txn);
	world_node(w, "n1");
	world_network(w, "net", "10.9.0.0/29", 0);
	world_create(w, "stuck", SERVICE(4, "a", NET("net")
		     PLACEMENT("\"Constraints\":[\"node.labels.ssd==1\"]"), ""), NULL);
	world_create(w, "web", SERVICE(1, "a", NET("net"), ""), NULL);
	CHECK_STR(task_address_text(w, 1, 0), "");
	CHECK_INT(world_task(w, 1)->status.state, TASK_PENDING);
	CHECK_STR(task_address_text(w, 5, 0), "10.9.0.4/29");
	world_free(w);
}
