/* How `health` shows the problems that nodes report. */
#include "api_fake.h"
#include "applets/lib/model/problem_causes.h"
#include "unit.h"
#include "applets/manager/health/monitor.h"

static bool health_shows(const char *part, struct problem *problems, uint32_t count)
{
	struct api_fake f;
	bool has;

	api_fake_init(&f);
	node_problems_take(&f.api.monitor->problems, "node1",
			   &(struct session_problems){ .items = { problems, count } });
	has = api_fake_call(&f, "GET", "/swarm/health", NULL) == 200 && strstr(f.body, part);
	api_fake_done(&f);
	return has;
}

TEST(health_shows_a_nodes_problem_with_cause_and_remedy)
{
	struct problem listen = { "listen", "80/tcp", "address in use" };

	CHECK(health_shows("node host1: it does not serve port 80/tcp: address in use. If another",
			   &listen, 1));
	CHECK(health_shows("\"status\":\"warning\"", &listen, 1));
	CHECK(health_shows("\"status\":\"ok\"", &listen, 0));
}

TEST(health_shows_a_problem_of_a_newer_version)
{
	CHECK(health_shows("reports a problem: a b", &(struct problem){ "later", "a", "b" }, 1));
}

TEST(health_leaves_out_a_problem_about_a_removed_node)
{
	CHECK(health_shows("\"status\":\"ok\"", &(struct problem){ "udp", "gone", NULL }, 1));
}

TEST(health_leaves_out_a_problem_whose_cause_is_known)
{
	struct problem both[] = { { "encrypted", "node1", NULL }, { "tun", NULL, NULL } };

	CHECK(health_shows("\"rule\":\"encrypted\"", both, 1));
	CHECK(!health_shows("\"rule\":\"encrypted\"", both, 2));
	CHECK(health_shows("\"rule\":\"tun\"", both, 2));
}

TEST(a_silent_tunnel_is_one_finding_for_each_peer)
{
	const struct problem handshake = { "handshake", "N2", NULL };
	struct problems own = { .changes = 0 };

	problems_set(&own, PROBLEM_ENCRYPTED, "N3", NULL);
	CHECK(!problem_causes_explain(&handshake, &own, NULL));
	problems_set(&own, PROBLEM_ENCRYPTED, "N2", NULL);
	CHECK(problem_causes_explain(&handshake, &own, NULL));
	problems_done(&own);
}

TEST(only_the_tried_node_explains_a_port_that_is_not_reached)
{
	const struct problem port = { "port_unreached", "N2", NULL },
			     route = { "route_unreached", "N2", NULL };
	struct problems causes = { .changes = 0 }, none = { .changes = 0 };

	problems_set(&causes, PROBLEM_LISTEN, "80/tcp", NULL);
	problems_set(&causes, PROBLEM_CLOSED_PORT, "443", NULL);
	CHECK(problem_causes_explain(&port, &none, &causes));
	CHECK(problem_causes_explain(&route, &none, &causes));
	CHECK(!problem_causes_explain(&port, &causes, &none));
	CHECK(!problem_causes_explain(&route, &causes, &none));
	problems_done(&causes);
}

TEST(a_silent_peer_with_a_long_heartbeat_may_be_offline)
{
	struct problem silent = { "udp", "node2", NULL };
	struct api_fake f;

	api_fake_init(&f);
	api_fake_put(&f, OBJECT_NODE,
		     "{\"ID\":\"node2\",\"Status\":{\"State\":\"ready\"},"
		     "\"Spec\":{\"Labels\":{\"swarmbox.heartbeat\":\"2m\"}}}");
	node_problems_take(&f.api.monitor->problems, "node1",
			   &(struct session_problems){ .items = { &silent, 1 } });
	CHECK_INT(api_fake_call(&f, "GET", "/swarm/health", NULL), 200);
	CHECK(strstr(f.body, "is offline"));
	api_fake_done(&f);
	CHECK(!health_shows("is offline", &(struct problem){ "udp", "node1", NULL }, 1));
}

TEST(health_names_an_address_only_if_no_running_node_has_it)
{
	struct problem lacking = { "port_address", "198.51.100.1", "port 80 of service web" };
	const struct session_problems report = { .items = { &lacking, 1 } };
	struct api_fake f;

	api_fake_init(&f);
	api_fake_put(&f, OBJECT_NODE, "{\"ID\":\"node2\",\"Status\":{\"State\":\"ready\"}}");
	api_fake_put(&f, OBJECT_NODE, "{\"ID\":\"node3\",\"Status\":{\"State\":\"down\"}}");
	node_problems_take(&f.api.monitor->problems, "node1", &report);
	CHECK_INT(api_fake_call(&f, "GET", "/swarm/health", NULL), 200);
	CHECK(!strstr(f.body, "port_address"));
	node_problems_take(&f.api.monitor->problems, "node2", &report);
	CHECK_INT(api_fake_call(&f, "GET", "/swarm/health", NULL), 200);
	CHECK(strstr(f.body, "\"no running node has the address 198.51.100.1, so port 80 of"));
	api_fake_done(&f);
}

