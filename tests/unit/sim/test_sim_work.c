/* A manager's work grows at most linearly with a project, and not with the other projects. The
 * scratch memory of its steps measures the work, because each examination of a service or a route
 * allocates some. */
#include <stdio.h>
#include <string.h>
#include "tests/sim/check_derived.h"
#include "tests/sim/scenario.h"
#include "tests/sim/witness.h"
#include "unit.h"

enum { FEW = 30, MANY = 300, GROWTH_MAX = 12, OTHERS = 10 };

/* Returns a swarm without the simulator's judge, whose work grows with the cube of a
 * project's size. */
static struct scenario *begin_swarm_of(const char *nodes)
{
	struct scenario *s = scenario_new(0);

	witness_dismiss(s->sim);
	scenario_do(s, arena_printf(&s->arena, "a swarm of %s", nodes));
	scenario_do(s, "events are not shown");
	return s;
}

static void check_measured_step(const struct scenario *s, const char *output, int status)
{
	CHECK_STR(s->error.text, "");
	CHECK_STR(strstr(output, "exit status") ? output : "", "");
	CHECK_INT(status, 200);
}

/* Runs the command, which must succeed, and returns the managers' work for it. */
static uint64_t measure_command(struct scenario *s, const char *command)
{
	const uint64_t before = check_derived_work_bytes();
	const char *output =
		scenario_do(s, arena_printf(&s->arena, "laptop$ swarmbox %s", command));

	check_measured_step(s, output, 200);
	return check_derived_work_bytes() - before;
}

static uint64_t measure_request(struct scenario *s, const char *path)
{
	const uint64_t before = check_derived_work_bytes();
	int status = 0;

	scenario_ask(s, scenario_host(s, "leader"), "GET", path, "", &status);
	check_measured_step(s, "", status);
	return check_derived_work_bytes() - before;
}

/* Writes a project with a copied volume, and enters its folder. Only its first service runs. */
static void write_measured_project(struct scenario *s, const char *name, int services,
				   bool has_routes)
{
	struct buf step;

	scenario_do(s, arena_printf(&s->arena, "laptop$ cd /home/me/%s", name));
	buf_init(&step, SCENARIO_TEXT_MAX);
	buf_add_str(&step, "laptop$ cat > compose.yaml\n> volumes: {data: {}}\n> services:\n"
			   ">   db:\n>     image: app0\n>     volumes: [data:/data]\n"
			   ">     deploy: {labels: {swarmbox.copy: 1m}}\n");
	for (int i = 1; i < services; i++) {
		buf_printf(&step, ">   s%d:\n>     image: app0\n", i);
		buf_add_str(&step, ">     deploy: {replicas: 0, endpoint_mode: dnsrr}\n");
		if (has_routes)
			buf_printf(&step,
				   ">     labels: {swarmbox.http.host: s%d.%s.example, "
				   "swarmbox.http.port: 80}\n",
				   i, name);
	}
	scenario_do(s, arena_str(&s->arena, buf_slice(&step)));
	buf_done(&step);
}

static void check_work_limit(const char *what, uint64_t work, uint64_t limit)
{
	char excess[128] = "";

	if (work > limit)
		(void)snprintf(excess, sizeof(excess), "%s: %ju, above %ju", what, work, limit);
	CHECK_STR(excess, "");
}

static const char *const measured_commands[] = {
	"compose up -d",
	"compose up -d",
	"health",
	"/services?placement=1", /* in many pieces, which must not each study the project */
	"service update -d --env-add A=b shop_s1",
	"compose stop",
	"compose start",
	"compose down",
};
enum { COMMANDS = sizeof(measured_commands) / sizeof(*measured_commands) };

static void measure_project(int services, uint64_t work[COMMANDS])
{
	struct scenario *s = begin_swarm_of("1 manager");

	write_measured_project(s, "shop", services, false);
	for (int i = 0; i < COMMANDS; i++)
		work[i] = *measured_commands[i] == '/' ? measure_request(s, measured_commands[i]) :
							 measure_command(s, measured_commands[i]);
	scenario_free(s);
}

TEST(ten_times_the_services_cost_about_ten_times_the_work)
{
	uint64_t few[COMMANDS], many[COMMANDS];

	measure_project(FEW, few);
	measure_project(MANY, many);
	for (int i = 0; i < COMMANDS; i++)
		check_work_limit(measured_commands[i], many[i], GROWTH_MAX * few[i]);
}

static const char *const data_commands[] = {
	"compose up -d --home host1",
	"compose up -d",
	"compose move host2",
	"volume ls",
};
enum { DATA_COMMANDS = sizeof(data_commands) / sizeof(*data_commands) };

