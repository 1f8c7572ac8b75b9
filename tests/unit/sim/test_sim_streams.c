/* Streams of events, and commands in tasks, for the client of a follower in a simulated swarm. */
#include <string.h>
#include "applets/manager/api/engine_routing.h"
#include "docker/logmux.h"
#include "applets/lib/model/window.h"
#include "tests/sim/engine_logs.h"
#include "tests/sim/scenario.h"
#include "unit.h"

static struct scenario *s;

static void begin_streams(void)
{
	s = scenario_new(0);
	scenario_do(s, "a swarm of 3 managers");
	scenario_do(s, "host1$ swarmbox service create -q --name web "
		    "--constraint node.hostname==host3 app0");
}

/* Returns what the newest open request has received. */
static const char *received_text(void)
{
	scenario_do(s, "after 2 s");
	return s->calls ? buf_str(&s->calls->body) : "the stream has ended";
}

static int count_in(const char *text, const char *part)
{
	int n = 0;

	for (text = strstr(text, part); text; text = strstr(text + 1, part))
		n++;
	return n;
}

static int post_input_with(const char *stream, const char *query, const char *body)
{
	int status;

	scenario_ask(s, scenario_host(s, "host2"), "POST",
		     arena_printf(&s->arena, "/swarm/exec/%.25s%s", stream + strlen("{\"ID\":\""),
				  query), body, &status);
	return status;
}

static int post_input(const char *stream, const char *body)
{
	return post_input_with(stream, "", body);
}

TEST(a_stream_of_events_outlives_the_leader_and_has_each_change_once)
{
	begin_streams();
	scenario_do(s, "host2$ GET /events &");
	scenario_do(s, "host1$ swarmbox service scale -d web=2");
	scenario_do(s, "host1 is killed");
	scenario_do(s, "host3$ swarmbox network create back");
	scenario_do(s, "host3$ swarmbox network rm back");
	scenario_do(s, "after 40 s");
	CHECK_INT(count_in(received_text(), "\"replicas.new\":\"2\",\"replicas.old\":\"1\""), 1);
	CHECK_INT(count_in(received_text(), "\"host1\",\"state.new\":\"down\""), 1);
	CHECK_INT(count_in(received_text(), "\"create\""), 1);
	CHECK_INT(count_in(received_text(), "\"remove\""), 1);
	CHECK_INT(count_in(received_text(), "\"task\""), 0);
	scenario_free(s);
}

TEST(filters_select_past_events_and_those_of_tasks)
{
	begin_streams();
	scenario_do(s, "host2$ GET /events?since=0&filters={%22service%22:[%22we%22],"
		    "%22event%22:[%22create%22]} &");
	CHECK_INT(count_in(received_text(), "\n"), 1);
	scenario_do(s, "host2$ GET /events?filters={%22type%22:[%22task%22],"
		    "%22label%22:[%22state.new=running%22]} &");
	scenario_do(s, "host1$ swarmbox service scale web=3");
	CHECK_INT(count_in(received_text(), "\n"), 2);
	scenario_free(s);
}

TEST(only_the_newest_events_are_kept_and_streams_are_limited)
{
	begin_streams();
	for (int i = 0; i < 260; i++)
		scenario_do(s, arena_printf(&s->arena, "host1$ swarmbox config create c%d x", i));
	scenario_do(s, "host1$ GET /events?since=0 &");
	CHECK_INT(count_in(received_text(), "\n"), 256);
	CHECK_INT(count_in(received_text(), "\"c3\""), 0);
	scenario_do(s, "host1$ 255 times GET /events &");
	CHECK(strstr(scenario_do(s, "host1$ GET /events"), "503"));
	scenario_do(s, "the client of request 2 disconnects");
	CHECK(strstr(scenario_do(s, "host1$ GET /events?until=1"), "299"));
	scenario_free(s);
}

