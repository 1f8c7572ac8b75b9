/* Views, logins and the catalog, for the clients of followers in a simulated swarm. */
#include <string.h>
#include "tests/sim/scenario.h"
#include "unit.h"

#define HASH(digit) "00000000000000000000000000000000000000000000000000000000000000" digit digit

static struct scenario *s;
static int status;

static void begin_watched_swarm(void)
{
	s = scenario_new(0);
	scenario_do(s, "a swarm of 3 managers");
	scenario_do(s, "host1$ swarmbox service create -q --name web --replicas 3 -l team=a app0");
}

static const char *ask_host(const char *host, const char *method, const char *path,
			    const char *body)
{
	return scenario_ask(s, scenario_host(s, host), method, path, body, &status);
}

/* Returns what a page knows after these lines: the last one of each object, except the health. */
static const char *replay_view(const char *text)
{
	struct slice rest = slice_of(text);
	const char *known = "";
	struct map last;

	map_init(&last);
	while (rest.len) {
		char *line = arena_str(&s->arena, slice_cut(&rest, '\n'));
		const struct json *o = NULL;

		(void)json_parse(&s->arena, slice_of(line), &o, NULL);
		map_set(&last, json_string(json_get(o, "id")), line);
		if (json_get(o, "gone") || json_get(o, "health"))
			map_remove(&last, json_string(json_get(o, "id")));
	}
	for (struct map_entry *e = map_first(&last); e; e = map_next(e))
		known = arena_printf(&s->arena, "%s%s\n", known, (char *)e->value);
	map_done(&last);
	return known;
}

TEST(the_differences_of_a_view_add_up_to_a_new_view)
{
	const char *followed;

	begin_watched_swarm();
	scenario_do(s, "host2$ GET /swarm/view?follow=1&tasks=1 &");
	scenario_do(s, "host3$ POST /swarm/act/web?do=restart");
	scenario_do(s, "host3$ POST /swarm/act/host3?do=drain");
	scenario_do(s, "after 30 s");
	scenario_do(s, "host3$ POST /swarm/act/web?do=scale&replicas=2");
	scenario_do(s, "host3$ swarmbox service create -d --name db app1");
	scenario_do(s, "after 30 s");
	CHECK(s->calls);
	followed = replay_view(buf_str(&s->calls->body));
	CHECK(strstr(followed, "\"running\":2,\"desired\":2") && strstr(followed, "\"drain\""));
	CHECK_STR(followed, replay_view(ask_host("host3", "GET", "/swarm/view?tasks=1", "")));
	scenario_free(s);
}

TEST(a_brief_view_has_one_whole_task_for_each_service)
{
	struct slice rest;
	int whole = 0, brief = 0;

	begin_watched_swarm();
	scenario_do(s, "host1$ swarmbox service create -q --name db --replicas 2 app1");
	rest = slice_of(ask_host("host2", "GET", "/swarm/view?tasks=1&brief=1", ""));
	while (rest.len) {
		const struct json *line;

		CHECK_INT(json_parse(&s->arena, slice_cut(&rest, '\n'), &line, NULL), 0);
		whole += slice_is(json_string(json_get(line, "type")), "task");
		brief += json_type(line) == JSON_ARRAY && json_count(line) == 7;
	}
	CHECK(whole == 2 && brief == 3);
	scenario_free(s);
}

TEST(a_view_and_the_api_have_the_last_and_next_run_of_a_job)
{
	const char *view;

	begin_watched_swarm();
	scenario_do(s, "host1$ swarmbox service create -d --name tick --schedule @hourly app1");
	view = ask_host("host2", "GET", "/swarm/view", "");
	CHECK(strstr(view, "\"job\":{\"state\":\"idle\",\"next\":1767229200000}"));
	CHECK(!strstr(strstr(view, "\"job\":") + 1, "\"job\":"));
	scenario_do(s, "host1$ swarmbox service update -d --force tick");
	scenario_do(s, "after 5 s");
	CHECK(strstr(ask_host("host2", "GET", "/services/tick", ""),
		     "\"SwarmboxJob\":{\"State\":\"running\",\"Slots\":1,\"Completed\":0,"
		     "\"NextRunAt\":\"2026-01-01T01:00:00Z\"}"));
	scenario_do(s, "host1$ swarmbox service stop tick");
	CHECK(strstr(ask_host("host2", "GET", "/swarm/view", ""),
		     "\"job\":{\"state\":\"suspended\",\"result\":\"stopped\",\"ended\":17672"));
	scenario_free(s);
}