/* Each volume has a service. Only the backup tool runs, and it mounts them all. */
static void measure_shared_data(int volumes, uint64_t work[DATA_COMMANDS])
{
	struct scenario *s = begin_swarm_of("1 manager and 1 worker");
	struct buf step;

	scenario_do(s, "laptop$ cd /home/me/shop");
	buf_init(&step, SCENARIO_TEXT_MAX);
	buf_add_str(&step, "laptop$ cat > compose.yaml\n> volumes:\n");
	for (int i = 0; i < volumes; i++)
		buf_printf(&step, ">   v%d: {}\n", i);
	buf_add_str(&step, "> services:\n");
	for (int i = 0; i < volumes; i++)
		buf_printf(&step, ">   s%d: {image: app0, scale: 0, volumes: [v%d:/data]}\n", i, i);
	buf_add_str(&step, ">   backup:\n>     image: app0\n"
			   ">     deploy: {labels: {swarmbox.copy: 1h}}\n>     volumes:\n");
	for (int i = 0; i < volumes; i++)
		buf_printf(&step, ">       - v%d:/data%d\n", i, i);
	scenario_do(s, arena_str(&s->arena, buf_slice(&step)));
	buf_done(&step);
	for (int i = 0; i < DATA_COMMANDS; i++)
		work[i] = measure_command(s, data_commands[i]);
	scenario_free(s);
}

/* Each volume's record names all volumes that are copied together with it, so a part of the work is
 * quadratic. */
TEST(ten_times_the_volumes_cost_far_less_than_a_hundred_times_the_work)
{
	enum { VOLUMES = 4, DATA_GROWTH_MAX = 40 };
	uint64_t few[DATA_COMMANDS], many[DATA_COMMANDS];

	measure_shared_data(VOLUMES, few);
	measure_shared_data(10 * VOLUMES, many);
	for (int i = 0; i < DATA_COMMANDS; i++)
		check_work_limit(data_commands[i], many[i], DATA_GROWTH_MAX * few[i]);
}

TEST(an_unchanged_up_costs_far_less_than_the_first)
{
	struct scenario *s = begin_swarm_of("1 manager");

	write_measured_project(s, "shop", FEW, true);
	const uint64_t first = measure_command(s, "compose up -d");

	scenario_do(s, "after 10 s");
	check_work_limit("up", measure_command(s, "compose up -d"), first / 2);
	scenario_free(s);
}

static uint64_t measure_view(int services, bool has_routes)
{
	struct scenario *s = begin_swarm_of("1 manager");

	write_measured_project(s, "shop", services, has_routes);
	measure_command(s, "compose up -d");
	const uint64_t work = measure_request(s, "/swarm/view?tasks=1");

	scenario_free(s);
	return work;
}

TEST(a_view_does_not_settle_the_routes_again)
{
	check_work_limit("the view", measure_view(FEW, true), 3 * measure_view(FEW, false) / 2);
}

TEST(a_question_about_one_project_studies_no_other)
{
	struct scenario *s = begin_swarm_of("1 manager");

	write_measured_project(s, "shop", 3, false);
	measure_command(s, "compose up -d");
	const uint64_t alone = measure_request(s, "/services/shop_db");

	for (int i = 0; i < OTHERS; i++) {
		write_measured_project(s, arena_printf(&s->arena, "other%d", i), 3, false);
		measure_command(s, "compose up -d");
	}
	check_work_limit("inspect", measure_request(s, "/services/shop_db"), alone + alone / 100);
	scenario_free(s);
}

static int count_occurrences(const char *text, const char *part)
{
	int count = 0;

	for (const char *at = strstr(text, part); at; at = strstr(at + 1, part))
		count++;
	return count;
}

/* Each of the three failing services must be named once, and the summary must follow. */
static void check_whole_health(struct scenario *s, const char *host, const char *path)
{
	int status = 0;
	const char *answer = scenario_ask(s, scenario_host(s, host), "GET", path, "", &status);

	CHECK_INT(status, 200);
	for (int i = 0; i < 3; i++)
		CHECK_INT(count_occurrences(answer,
					    arena_printf(&s->arena, "service p%d_s1 runs", i)),
			  1);
	CHECK_INT(count_occurrences(answer, "}],\"level\":8,\"status\":\"critical\",\"summary\":"
					    "\"2 nodes, 450 services\""),
		  1);
}

TEST(health_in_pieces_names_each_problem_once_at_any_manager_and_in_a_view)
{
	struct scenario *s = begin_swarm_of("2 managers");

	for (int i = 0; i < 3; i++) {
		write_measured_project(s, arena_printf(&s->arena, "p%d", i), 150, false);
		measure_command(s, "compose up -d");
		measure_command(s, arena_printf(&s->arena,
						"service update -d --replicas 1 --constraint-add "
						"node.hostname==none p%d_s1",
						i));
	}
	scenario_do(s, "after 130 s");
	check_whole_health(s, "host1", "/swarm/health");
	check_whole_health(s, "host2", "/swarm/health");
	check_whole_health(s, "host2", "/swarm/view");
	CHECK_STR(s->error.text, "");
	scenario_free(s);
}
