/* The network cost of the daily commands. It must be no higher with many services than with few,
 * and no higher beside other projects than alone. */
#include <stdio.h>
#include <string.h>
#include "tests/sim/scenario.h"
#include "unit.h"

enum { FEW = 3, MANY = 300, LOG_MAX = 1 << 20 };

static struct scenario *begin_counted_swarm(const char *nodes)
{
	struct scenario *s = scenario_new(0);

	scenario_do(s, arena_printf(&s->arena, "a swarm of %s", nodes));
	scenario_do(s, "events are not shown");
	return s;
}

/* Writes a project with a volume, and enters its folder. Only the first `running` services get a
 * task. The services' keys contain the project's name, because `up` also reads other services with
 * mounts and the same key. */
static void write_counted_project(struct scenario *s, const char *name, int services, int running)
{
	struct buf step;

	scenario_do(s, arena_printf(&s->arena, "laptop$ cd /home/me/%s", name));
	buf_init(&step, SCENARIO_TEXT_MAX);
	buf_add_str(&step, "laptop$ cat > compose.yaml\n> volumes: {data: {}}\n");
	if (services == MANY)
		buf_add_str(&step,
			    "> networks: {default: {ipam: {config: [{subnet: 10.9.0.0/16}]}}}\n");
	buf_add_str(&step, "> services:\n");
	for (int i = 0; i < services; i++)
		buf_printf(&step,
			   ">   %s%d: {image: app0, deploy: {replicas: %d}, volumes: [%s]}\n", name,
			   i, i < running, i ? "" : "data:/data");
	scenario_do(s, arena_str(&s->arena, buf_slice(&step)));
	buf_done(&step);
}

struct cost {
	struct scenario_tally tally;
	const char *trips; /* the requests of each round trip, in a line */
};

static void check_command_output(const struct scenario *s, const char *output)
{
	CHECK_STR(s->error.text, "");
	CHECK_STR(strstr(output, "exit status") ? output : "", "");
}

/* Runs the command, which must succeed, and returns its requests and round trips. */
static struct cost count_command(struct scenario *s, const char *command)
{
	struct buf log;
	struct cost cost = { .tally.log = &log };

	buf_init(&log, LOG_MAX);
	s->tally = &cost.tally;
	check_command_output(
		s, scenario_do(s, arena_printf(&s->arena, "laptop$ swarmbox %s", command)));
	cost.trips = arena_str(&s->arena, buf_slice(&log));
	cost.tally.log = nullptr;
	s->tally = nullptr;
	buf_done(&log);
	return cost;
}

TEST(top_asks_for_all_containers_at_once)
{
	struct scenario *s = begin_counted_swarm("1 manager");

	write_counted_project(s, "shop", 2 * FEW, 2 * FEW);
	count_command(s, "compose up -d");
	CHECK_INT(count_command(s, "compose top").tally.round_trips, 2);
	scenario_free(s);
}

static uint32_t count_in_text(const char *text, const char *part)
{
	uint32_t n = 0;

	for (const char *at = strstr(text, part); at; at = strstr(at + 1, part))
		n++;
	return n;
}

/* Counts the requests except the polls of the tasks, whose number depends on how long the tasks
 * take. */
static uint64_t count_other_requests(struct cost cost)
{
	return cost.tally.requests - count_in_text(cost.trips, "GET /tasks;");
}

static void check_wishes_of(int services)
{
	struct scenario *s = begin_counted_swarm("1 manager");

	write_counted_project(s, "shop", services, FEW);
	count_command(s, "compose up -d");
	CHECK_INT(count_other_requests(count_command(s, "compose stop")), 6);
	CHECK_INT(count_other_requests(count_command(s, "compose start")), 6);
	CHECK_INT(count_other_requests(count_command(s, "compose restart")), 6);
	const struct cost down = count_command(s, "compose down");

	CHECK_INT(count_in_text(down.trips, "POST "), 3); /* stop, the services, the network */
	CHECK_INT(count_in_text(down.trips, "GET /services"), 4);
	scenario_free(s);
}

TEST(stop_start_restart_and_down_need_as_many_requests_for_many_services_as_for_few)
{
	check_wishes_of(FEW);
	check_wishes_of(MANY);
}

static struct cost count_unchanged_up(struct scenario *s, int services)
{
	write_counted_project(s, "shop", services, FEW);
	count_command(s, "compose up -d");
	scenario_do(s, "after 1 s");
	return count_command(s, "compose up -d");
}

TEST(an_unchanged_up_needs_as_many_requests_for_many_services_as_for_few)
{
	static const char *const swarms[] = { "1 manager", "3 managers and 1 worker" };

	for (size_t i = 0; i < sizeof(swarms) / sizeof(*swarms); i++) {
		struct scenario *small = begin_counted_swarm(swarms[i]);
		const struct cost few = count_unchanged_up(small, FEW);
		char trips[4096];

		snprintf(trips, sizeof(trips), "%s", few.trips);
		scenario_free(small);
		struct scenario *large = begin_counted_swarm(swarms[i]);

		CHECK_STR(count_unchanged_up(large, MANY).trips, trips);
		CHECK_INT(few.tally.round_trips, 4);
		scenario_free(large);
	}
}

TEST(a_first_up_and_a_deploy_ask_for_no_single_service)
{
	struct scenario *s = begin_counted_swarm("3 managers");

	write_counted_project(s, "shop", 10 * FEW, 0);
	const struct cost up = count_command(s, "compose up -d");
	const struct cost deploy = count_command(s, "stack deploy -c compose.yaml other");

	CHECK_STR(up.tally.requests < 10 * FEW + 10 ? "" : up.trips, "");
	CHECK_INT(count_in_text(up.trips, "GET /services/"), 0);
	CHECK_INT(count_in_text(deploy.trips, "GET /services/"), 0);
	CHECK_INT(count_in_text(deploy.trips, "GET /images/"), 1);
	scenario_free(s);
}

