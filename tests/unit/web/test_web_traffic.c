/* The routes' figures, in a simulated swarm. */
#include <string.h>
#include "trio.h"
#include "unit.h"

static struct scenario *s;
static int status;

static const char *ask_for_traffic(void)
{
	return scenario_ask(s, scenario_host(s, "host2"), "GET", "/swarm/traffic", "", &status);
}

static const char *measure_traffic(void)
{
	ask_for_traffic();
	scenario_do(s, "after 1 s");
	return ask_for_traffic();
}

static void begin_traffic(void)
{
	s = trio_new();
	scenario_do(s, "host1$ swarmbox service create -q --name web -l swarmbox.http.host=a.test "
		       "-l swarmbox.http.port=80 --constraint node.hostname==host1 app0");
	scenario_do(s, "host1 gets 60 requests a minute for web with 0 percent errors");
	scenario_do(s, "host3 gets 12 requests a minute for web with 100 percent errors");
	scenario_do(s, "after 100 s");
}

TEST(the_figures_of_a_route_are_the_sums_of_the_nodes_last_minute)
{
	begin_traffic();
	CHECK(strstr(ask_for_traffic(), "\"pending\":true,\"routes\":[]"));
	CHECK(strstr(measure_traffic(), "\"missing\":[],\"seconds\":60,\"pending\":false"));
	CHECK(strstr(ask_for_traffic(),
		     "\"route\":\"web\",\"requests\":72,\"errors\":12,\"rate\":1.2,"
		     "\"average_ms\":335,\"p95_ms\":2500}"));
	trio_end(s);
}

TEST(a_restart_of_lb_does_not_change_the_figures)
{
	begin_traffic();
	scenario_do(s, "the lb of host1 restarts");
	scenario_do(s, "after 20 s");
	CHECK(strstr(measure_traffic(), "\"requests\":72,"));
	trio_end(s);
}

TEST(a_route_has_no_figures_a_minute_after_its_last_request)
{
	begin_traffic();
	scenario_do(s, "host1 gets 0 requests a minute for web with 0 percent errors");
	scenario_do(s, "host3 gets 0 requests a minute for web with 0 percent errors");
	scenario_do(s, "after 60 s");
	CHECK(strstr(measure_traffic(), "\"pending\":false,\"routes\":[]"));
	trio_end(s);
}

TEST(the_figures_name_a_node_that_is_down_and_leave_it_out)
{
	begin_traffic();
	measure_traffic();
	scenario_do(s, "host3 loses power");
	scenario_do(s, "after 60 s");
	CHECK(strstr(measure_traffic(), "\"missing\":[\"host3\"]"));
	CHECK(strstr(ask_for_traffic(), "\"requests\":60,\"errors\":0,"));
	trio_end(s);
}
