/* What a login for one stack gets through the page's gate, in a simulated swarm of two stacks. */
#include <string.h>
#include "applets/web/gate.h"
#include "base/timefmt.h"
#include "crypt/sha256.h"
#include "trio.h"
#include "unit.h"

#define KEY  "01234567890123456789012345678901"
#define LINK "0000000000000000000000000000000000000000000000000000000000000011"
#define STACK(name) \
	"host1$ swarmbox stack deploy -q --resolve-image never -c '{services: {" \
	"web: {image: app1, volumes: [\"rows:/rows\"]}, " \
	"ill: {image: app0, deploy: {labels: [swarmbox.alert-after=0s], " \
	"placement: {constraints: [node.hostname==h9]}}}}, volumes: {rows: {}}}' " name

static struct scenario *s;
static int status;

static const char *ask_as_root(const char *method, const char *path, const char *body)
{
	return scenario_ask(s, scenario_host(s, "host2"), method, path, body, &status);
}

static const char *hash_of(const char *secret)
{
	char *text = arena_new(&s->arena, SHA256_HEX);
	uint8_t hash[SHA256_LEN];

	sha256(slice_of(secret), hash);
	sha256_hex(hash, text);
	return text;
}

static void begin_two_stacks(void)
{
	s = trio_new();
	for (int i = 0; i < 2; i++) {
		const char *stack = i ? "shop" : "other";

		scenario_do(s, i ? STACK("shop") : STACK("other"));
		ask_as_root("POST", "/configs/create",
			    arena_printf(&s->arena,
					 "{\"Name\":\"%s_conf\",\"Data\":\"YQ==\",\"Labels\":"
					 "{\"com.docker.stack.namespace\":\"%s\"}}",
					 stack, stack));
	}
	scenario_do(s, "host1$ swarmbox service create -q --name other_alone app0");
	scenario_do(s, "host1$ swarmbox offsite enable -q --schedule @yearly /mnt/other_disk");
	scenario_do(s, "after 20 s");
	scenario_do(s, "host1$ swarmbox offsite run");
	ask_as_root("POST", "/swarm/logins?via=user&client-level=8&author=ann%40h1",
		    "{\"Name\":\"bob\",\"Role\":\"operator\",\"Stacks\":[\"shop\"],"
		    "\"Lifetime\":172800000000000,\"Hash\":\"" LINK "\"}");
	ask_as_root("POST",
		    arena_printf(&s->arena, "/swarm/logins/" LINK "?session=%s",
				 hash_of("__Host-swarmbox=bob\n" KEY)),
		    "");
	scenario_do(s, "after 1 s");
}

/* Returns the target that the page's port passes on, or NULL with the gate's status. */
static const char *pass_gate(const char *method, const char *path)
{
	const struct state *state = manager_state(scenario_host(s, "host2")->manager);
	const char *text = arena_printf(&s->arena,
					"%s %s HTTP/1.1\r\nHost: h1\r\nOrigin: https://h1\r\n"
					"Cookie: __Host-swarmbox=bob\r\nX-Key: " KEY "\r\n\r\n",
					method, path);
	struct gate_verdict v;
	struct http_head head;

	(void)http_parse_request(slice_of(text), 0, &head);
	gate_decide(&s->arena,
		    &(struct gate_request){ state_cluster(state), "h1", &head,
					    .clock.now_ns = state->time_ns },
		    &v);
	status = v.reply.status;
	return status ? NULL : author_mark(&s->arena, &v.author, v.target).data;
}

static const char *ask_as_bob(const char *method, const char *path, const char *body)
{
	const char *target = pass_gate(method, path);

	return target ? ask_as_root(method, target, body) : "";
}

static const char *id_of(const char *list, const char *stack)
{
	const struct json *all = NULL;
	const char *path =
		arena_printf(&s->arena, "/%s?filters={\"name\":[\"%s_web\"]}", list, stack);

	(void)json_parse(&s->arena, slice_of(ask_as_root("GET", path, "")), &all, NULL);
	return json_text(&s->arena, json_first(all), "ID");
}