TEST(other_projects_add_no_request_and_hardly_a_byte)
{
	static const char *const commands[] = { "compose up -d", "compose ps", "compose volumes",
						"stack ps shop" };
	enum { COMMANDS = sizeof(commands) / sizeof(*commands), OTHERS = 20 };
	struct scenario *s = begin_counted_swarm("1 manager");
	struct cost alone[COMMANDS];

	count_unchanged_up(s, FEW);
	for (int i = 0; i < COMMANDS; i++)
		alone[i] = count_command(s, commands[i]);
	for (int i = 0; i < OTHERS; i++) {
		write_counted_project(s, arena_printf(&s->arena, "other%d", i), 5, 1);
		count_command(s, "compose up -d");
	}
	scenario_do(s, "laptop$ cd /home/me/shop");
	for (int i = 0; i < COMMANDS; i++) {
		const struct cost beside = count_command(s, commands[i]);

		CHECK_STR(beside.trips, alone[i].trips);
		CHECK_STR(beside.tally.bytes * 100 <= alone[i].tally.bytes * 102 ? "" : commands[i],
			  "");
	}
	scenario_free(s);
}

/* Counts the round trips. Each service has a secret, and the first also a volume. */
static void count_move_and_down(int services, uint64_t *move, uint64_t *down)
{
	struct scenario *s = begin_counted_swarm("1 manager and 1 worker");
	struct buf step;

	scenario_do(s, "laptop$ cd /home/me/shop");
	scenario_do(s, "laptop$ export KEY=secret");
	buf_init(&step, SCENARIO_TEXT_MAX);
	buf_add_str(&step, "laptop$ cat > compose.yaml\n> volumes: {data: {}}\n> secrets:\n");
	for (int i = 0; i < services; i++)
		buf_printf(&step, ">   k%d: {environment: KEY}\n", i);
	buf_add_str(&step, "> services:\n");
	for (int i = 0; i < services; i++)
		buf_printf(&step,
			   ">   s%d: {image: app0, scale: %d, secrets: [k%d], volumes: [%s]}\n", i,
			   i < FEW, i, i ? "" : "data:/data");
	scenario_do(s, arena_str(&s->arena, buf_slice(&step)));
	buf_done(&step);
	count_command(s, "compose up -d --home host1");
	*move = count_command(s, "compose move host2").tally.round_trips;
	*down = count_command(s, "compose down -v").tally.round_trips;
	scenario_free(s);
}

/* The number of polls depends a little on how long the tasks take. */
TEST(move_and_down_need_about_as_many_round_trips_for_many_services_and_secrets_as_for_few)
{
	uint64_t few_move = 0, few_down = 0, many_move = 0, many_down = 0;

	count_move_and_down(FEW, &few_move, &few_down);
	count_move_and_down(10 * FEW, &many_move, &many_down);
	CHECK(many_move < few_move + 10);
	CHECK(many_down < few_down + 10);
}

static void deploy_large_services(struct scenario *s, int release)
{
	enum { MEMBERS = 80, VALUE_BYTES = 14000 };
	struct buf step;

	buf_init(&step, SCENARIO_TEXT_MAX);
	buf_printf(&step, "laptop$ cat > compose.yaml\n> x-env: &env {A: a%0*d}\n> services:\n",
		   VALUE_BYTES, release);
	for (int i = 0; i < MEMBERS; i++)
		buf_printf(&step, ">   s%d: {image: app0, scale: %d, environment: *env}\n", i,
			   i < FEW);
	scenario_do(s, arena_str(&s->arena, buf_slice(&step)));
	buf_done(&step);
	count_command(s, "compose up -d");
}

/* A service is stored with its previous spec, so a stop needs more room than the deploy. */
TEST(services_that_exceed_one_change_stop_and_start_in_parts)
{
	struct scenario *s = begin_counted_swarm("1 manager");

	scenario_do(s, "laptop$ cd /home/me/shop");
	deploy_large_services(s, 1);
	deploy_large_services(s, 2);
	const struct cost stop = count_command(s, "compose stop");

	CHECK_STR(count_in_text(stop.trips, "POST ") < 10 ? "" : stop.trips, "");
	const char *stops = scenario_do(s, "laptop$ swarmbox audit --filter action=stop");

	CHECK_INT(count_in_text(stops, "shop_s"), 80);
	count_command(s, "compose start");
	count_command(s, "compose down");
	scenario_free(s);
}

TEST(a_restart_of_many_services_renews_the_config_of_each)
{
	enum { MEMBERS = 40, VALUE_BYTES = 14000 };
	struct scenario *s = begin_counted_swarm("1 manager");
	struct buf step;

	scenario_do(s, "laptop$ cd /home/me/shop");
	scenario_do(s, "laptop$ cat > app.conf\n> one\n");
	buf_init(&step, SCENARIO_TEXT_MAX);
	buf_printf(&step,
		   "laptop$ cat > compose.yaml\n> x-env: &env {A: a%0*d}\n"
		   "> configs: {app: {file: app.conf}}\n> services:\n",
		   VALUE_BYTES, 0);
	for (int i = 0; i < MEMBERS; i++)
		buf_printf(&step, ">   s%d: {image: app0, configs: [app], environment: *env}\n", i);
	scenario_do(s, arena_str(&s->arena, buf_slice(&step)));
	buf_done(&step);
	count_command(s, "compose up -d");
	scenario_do(s, "laptop$ cat > app.conf\n> two\n");
	count_command(s, "compose restart");
	scenario_free(s);
}