TEST(a_service_that_refuses_all_clients_is_a_warning_after_its_alert_after)
{
	struct problem deaf = { "not_listening", "service1", "80" };
	struct api_fake f;

	api_fake_init(&f);
	struct node_problems *all = &f.api.monitor->problems;

	api_fake_put(&f, OBJECT_SERVICE,
		     "{\"ID\":\"service1\",\"Spec\":{\"Name\":\"web\",\"Mode\":{\"Replicated\":"
		     "{\"Replicas\":0}},\"Labels\":{\"swarmbox.alert-after\":\"3m\"}}}");
	/* Play two outages, each first reported after a minute. The alert-after time of the second
	 * outage counts from its own start. */
	for (int64_t began_s = 0; began_s <= 1000; began_s += 1000) {
		node_problems_take(all, "node1",
				   &(struct session_problems){ .items = { &deaf, 1 } });
		node_problems_age(all, &f.state, "node1", (began_s + 60) * SECOND_NS);
		node_problems_age(all, &f.state, "node1", (began_s + 179) * SECOND_NS);
		CHECK_INT(api_fake_call(&f, "GET", "/swarm/health", NULL), 200);
		CHECK(strstr(f.body, "\"notice\",\"rule\":\"not_listening\""));
		node_problems_age(all, &f.state, "node1", (began_s + 180) * SECOND_NS);
		CHECK_INT(api_fake_call(&f, "GET", "/swarm/health", NULL), 200);
		CHECK(strstr(f.body, "\"warning\",\"rule\":\"not_listening\""));
		node_problems_take(all, "node1",
				   &(struct session_problems){ .items = { NULL, 0 } });
	}
	api_fake_done(&f);
}

TEST(a_project_of_dockers_compose_is_a_problem_only_while_the_swarm_has_that_project)
{
	struct problem strays[] = { { "compose", "blog-app-1", "blog" },
				    { "compose", "shop-db-1 shop-web-1", "shop" } };
	struct api_fake f;

	api_fake_init(&f);
	node_problems_take(&f.api.monitor->problems, "node1",
			   &(struct session_problems){ .strays = { strays, 2 } });
	CHECK_INT(api_fake_call(&f, "GET", "/swarm/health", NULL), 200);
	CHECK(strstr(f.body, "\"status\":\"ok\""));
	api_fake_put(&f, OBJECT_SERVICE,
		     "{\"ID\":\"s1\",\"Spec\":{\"Name\":\"shop_db\",\"Mode\":{\"Replicated\":"
		     "{\"Replicas\":0}},\"Labels\":{\"com.docker.compose.project\":\"shop\"}}}");
	CHECK_INT(api_fake_call(&f, "GET", "/swarm/health", NULL), 200);
	CHECK(strstr(f.body, "node host1: Docker's Compose runs shop-db-1 shop-web-1 beside"));
	CHECK(strstr(f.body, "'docker rm -f shop-db-1 shop-web-1'"));
	CHECK(strstr(f.body, "\"services\":[\"shop_db\"]"));
	CHECK(!strstr(f.body, "blog"));
	api_fake_done(&f);
}

static bool health_has_rule(struct api_fake *f, const char *rule)
{
	return api_fake_call(f, "GET", "/swarm/health", NULL) == 200 && strstr(f->body, rule);
}

/* node1 reports that node2 is silent. Then one of them begins a session, and is ready. */
static void check_silence_after_session(const char *node_id, enum node_state before, bool shows)
{
	struct problem both[] = { { "handshake", "node2", NULL },
				  { "full_unreached", "node2", NULL } };
	const int64_t returned_ns = 1000 * SECOND_NS;
	struct api_fake f;

	api_fake_init(&f);
	struct node_problems *all = &f.api.monitor->problems;

	api_fake_put(&f, OBJECT_NODE, "{\"ID\":\"node2\",\"Status\":{\"State\":\"ready\"}}");
	struct node *n = (struct node *)(uintptr_t)state_node(&f.state, node_id);

	n->status.state = (int)before;
	monitor_new_session(f.api.monitor, &f.state, node_id);
	n->status.state = NODE_READY;
	node_problems_take(all, "node1", &(struct session_problems){ .items = { both, 2 } });
	node_problems_age(all, &f.state, "node1", returned_ns);
	node_problems_age(all, &f.state, "node1", returned_ns + 29 * SECOND_NS);
	CHECK(health_has_rule(&f, "handshake") == shows);
	CHECK(health_has_rule(&f, "full_unreached"));
	node_problems_age(all, &f.state, "node1", returned_ns + 30 * SECOND_NS);
	CHECK(health_has_rule(&f, "handshake"));
	api_fake_done(&f);
}

TEST(silence_counts_only_if_it_outlasts_the_return_of_either_node)
{
	check_silence_after_session("node2", NODE_DOWN, false);
	check_silence_after_session("node2", NODE_DISCONNECTED, false);
	check_silence_after_session("node1", NODE_DOWN, false);
}

TEST(a_new_leader_hides_no_silence)
{
	check_silence_after_session("node2", NODE_READY, true);
}
