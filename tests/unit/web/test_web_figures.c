/* The numbers that the page asks for beside its view: usage, and the replicas of a rollback. */
#include <string.h>
#include "trio.h"
#include "unit.h"

#define CREATE \
	"host1$ swarmbox service create -q --container-label swarmbox.restart=in-place --name "
#define DEPLOY(replicas) \
	"host1$ swarmbox stack deploy -q --resolve-image never -c " \
	"'{services: {web: {image: app0, deploy: {replicas: " replicas "}}}}' shop"

static struct scenario *s;
static int status;

static const char *ask_follower(const char *method, const char *path)
{
	return scenario_ask(s, scenario_host(s, "host2"), method, path, "", &status);
}

static int count_figures(const char *services, const char *member)
{
	const char *answer =
		ask_follower("GET", arena_printf(&s->arena, "/swarm/usage/%s", services));
	int count = 0;

	for (const char *at = strstr(answer, member); at; at = strstr(at + 1, member))
		count++;
	return count;
}

static void measure_twice(const char *services)
{
	for (int i = 0; i < 2; i++) {
		count_figures(services, "cpu");
		scenario_do(s, "after 3 s");
	}
}

TEST(one_request_gives_the_usage_of_several_services)
{
	s = trio_new();
	scenario_do(s, CREATE "web --replicas 2 app0");
	scenario_do(s, CREATE "db app0");
	scenario_do(s, CREATE "unasked app0");
	measure_twice("web,db");
	CHECK_INT(count_figures("web,db", "cpu"), 3);
	CHECK_INT(count_figures("db", "memory"), 1);
	CHECK_INT(count_figures("gone,web", "cpu"), 2);
	ask_follower("GET", "/swarm/usage/gone");
	CHECK_INT(status, 404);
	trio_end(s);
}

TEST(a_request_for_usage_has_at_most_100_services)
{
	const char *path = "/swarm/usage/db";

	s = trio_new();
	scenario_do(s, CREATE "db app0");
	for (int i = 1; i < 100; i++)
		path = arena_printf(&s->arena, "%s,db", path);
	ask_follower("GET", path);
	CHECK_INT(status, 200);
	CHECK(strstr(ask_follower("GET", arena_printf(&s->arena, "%s,db", path)), "at most 100"));
	trio_end(s);
}

TEST(a_stopped_container_has_no_usage_and_its_next_run_begins_without)
{
	s = trio_new();
	scenario_do(s, CREATE "db app0");
	measure_twice("db");
	CHECK_INT(count_figures("db", "cpu"), 1);
	scenario_do(s, "host1$ swarmbox service stop db");
	scenario_do(s, "after 12 s");
	CHECK_INT(count_figures("db", "memory"), 0);
	scenario_do(s, "host1$ swarmbox service start db");
	scenario_do(s, "after 5 s");
	CHECK_INT(count_figures("db", "memory"), 0);
	measure_twice("db");
	CHECK_INT(count_figures("db", "cpu"), 1);
	trio_end(s);
}

TEST(the_check_of_a_rollback_gives_both_numbers_of_replicas)
{
	s = trio_new();
	scenario_do(s, DEPLOY("2"));
	scenario_do(s, "after 30 s");
	scenario_do(s, DEPLOY("4"));
	scenario_do(s, "after 30 s");
	CHECK(strstr(ask_follower("POST", "/swarm/stacks/shop/rollback?check=1"),
		     "\"Replicas\":4,\"NewReplicas\":2}"));
	trio_end(s);
}
