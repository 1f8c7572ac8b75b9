/* Failing pulls and failing second copies in a simulated swarm. The scenarios image_*.scenario have
 * the cases with few events. */
#include <string.h>
#include "tests/sim/images.h"
#include "tests/sim/scenario.h"
#include "unit.h"

static bool step_shows(struct scenario *s, const char *step, const char *part)
{
	return strstr(scenario_do(s, step), part) != NULL;
}

TEST(ten_replicas_at_a_rate_limit_pull_at_most_five_times_a_minute)
{
	struct scenario *s = scenario_new(0);

	scenario_do(s, "a swarm of 1 manager");
	scenario_do(s, "the registry is limited");
	scenario_do(s, "host1$ swarmbox service create -d --name web --replicas 10 app5");
	for (int minute = 0; minute < 3; minute++) {
		s->pulls = 0;
		for (int i = 0; i < 12; i++)
			scenario_do(s, "after 5 s");
		CHECK(s->pulls >= 1 && s->pulls <= 5);
		CHECK(step_shows(s, "host1$ swarmbox health",
				 "cannot get the image app5:latest: toomanyrequests: rate limit"));
	}
	scenario_do(s, "the registry is working");
	for (int i = 0; i < 15; i++)
		scenario_do(s, "after 5 s");
	CHECK(!step_shows(s, "host1$ swarmbox health", "the image"));
	CHECK(step_shows(s, "host1$ swarmbox service ls", "10/10"));
	scenario_free(s);
}

TEST(an_update_does_not_wait_for_the_back_off_of_a_pull)
{
	struct scenario *s = scenario_new(0);

	scenario_do(s, "a swarm of 1 manager");
	scenario_do(s, "the registry is limited");
	scenario_do(s, "host1$ swarmbox service create -d --name web app5");
	s->pulls = 0;
	while (s->pulls < 4)
		scenario_do(s, "after 1 s");
	scenario_do(s, "the registry is working");
	scenario_do(s, "host1$ swarmbox service update -d --force web");
	CHECK(step_shows(s, "after 12 s", "web.1 runs"));
	scenario_free(s);
}

TEST(the_problem_of_a_pull_ends_with_its_service)
{
	struct scenario *s = scenario_new(0);

	scenario_do(s, "a swarm of 1 manager");
	scenario_do(s, "host1$ swarmbox service create -d --name web app6");
	scenario_do(s, "after 6 s");
	CHECK(step_shows(s, "host1$ swarmbox health", "pull access denied"));
	scenario_do(s, "host1$ swarmbox service rm web");
	scenario_do(s, "after 3 s");
	CHECK(step_shows(s, "host1$ swarmbox health", "All is well"));
	scenario_free(s);
}

TEST(a_second_copy_goes_to_another_node_if_the_first_cannot_store_it)
{
	struct scenario *s = scenario_new(0);

	scenario_do(s, "a swarm of 2 managers");
	scenario_do(s, "host2 cannot restore volumes");
	scenario_do(s, "host1 builds app6");
	scenario_do(s, "host1$ swarmbox service create -d --name web --replicas 0 app6");
	scenario_do(s, "host1$ swarmbox image push -d app6");
	scenario_do(s, "after 15 s");
	CHECK(step_shows(s, "host1$ swarmbox health", "host2: it cannot get the second copy"));
	scenario_do(s, "host3 joins as worker");
	CHECK(step_shows(s, "after 10 s", "host3 fetches app6:latest from host1"));
	CHECK(!step_shows(s, "host1$ swarmbox health", "second copy"));
	scenario_free(s);
}

TEST(a_failed_question_about_a_digest_is_a_problem_and_is_repeated)
{
	static const char *const faults[] = { "the registry is limited", "the registry is silent" };

	for (size_t i = 0; i < sizeof(faults) / sizeof(*faults); i++) {
		struct scenario *s = scenario_new(0);

		scenario_do(s, "a swarm of 1 manager and 1 worker");
		scenario_do(s, "host2 uses the store of containerd");
		scenario_do(s, "host1$ swarmbox service create -d --name web "
			       "--constraint node.role==worker app5");
		scenario_do(s, "after 10 s");
		scenario_do(s, "host2 is restarted");
		scenario_do(s, "after 10 s");
		scenario_do(s, "the registry gets a new app5");
		scenario_do(s, faults[i]);
		scenario_do(s, "host1$ swarmbox service update -d --force web");
		CHECK(step_shows(s, "after 40 s", "web.1 runs"));
		CHECK(step_shows(s, "host1$ swarmbox health", "its earlier version of app5"));
		scenario_do(s, "the registry is working");
		scenario_do(s, "after 70 s");
		CHECK(step_shows(s, "the machines show their versions of app5", "release 2"));
		CHECK(step_shows(s, "host1$ swarmbox health", "All is well"));
		scenario_free(s);
	}
}