TEST(a_login_for_one_stack_gets_no_action_shell_log_or_config_of_another)
{
	static const char *const requests[][2] = {
		{ "GET", "/services/%s_web/logs?stdout=1" },
		{ "GET", "/configs/%s_conf" },
		{ "GET", "/swarm/usage/%s_web" },
		{ "GET", "/swarm/usage/shop_ill,%s_web" },
		{ "GET", "/swarm/view?placement=%s_web" },
		{ "GET", "/swarm/stacks/%s/history" },
		{ "GET", "/swarm/stacks/%s/history?only-stacks=other" },
		{ "POST", "/swarm/act/%s_web?check=restart" },
		{ "POST", "/swarm/act/%s_web?do=restart" },
		{ "POST", "/swarm/act/%s_ill?do=scale&replicas=0" },
		{ "POST", "/swarm/stacks/%s/rollback?to=1" },
	};

	begin_two_stacks();
	for (int is_own = 0; is_own < 2; is_own++) {
		const char *stack = is_own ? "shop" : "other", *task = id_of("tasks", stack);
		const char *exec = arena_printf(&s->arena, "/tasks/%s/exec", task);

		ask_as_bob("GET", arena_printf(&s->arena, "/tasks/%s/logs?stdout=1", task), "");
		CHECK_INT(status, is_own ? 200 : 403);
		ask_as_bob("POST", exec, "{}"); /* without a command */
		CHECK_INT(status, is_own ? 400 : 403);
		CHECK(!pass_gate("POST", arena_printf(&s->arena, "/swarm/projects/%s/compose",
						      stack)) == !is_own);
		for (size_t i = 0; i < sizeof(requests) / sizeof(*requests); i++) {
			const char *path = requests[i][1], *at = strstr(path, "%s");

			ask_as_bob(requests[i][0],
				   arena_printf(&s->arena, "%.*s%s%s", (int)(at - path), path,
						stack, at + 2),
				   "");
			CHECK_INT(status, is_own ? 200 : 403);
		}
	}
	trio_end(s);
}

TEST(a_login_for_one_stack_cannot_act_on_nodes_or_on_the_whole_swarm)
{
	static const char *const paths[] = { "/swarm/act/host3?do=drain", "/swarm/offsite/run",
					     "/swarm/nodes/host3/availability?do=drain",
					     "/swarm/act/other_alone?do=restart" };

	begin_two_stacks();
	for (size_t i = 0; i < sizeof(paths) / sizeof(*paths); i++) {
		ask_as_bob("POST", paths[i], "");
		CHECK_INT(status, 403);
	}
	trio_end(s);
}

TEST(a_login_for_one_stack_cannot_type_into_the_shell_of_another)
{
	begin_two_stacks();
	scenario_do(s, "host2$ POST /services/other_web/exec '{\"Cmd\":[\"cat\"]}' &");
	scenario_do(s, "after 1 s");
	const char *path = arena_printf(&s->arena, "/swarm/exec/%.25s",
					buf_str(&s->calls->body) + strlen("{\"ID\":\""));

	ask_as_bob("POST", path, "{\"Data\":\"YQ==\"}");
	CHECK_INT(status, 403);
	ask_as_root("POST", path, "{\"Data\":\"YQ==\"}");
	CHECK_INT(status, 204);
	trio_end(s);
}

TEST(no_list_of_a_login_for_one_stack_names_another)
{
	static const char *const paths[] = {
		"/swarm/view?tasks=1", "/swarm/view?tasks=1&brief=1",
		"/swarm/volumes",      "/swarm/changes",
		"/swarm/offsite",      "/swarm/offsite/repositories",
		"/swarm/audit",	       "/swarm/audit?tail=1",
	};

	begin_two_stacks();
	scenario_do(s, "the bucket is full");
	scenario_do(s, "host1$ swarmbox offsite run");
	scenario_do(s, "host1$ swarmbox service scale -d other_ill=2");
	const char *service = id_of("services", "other"), *task = id_of("tasks", "other");

	for (size_t i = 0; i < sizeof(paths) / sizeof(*paths); i++) {
		CHECK(strstr(ask_as_root("GET", paths[i], ""), "other"));
		const char *answer = ask_as_bob("GET", paths[i], "");

		CHECK(status == 200 && strstr(answer, "shop"));
		for (const char *at = strstr(answer, "other"); at; at = strstr(at + 1, "other"))
			if (at[-1] != 'n') /* the word "another" is no leak of the stack "other" */
				CHECK_STR(at, "");
		CHECK(!strstr(answer, service) && !strstr(answer, task));
	}
	CHECK(strstr(ask_as_bob("GET", "/swarm/view", ""), "service shop_ill runs 0 of 1"));
	scenario_free(s);
}

TEST(a_login_for_one_stack_gets_only_its_own_requests_and_figures)
{
	begin_two_stacks();
	for (int i = 0; i < 2; i++) {
		const char *stack = i ? "shop" : "other";

		scenario_do(s, arena_printf(&s->arena,
					    "host1$ swarmbox service update -d --label-add "
					    "swarmbox.http.host=%s.test --label-add "
					    "swarmbox.http.port=80 %s_web",
					    stack, stack));
		scenario_do(
			s,
			arena_printf(&s->arena,
				     "host3 gets 60 requests a minute for %s with 0 percent errors",
				     stack));
	}
	scenario_do(s, "after 30 s");
	ask_as_bob("GET", "/swarm/requests?services=shop_web", "");
	CHECK_INT(status, 200);
	ask_as_bob("GET", "/swarm/requests?services=shop_web,other_web", "");
	CHECK_INT(status, 403);
	ask_as_bob("GET", "/swarm/traffic", "");
	scenario_do(s, "after 1 s");
	CHECK(strstr(ask_as_root("GET", "/swarm/traffic", ""), "other_web"));
	const char *answer = ask_as_bob("GET", "/swarm/traffic", "");

	CHECK(strstr(answer, "shop_web") && !strstr(answer, "other"));
	scenario_free(s);
}