/* Returns a member of the object with that name in a new view; 0 if it is absent. */
static int64_t number_in_view(const char *name, const char *member)
{
	struct slice rest = slice_of(ask_host("host1", "GET", "/swarm/view", ""));
	int64_t number = 0;

	while (rest.len) {
		const struct json *o;

		if (json_parse(&s->arena, slice_cut(&rest, '\n'), &o, NULL) == 0 &&
		    slice_is(json_string(json_get(o, "name")), name))
			(void)json_to_i64(json_get(o, member), &number);	/* else 0 */
	}
	return number;
}

TEST(a_view_keeps_the_time_at_which_a_node_was_lost)
{
	begin_watched_swarm();
	scenario_do(s, "host3 loses power");
	scenario_do(s, "after 120 s");
	const int64_t down_ms = number_in_view("host3", "down");

	CHECK(down_ms > number_in_view("host3", "created"));
	scenario_do(s, "host1$ swarmbox node update --availability drain host3");
	CHECK_INT(number_in_view("host3", "down"), down_ms);
	CHECK(number_in_view("host3", "changed") > down_ms);
	scenario_do(s, "host3 starts");
	scenario_do(s, "after 60 s");
	CHECK_INT(number_in_view("host3", "down"), 0);
	scenario_free(s);
}

TEST(only_new_settings_change_the_time_of_a_service_in_a_view)
{
	begin_watched_swarm();
	scenario_do(s, "host1$ swarmbox service create -d --name tick --schedule @hourly app1");
	const int64_t created_ms = number_in_view("tick", "created");

	scenario_do(s, "after 3700 s");
	CHECK(number_in_view("tick", "changed") > created_ms);
	CHECK_INT(number_in_view("tick", "edited"), created_ms);
	scenario_do(s, "host1$ POST /swarm/act/tick?do=restart");
	CHECK_INT(number_in_view("tick", "edited"), created_ms);
	scenario_do(s, "host1$ swarmbox service update -d --env-add A=1 tick");
	CHECK(number_in_view("tick", "edited") > created_ms + 3700000);
	scenario_free(s);
}

TEST(a_view_has_the_time_at_which_an_update_has_paused)
{
	begin_watched_swarm();
	scenario_do(s, "host1$ swarmbox service update -d --image app6 web"); /* a missing image */
	scenario_do(s, "after 60 s");
	CHECK(number_in_view("web", "paused") > number_in_view("web", "started"));
	scenario_do(s, "host1$ POST /swarm/act/web?do=rollback");
	scenario_do(s, "after 60 s");
	CHECK_INT(number_in_view("web", "paused"), 0);
	scenario_free(s);
}

TEST(a_view_hides_the_credentials_of_routes)
{
	const char *view;

	begin_watched_swarm();
	scenario_do(s, "host1$ swarmbox service create -d --name db -l swarmbox.http.port=8 "
		    "-l swarmbox.http.request-header=X-Key:k3y-value app1");
	view = ask_host("host2", "GET", "/swarm/view", "");
	CHECK(strstr(view, "request-header\":\"(hidden)") && !strstr(view, "k3y-value"));
	scenario_free(s);
}

TEST(a_view_ends_with_its_leadership)
{
	begin_watched_swarm();
	scenario_do(s, "host1$ GET /swarm/view?follow=1 &");
	scenario_do(s, "after 1 s");
	CHECK(s->calls);
	scenario_do(s, "host1 is cut off");
	scenario_do(s, "after 10 s");
	CHECK(!s->calls);
	CHECK(strstr(ask_host("host1", "GET", "/swarm/view?stale", ""), "\"critical\""));
	scenario_free(s);
}

TEST(a_link_works_once_in_the_whole_swarm)
{
	begin_watched_swarm();
	ask_host("host1", "POST", "/swarm/logins", "{\"Name\":\"ann\",\"Hash\":\"" HASH("1") "\"}");
	ask_host("host2", "POST", "/swarm/logins/" HASH("1") "?session=" HASH("2"), "");
	CHECK_INT(status, 200);
	scenario_do(s, "host1 is killed");
	ask_host("host3", "POST", "/swarm/logins/" HASH("1") "?session=" HASH("3"), "");
	CHECK_INT(status, 401);
	CHECK(strstr(ask_host("host3", "GET", "/swarm/logins", ""), HASH("2")));
	scenario_free(s);
}