TEST(a_command_gets_more_input_and_gives_more_output_than_one_window)
{
	const char *first;
	char name[5000] = "";
	int status;

	begin_streams();
	scenario_do(s, "host2$ POST /services/web/exec '{\"Cmd\":[\"cat\"],\"Tty\":true}' &");
	first = arena_str(&s->arena, slice_of(received_text()));
	for (int i = 0; i < 40; i++)
		CHECK_INT(post_input(first, "{\"Data\":\"eA==\"}"), 204);
	CHECK_INT(count_in(received_text(), "eA=="), 40);
	CHECK_INT(post_input(first, "{\"Data\":7}"), 400);
	CHECK_INT(post_input(first, "{\"Close\":true}"), 204);
	CHECK_STR(received_text(), "the stream has ended");
	CHECK_INT(post_input(first, "{}"), 404);
	memset(name, 'u', sizeof(name) - 1);
	scenario_ask(s, scenario_host(s, "host2"), "POST", "/services/web/exec",
		     arena_printf(&s->arena, "{\"Cmd\":[\"%s\"]}", name), &status);
	CHECK_INT(status, 400);
	scenario_free(s);
}

TEST(input_that_goes_ahead_is_limited_and_has_no_gap)
{
	static const char piece[] = "{\"Data\":\"eA==\"}";
	const char *first;

	begin_streams();
	scenario_do(s, "host2$ POST /services/web/exec '{\"Cmd\":[\"cat\"],\"Tty\":true}' &");
	first = arena_str(&s->arena, slice_of(received_text()));
	CHECK(strstr(first, "\"Streams\":true"));
	CHECK_INT(post_input_with(first, "?number=1&ahead=1", piece), 204);
	CHECK_INT(post_input_with(first, "?number=3&ahead=1", piece), 409);
	CHECK_INT(post_input_with(first, "?number=2", piece), 204);
	CHECK_INT(count_in(received_text(), "eA=="), 2);
	scenario_do(s, "host3 is frozen");
	for (int i = 0; i < WINDOW_INPUTS_MAX; i++)
		CHECK_INT(post_input_with(first, "?ahead=1", piece), 204);
	CHECK_INT(post_input_with(first, "?ahead=1", piece), 409);
	scenario_free(s);
}

TEST(a_confirmed_read_does_not_ask_the_leader)
{
	begin_streams();
	scenario_do(s, "host1 is killed");
	scenario_do(s, "host3 is killed");
	CHECK(strstr(scenario_do(s, "host2$ GET /services?confirmed"), "200"));
	CHECK(strstr(scenario_do(s, "host2$ GET /services"), "503"));
	scenario_free(s);
}

TEST(a_command_starts_once_at_most_whenever_the_leader_dies)
{
	for (uint64_t us = 0; us < 12 * MS; us += 1500) {
		int starts;

		begin_streams();
		scenario_do(s, "host2$ POST /services/web/exec '{\"Cmd\":[\"cat\"]}' &");
		sim_pass(s->sim, us);
		starts = count_in(scenario_do(s, "host1 is killed"), "starts a command");
		starts += count_in(scenario_do(s, "after 5 s"), "starts a command");
		CHECK(starts <= 1);
		CHECK(starts == 1 || !s->calls);	/* the client does not wait in vain */
		scenario_free(s);
	}
}

TEST(a_connection_to_an_engine_passes_bytes_and_ends_with_its_node)
{
	const char *first;

	begin_streams();
	scenario_do(s, "host2$ POST /nodes/host3/engine &");
	first = arena_str(&s->arena, slice_of(received_text()));
	for (int i = 0; i < 40; i++)
		CHECK_INT(post_input(first, "{\"Data\":\"eA==\"}"), 204);
	CHECK_INT(count_in(received_text(), "eA=="), 40);
	scenario_do(s, "host3 is killed");
	CHECK_STR(received_text(), "the stream has ended");
	CHECK(strstr(scenario_do(s, "host2$ POST /nodes/host3/engine"), "is not connected"));
	scenario_free(s);
}