TEST(the_view_of_a_login_for_one_stack_follows_only_that_stack)
{
	begin_two_stacks();
	const char *own = id_of("services", "shop"), *foreign = id_of("services", "other");
	const char *task = id_of("tasks", "other");

	scenario_send(s, scenario_host(s, "host2"), "GET",
		      pass_gate("GET", "/swarm/view?follow=1&tasks=1"), "");
	scenario_do(s, "host1$ swarmbox service update -q --force other_web");
	scenario_do(s, "host1$ swarmbox stack rm other");
	scenario_do(s, "host1$ swarmbox stack rm shop");
	scenario_do(s, "after 30 s");
	const char *stream = buf_str(&s->calls->body);

	CHECK(!strstr(stream, "other_") && !strstr(stream, foreign) && !strstr(stream, task));
	CHECK(strstr(stream, arena_printf(&s->arena, "\"id\":\"%s\",\"gone\":true", own)));
	trio_end(s);
}

TEST(a_login_gets_no_command_of_a_dump_during_a_backup)
{
	int has_met_job = 0;

	begin_two_stacks();
	scenario_do(
		s,
		"host1$ swarmbox service update -q --label-add swarmbox.backup.dump=hush shop_web");
	ask_as_root("POST", "/swarm/offsite/run", "");
	for (int i = 0; i < 200; i++) {
		has_met_job |= strstr(ask_as_root("GET", "/swarm/offsite/repositories", ""),
				      "hush") != NULL;
		CHECK(!strstr(ask_as_bob("GET", "/swarm/offsite/repositories", ""), "hush"));
		CHECK(!strstr(ask_as_bob("GET", "/swarm/offsite", ""), "hush"));
		scenario_do(s, "after 50 ms");
	}
	CHECK(has_met_job && !strstr(ask_as_bob("GET", "/swarm/view", ""), "hush"));
	trio_end(s);
}

TEST(a_login_lasts_as_long_as_its_maker_has_said)
{
	begin_two_stacks();
	const struct state *state = manager_state(trio_leader(s)->manager);
	const struct list *logins = &state_cluster(state)->logins;
	const char *hash = hash_of("__Host-swarmbox=bob\n" KEY);

	CHECK(web_login_find(logins, hash,
			     (struct leader_clock){ state->time_ns + 47 * 3600 * SECOND_NS, 0 }));
	CHECK(!web_login_find(logins, hash,
			      (struct leader_clock){ state->time_ns + 49 * 3600 * SECOND_NS, 0 }));
	trio_end(s);
}

TEST(revoking_a_person_removes_what_that_person_has_made)
{
	begin_two_stacks();
	CHECK(strstr(scenario_do(s, "host1$ swarmbox web ls"), "operator:shop"));
	CHECK(strstr(scenario_do(s, "host1$ swarmbox web revoke an"), "has no login or token"));
	CHECK(pass_gate("GET", "/swarm/view"));
	CHECK(strstr(scenario_do(s, "host1$ swarmbox web revoke ann"), "bob"));
	scenario_do(s, "after 1 s");
	CHECK(!pass_gate("GET", "/swarm/view") && status == 401);
	trio_end(s);
}

TEST(revoking_finds_a_person_under_either_spelling)
{
	s = trio_new();
	for (int i = 0; i < 2; i++) {
		ask_as_root("POST", "/swarm/logins?via=user&client-level=8&author=root%40h1",
			    "{\"Name\":\"dev_one\",\"Role\":\"operator\",\"Hash\":\"" LINK "\"}");
		ask_as_root("POST", "/swarm/logins?via=user&client-level=8&author=dev.one%40h1",
			    arena_printf(
				    &s->arena,
				    "{\"Name\":\"guest\",\"Role\":\"operator\",\"Hash\":\"%064d\"}",
				    7));
		CHECK(strstr(scenario_do(s, "host1$ swarmbox web revoke dev-one"), "has no login"));
		const char *gone = scenario_do(s, i ? "host1$ swarmbox web revoke dev.one" :
						      "host1$ swarmbox web revoke dev_one");

		CHECK(strstr(gone, "dev_one") && strstr(gone, "guest"));
	}
	trio_end(s);
}

TEST(health_gives_notice_before_a_token_in_use_expires)
{
	s = trio_new();
	ask_as_root("POST", "/swarm/logins",
		    "{\"Name\":\"metrics\",\"Role\":\"program\",\"Lifetime\":3600000000000,"
		    "\"Hash\":\"" LINK "\"}");
	CHECK(!strstr(ask_as_root("GET", "/swarm/health", ""), "metrics"));
	ask_as_root("POST", "/swarm/logins/" LINK "/used", "");
	CHECK(strstr(ask_as_root("GET", "/swarm/health", ""), "the token metrics is in use"));
	trio_end(s);
}