TEST(a_page_gets_the_placement_of_a_service_without_its_settings)
{
	const char *answer;

	begin_watched_swarm();
	ask_host("host2", "POST", "/services/create",
		 "{\"Name\":\"shop_app\",\"Labels\":{\"swarmbox.needs\":\"host\\t\\tkey: value\","
		 "\"com.docker.stack.namespace\":\"shop\"},\"TaskTemplate\":{\"ContainerSpec\":"
		 "{\"Image\":\"app0\",\"Env\":[\"WORD=hidden\"]}}}");
	scenario_do(s, "after 3 s");
	answer = ask_host("host2", "GET", "/swarm/view?placement=shop_app", "");
	CHECK(strstr(answer, "{\"SwarmboxPlacement\":{\"HomeID\":") == answer);
	CHECK(strstr(answer, "key: value") && !strstr(answer, "hidden"));
	CHECK(!strstr(ask_host("host2", "GET", "/swarm/view?placement=web", ""), "Placement"));
	CHECK_INT(status, 200);
	ask_host("host2", "GET", "/swarm/view?placement=none", "");
	CHECK_INT(status, 404);
	scenario_free(s);
}

TEST(a_page_gets_the_usage_of_tasks_and_the_authors_of_changes)
{
	const char *changes;

	begin_watched_swarm();
	CHECK(!strstr(ask_host("host2", "GET", "/swarm/usage/web", ""), "memory"));
	scenario_do(s, "after 3 s");
	CHECK(strstr(ask_host("host2", "GET", "/swarm/usage/web", ""), "\"memory\":"));
	scenario_do(s, "after 3 s");
	CHECK(strstr(ask_host("host2", "GET", "/swarm/usage/web", ""), "\"cpu\":"));
	ask_host("host2", "POST", "/swarm/act/web?via=login&author=ann&do=scale&replicas=2"
		 "&author=bob", "");
	ask_host("host2", "POST", "/swarm/act/web?via=login&author=cid&do=scale&replicas=x", "");
	changes = ask_host("host3", "GET", "/swarm/changes", "");
	CHECK(strstr(changes, "\"replicas.new\":\"2\""));
	changes = ask_host("host3", "GET", "/swarm/audit", "");
	CHECK(strstr(changes, "\"Author\":\"ann\""));
	CHECK(!strstr(changes, "bob") && !strstr(changes, "cid"));
	scenario_free(s);
}

static size_t count_instances(const char *path)
{
	const struct json *root;

	return json_parse(&s->arena, slice_of(ask_host("host2", "GET", path, "")), &root,
			  NULL) < 0 ||
	       status != 200 ? 99 : json_count(root);
}

TEST(the_catalog_lists_the_tasks_that_match)
{
	begin_watched_swarm();
	scenario_do(s, "host1$ swarmbox service create -q --name agent --mode global app1");
	scenario_do(s, "host1$ swarmbox node update --label-add zone=east host3");
	CHECK_INT(count_instances("/v1/catalog/services?dc=dc1"), 2);
	CHECK_INT(count_instances("/v1/catalog/nodes"), 3);
	CHECK_INT(count_instances("/v1/catalog/node/host1"), 2);
	CHECK_INT(count_instances("/v1/catalog/service/web?tag=team=a"), 3);
	CHECK_INT(count_instances("/v1/catalog/service/web?tag=team=b"), 0);
	CHECK_INT(count_instances("/v1/catalog/service/other"), 0);
	CHECK_INT(count_instances("/v1/health/service/agent?passing&node-meta=zone:east"), 1);
	CHECK_INT(count_instances("/v1/health/node/host2"), 2);
	CHECK_INT(count_instances("/v1/health/state/any"), 6);
	CHECK_INT(count_instances("/v1/health/state/critical"), 0);
	scenario_free(s);
}

TEST(a_blocking_query_wakes_only_for_its_own_service)
{
	begin_watched_swarm();
	scenario_do(s, "after 5 s");
	scenario_do(s, "host2$ GET /v1/health/service/web?index=999999 &");
	scenario_do(s, "host1$ swarmbox service create -q --name db app1");
	CHECK(s->calls);
	scenario_do(s, "host1$ swarmbox service scale -d web=1");
	scenario_do(s, "after 1 s");
	CHECK(!s->calls);
	scenario_free(s);
}