static int post_raw_input(const char *stream, struct slice bytes)
{
	struct cli_request r = { .method = "POST", .path =
		arena_printf(&s->arena, "/swarm/exec/%.25s", stream + strlen("{\"ID\":\"")) };
	struct cli_answer answer = { 0 };
	struct errmsg msg;
	struct buf body;

	buf_init(&body, SESSION_REPORT_MAX);
	buf_add_str(&body, "{}");
	session_add_bytes(&body, bytes);
	r.body = buf_slice(&body);
	const int err = scenario_exchange(scenario_host(s, "host2"), &r, &s->arena, &answer, &msg);

	buf_done(&body);
	return err < 0 ? err : answer.status;
}

/* Returns the bytes of all pieces after the first line; the engine may have split them. */
static struct slice received_bytes(void)
{
	scenario_do(s, "after 2 s");
	char *all = arena_new(&s->arena, s->calls->body.len);
	struct slice rest = buf_slice(&s->calls->body);
	size_t len = 0;

	for ((void)slice_cut(&rest, '\n'); rest.len;) {
		const struct json *line = NULL;
		uint64_t n = 0;

		if (json_parse(&s->arena, slice_cut(&rest, '\n'), &line, NULL) < 0 ||
		    json_to_u64(json_get(line, "Length"), &n) < 0 || n > rest.len)
			return SLICE("a piece is not raw");
		memcpy(all + len, rest.data, n);
		len += n;
		rest = slice_skip(rest, n);
	}
	return (struct slice){ all, len };
}

TEST(only_a_client_that_asks_sends_and_gets_bytes_without_base64)
{
	static const char much[WINDOW_PIECE_MAX + 1];
	const char *first;

	begin_streams();
	scenario_do(s, "host2$ POST /nodes/host3/engine?raw=1 &");
	first = arena_str(&s->arena, slice_of(received_text()));
	CHECK(strstr(first, "\"Raw\":true"));
	CHECK_INT(post_raw_input(first, SLICE("\"\n\xff\0}")), 204);
	CHECK_INT(post_input(first, "{\"Data\":\"eA==\"}"), 204);
	CHECK_INT(post_raw_input(first, (struct slice){ much, sizeof(much) }), 413);
	CHECK(slice_equal(received_bytes(), SLICE("\"\n\xff\0}x")));
	scenario_do(s, "host2$ POST /nodes/host3/engine &");
	first = arena_str(&s->arena, slice_of(received_text()));
	CHECK(!strstr(first, "Raw"));
	CHECK_INT(post_raw_input(first, SLICE("x")), 400);
	scenario_free(s);
}

static struct engine_routing_origin origin_at(const char *host)
{
	return (struct engine_routing_origin){
		.state = manager_state(scenario_host(s, host)->manager)
	};
}

static struct engine_route reach_by(const char *word)
{
	const struct http_head head = { SLICE("GET"), .target =
		slice_of(arena_printf(&s->arena, "/v1.41/containers/%s/top?a=b", word)) };

	scenario_do(s, "after 20 s");
	return engine_routing_find(&s->arena, origin_at("host2"), &head);
}