TEST(a_push_ends_when_its_service_gets_another_image)
{
	struct scenario *s = scenario_new(0);

	scenario_do(s, "a swarm of 1 manager");
	scenario_do(s, "host1 builds app6");
	scenario_do(s, "host1$ swarmbox service create -d --name web app6");
	scenario_do(s, "host1$ swarmbox image push -d app6");
	scenario_do(s, "after 20 s");
	scenario_do(s, "host1 builds app6");
	scenario_do(s, "host1$ swarmbox service update -d --image app5 web");
	scenario_do(s, "after 20 s");
	scenario_do(s, "host1$ swarmbox service rollback -d web");
	scenario_do(s, "after 20 s");
	CHECK(step_shows(s, "the machines show their versions of app6", "runs build 1"));
	scenario_do(s, "host1$ swarmbox service update -d --image app5 web");
	scenario_do(s, "after 20 s");
	scenario_do(s, "host1$ swarmbox service update -d --image app6 web");
	scenario_do(s, "after 20 s");
	CHECK(step_shows(s, "the machines show their versions of app6", "runs build 2"));
	scenario_free(s);
}

static void wait_minutes(struct scenario *s, int minutes)
{
	for (int i = 0; i < minutes; i++)
		scenario_do(s, "after 60 s");
}

TEST(a_host_without_a_network_stops_asking_about_its_own_image)
{
	struct scenario *s = scenario_new(0);

	scenario_do(s, "a swarm of 1 manager");
	scenario_do(s, "host1 uses the store of containerd");
	scenario_do(s, "host1 builds app6");
	scenario_do(s, "the registry is silent");
	scenario_do(s, "host1$ swarmbox service create -d --name web app6");
	for (int update = 0; update < 2; update++) {
		wait_minutes(s, 2);
		CHECK(step_shows(s, "host1$ swarmbox health", "its earlier version of app6"));
		wait_minutes(s, 13);
		CHECK(step_shows(s, "host1$ swarmbox health", "All is well"));
		s->pulls = 0;
		wait_minutes(s, 3);
		CHECK_INT(s->pulls, 0);
		scenario_do(s, "host1$ swarmbox service update -d --force web");
	}
	scenario_free(s);
}

TEST(a_rate_limit_keeps_the_question_about_a_digest_open)
{
	struct scenario *s = scenario_new(0);

	scenario_do(s, "a swarm of 1 manager");
	scenario_do(s, "host1 uses the store of containerd");
	scenario_do(s, "host1 builds app6");
	scenario_do(s, "the registry is limited");
	scenario_do(s, "host1$ swarmbox service create -d --name web app6");
	wait_minutes(s, 15);
	CHECK(step_shows(s, "host1$ swarmbox health", "its earlier version of app6"));
	scenario_free(s);
}

TEST(a_fetched_image_keeps_its_name_while_a_users_container_has_it)
{
	struct scenario *s = scenario_new(0);

	scenario_do(s, "a swarm of 1 manager and 1 worker");
	scenario_do(s, "host1 builds app6");
	scenario_do(s, "host1$ swarmbox service create -d --name web "
		       "--constraint node.role==worker app6");
	CHECK(step_shows(s, "after 15 s", "host2 fetches app6:latest"));
	images_set_used(scenario_host(s, "host2"), 1);
	scenario_do(s, "host1$ swarmbox service rm web");
	scenario_do(s, "after 150 s");
	CHECK(step_shows(s, "the machines show their versions of app6", "host2 has build 1"));
	images_set_used(scenario_host(s, "host2"), 0);
	scenario_do(s, "after 70 s");
	CHECK(step_shows(s, "the machines show their versions of app6", "host2 has none"));
	scenario_free(s);
}
