/* How `health` shows the problems that nodes report. */
#include "api_fake.h"
#include "unit.h"

static bool health_shows(const char *part, struct problem *problems, uint32_t count)
{
	struct api_fake f;
	bool has;

	api_fake_init(&f);
	node_problems_take(&f.api.monitor.problems, "node1", &(struct list){ problems, count });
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