TEST(composes_name_follows_its_slot_and_two_owners_are_refused)
{
	begin_streams();
	CHECK(!reach_by("p-web-1").node_id);
	scenario_do(s, "host1$ swarmbox service update -d --label-add com.docker.compose.project=p "
		    "--label-add com.docker.compose.service=web web");
	CHECK_STR(reach_by("p-web-1").node_id, scenario_host(s, "host3")->node_id);
	CHECK(slice_has_prefix(slice_of(reach_by("p-web-1").target), "/v1.41/containers/3000"));
	CHECK(strstr(reach_by("p-web-1").target, "/top?a=b"));
	CHECK(!reach_by("p-web-2").node_id && !reach_by("3000").node_id);
	scenario_do(s, "host1$ swarmbox service update -d --constraint-rm node.hostname==host3 "
		    "--constraint-add node.hostname==host1 web");
	CHECK_STR(reach_by("p-web-1").node_id, scenario_host(s, "host1")->node_id);
	CHECK(!reach_by("p-web-1").refusal);
	CHECK(reach_by("100000000001").node_id && !reach_by("100000000001").refusal);
	scenario_host(s, "host1")->engine.serial += UINT32_MAX;	/* the next id begins alike */
	scenario_do(s, "host1$ swarmbox service create -q -l com.docker.compose.project=p "
		    "-l com.docker.compose.service=web --constraint node.hostname==host1 "
		    "--name twin app0");
	CHECK(reach_by("100000000001").refusal);
	CHECK(reach_by("p-web-1").refusal);
	scenario_free(s);
}

static const char *reach_image(const char *host, const char *rest)
{
	const struct http_head head = { SLICE("GET"), .target = slice_of(arena_printf(&s->arena,
		"/nodes/%s/images/%s", scenario_host(s, host)->node_id, rest)) };

	return engine_routing_find(&s->arena, origin_at("host1"), &head).target;
}

TEST(a_nodes_list_of_containers_has_only_the_tasks_of_one_stack)
{
	s = scenario_new(0);
	scenario_do(s, "a swarm of 1 manager and 1 worker");
	const struct http_head head = { SLICE("GET"), .target = slice_of(arena_printf(&s->arena,
		"/nodes/%s/containers/json?stack=a%%22&filters=%%7B%%7D",
		scenario_host(s, "host2")->node_id)) };

	CHECK_STR(engine_routing_find(&s->arena, origin_at("host1"), &head).target,
		  "/containers/json?all=1&filters=%7B%22label%22%3A%5B%22com.docker.swarm.task.id"
		  "%22%2C%22com.docker.stack.namespace%3Da%5C%22%22%5D%7D");
	scenario_free(s);
}

TEST(only_a_managers_image_is_inspected_by_its_name)
{
	s = scenario_new(0);
	scenario_do(s, "a swarm of 1 manager and 1 worker");
	CHECK_STR(reach_image("host1", "r.test:5000/a/b:1/json"), "/images/r.test:5000/a/b:1/json");
	CHECK(!reach_image("host1", "a:1/get"));
	CHECK_STR(reach_image("host2", "json?all=1"), "/images/json"); /* for `compose df` */
	CHECK(!reach_image("host2", "a:1/json"));
	scenario_free(s);
}

/* Returns how many of the flood's lines the answer has, in order; *error: its error, or "". */
static int count_flood_lines(struct slice rest, const char **error)
{
	enum logmux_stream stream;
	struct logmux mux;
	struct slice line;
	int n = 0;

	logmux_init(&mux, 0);
	while (logmux_next(&mux, &rest, &stream, &line) > 0 &&
	       slice_is(line, arena_printf(&s->arena, "%079d\n", n)))
		n++;
	*error = arena_str(&s->arena, slice_of(logmux_error(&mux, "")));
	return n;
}

TEST(a_log_of_many_windows_arrives_whole_through_a_follower)
{
	for (int seed = 1; seed <= 10; seed++) {
		const struct cli_request r = { .path = "/services/flood/logs?stdout=1" };
		struct cli_answer answer;
		const char *error;

		begin_streams();
		scenario_do(s, "host1$ swarmbox service create -q --name flood "
			    "--constraint node.hostname==host3 app0");
		scenario_do(s, arena_printf(&s->arena, "delays follow the seed %d", seed));
		CHECK_INT(scenario_exchange(scenario_host(s, "host2"), &r, &s->arena, &answer,
					    NULL), 0);
		CHECK_INT(count_flood_lines(answer.body, &error), ENGINE_LOGS_FLOOD);
		CHECK_STR(error, "");
		scenario_free(s);
	}
}
