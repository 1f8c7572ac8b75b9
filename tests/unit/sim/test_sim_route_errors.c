/* The rule `route_errors` of `health`, in runs that are too long or too large for a scenario. */
#include <string.h>
#include "tests/sim/scenario.h"
#include "unit.h"

static struct scenario *begin_routed_swarm(void)
{
	struct scenario *s = scenario_new(0);

	scenario_do(s, "a swarm of 1 manager and 2 workers");
	scenario_do(s, "events are not shown");
	return s;
}

static void send_route_requests(struct scenario *s, int rate, int percent)
{
	for (int host = 1; host <= 3; host++)
		scenario_do(s, arena_printf(&s->arena,
					    "host%d gets %d requests a minute for web with %d "
					    "percent errors",
					    host, rate, percent));
}

static struct scenario *begin_one_route(int rate, int percent)
{
	struct scenario *s = begin_routed_swarm();

	scenario_do(s, "host1$ swarmbox service create -q --name web "
		       "-l swarmbox.http.host=shop.test -l swarmbox.http.port=80 app0");
	send_route_requests(s, rate, percent);
	return s;
}

/* Returns the first second at which `health` has this text, or 0. */
static int await_health_text(struct scenario *s, const char *text, int limit_s)
{
	for (int second = 1; second <= limit_s; second++) {
		scenario_do(s, "after 1 s");
		if (strstr(scenario_do(s, "host1$ swarmbox health"), text))
			return second;
	}
	return 0;
}

static bool have_nodes_been_silent(struct scenario *s)
{
	const char *counts = scenario_do(s, "the messages about answers are counted");

	return slice_has_prefix(slice_skip(slice_of(counts), strspn(counts, "\t")), "0 reports, 0");
}

TEST(an_hour_of_traffic_with_2_percent_errors_raises_nothing)
{
	static const int rates[] = { 2, 20, 6000 };

	for (size_t i = 0; i < sizeof(rates) / sizeof(rates[0]); i++) {
		struct scenario *s = begin_one_route(rates[i], 2);

		CHECK_INT(await_health_text(s, "route", 3600), 0);
		send_route_requests(s, rates[i], 100);
		CHECK(await_health_text(s, "route", 600) > 0);
		scenario_free(s);
	}
}

TEST(unserved_requests_neither_prevent_nor_end_the_warning)
{
	struct scenario *s = begin_one_route(0, 0);

	scenario_do(s, "host1 gets 600 requests a minute for web with 100 percent errors");
	scenario_do(s, "host1 also gets 120 requests a minute for web that no task answers");
	CHECK(await_health_text(s, "warning   the route shop.test", 150) > 0);
	scenario_do(s, "host1 gets 0 requests a minute for web with 0 percent errors");
	scenario_do(s, "host1 also gets 600 requests a minute for web that no task answers");
	CHECK_INT(await_health_text(s, "All is well", 60), 0);
	scenario_do(s, "host1 gets 600 requests a minute for web with 0 percent errors");
	scenario_do(s, "host1 also gets 6000 requests a minute for web that no task answers");
	CHECK(await_health_text(s, "All is well", 25) > 0);
	scenario_free(s);
}

/* Returns the log's new entries in an hour. Even an idle swarm has some. */
static int count_entries_of_hour(int rate, bool *is_silent)
{
	struct scenario *s = begin_one_route(rate, 2);

	scenario_do(s, "after 60 s");
	const uint64_t before = s->sim->checks.shadow.applied;

	scenario_do(s, "after 3600 s");
	const int entries = (int)(s->sim->checks.shadow.applied - before);

	*is_silent = have_nodes_been_silent(s);
	scenario_free(s);
	return entries;
}

TEST(busy_routes_with_2_percent_errors_cost_no_message_and_no_log_entry)
{
	bool is_silent;
	const int idle = count_entries_of_hour(0, &is_silent);

	CHECK_INT(count_entries_of_hour(6000, &is_silent), idle);
	CHECK(is_silent);
}

TEST(after_a_fault_the_everyday_errors_of_two_routes_do_not_keep_the_nodes_reporting)
{
	struct scenario *s = begin_routed_swarm();

	scenario_do(s, "host1$ swarmbox service create -q --name web "
		       "-l swarmbox.http.a.host=a.test -l swarmbox.http.a.port=80 "
		       "-l swarmbox.http.b.host=b.test -l swarmbox.http.b.port=80 app0");
	send_route_requests(s, 6000, 2);
	scenario_do(s, "host1 gets 600000 requests a minute for web.a with 100 percent errors");
	CHECK(await_health_text(s, "the route a.test", 30) > 0);
	scenario_do(s, "host1 gets 0 requests a minute for web.a with 0 percent errors");
	scenario_do(s, "after 180 s");
	scenario_do(s, "the messages about answers are counted");
	scenario_do(s, "after 60 s");
	CHECK(have_nodes_been_silent(s));
	scenario_free(s);
}

/* The process that posts the alerts takes up to 5 s more. */
TEST(errors_are_a_warning_within_10_seconds_after_alert_after_whenever_they_begin)
{
	for (int delay_s = 0; delay_s < 10; delay_s++) {
		struct scenario *s = begin_one_route(60, 0);

		scenario_do(s, arena_printf(&s->arena, "after %d s", 30 + delay_s));
		send_route_requests(s, 60, 100);
		const int warned_s = await_health_text(s, "warning   the route shop.test", 130);

		CHECK(warned_s >= 115);
		scenario_free(s);
	}
}

TEST(a_route_with_97_percent_errors_keeps_its_warning)
{
	struct scenario *s = begin_one_route(60, 97);

	CHECK(await_health_text(s, "warning   the route shop.test", 200) > 0);
	for (int i = 0; i < 600; i++)
		CHECK_INT(await_health_text(s, "warning   the route shop.test", 1), 1);
	scenario_free(s);
}

TEST(a_thousand_failing_routes_give_one_warning_for_each_service)
{
	enum { WEB_SERVICES = 34, ROUTES_EACH = 30 };
	struct scenario *s = begin_routed_swarm();
	int warnings = 0;

	scenario_do(s, "laptop$ cd /home/me/web");
	const char *file = "laptop$ cat > compose.yaml\n> services:\n";

	for (int i = 0; i < WEB_SERVICES; i++) {
		file = arena_printf(&s->arena, "%s>   s%d:\n>     image: app0\n>     labels:\n",
				    file, i);
		const char *labels = "";

		for (int k = 0; k < ROUTES_EACH; k++)
			labels = arena_printf(&s->arena,
					      "%s>       swarmbox.http.r%d.host: r%d.s%d.test\n"
					      ">       swarmbox.http.r%d.port: 80\n",
					      labels, k, k, i, k);
		file = arena_printf(&s->arena, "%s%s", file, labels);
	}
	scenario_do(s, file);
	scenario_do(s, "laptop$ swarmbox compose up --wait");
	send_route_requests(s, 12, 100);
	scenario_do(s, "after 140 s");
	const char *text = scenario_do(s, "host1$ swarmbox health");

	for (text = strstr(text, "warning   the route"); text;
	     text = strstr(text + 1, "warning   the route"))
		warnings++;
	CHECK_INT(warnings, WEB_SERVICES);
	send_route_requests(s, 60, 0);
	CHECK(await_health_text(s, "All is well", 25) > 0);
	scenario_free(s);
}
