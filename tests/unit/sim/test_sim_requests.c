/* What the daily commands cost their link: no more with many services than with few, and no more
 * beside other projects than alone. */
#include <string.h>
#include "tests/sim/scenario.h"
#include "unit.h"

enum { FEW = 3, LOG_MAX = 1 << 20 };

static struct scenario *begin_counted_swarm(void)
{
	struct scenario *s = scenario_new(0);

	scenario_do(s, "a swarm of 1 manager");
	scenario_do(s, "events are not shown");
	return s;
}

/* Writes a project with a volume, and enters its folder. Only the first services get a task. */
static void write_counted_project(struct scenario *s, const char *name, int services, int running)
{
	struct buf step;

	scenario_do(s, arena_printf(&s->arena, "laptop$ cd /home/me/%s", name));
	buf_init(&step, SCENARIO_TEXT_MAX);
	buf_add_str(&step, "laptop$ cat > compose.yaml\n> volumes: {data: {}}\n> services:\n");
	for (int i = 0; i < services; i++)
		buf_printf(&step, ">   s%d: {image: app0, deploy: {replicas: %d}, volumes: [%s]}\n",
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

/* The command must succeed. */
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
	struct scenario *s = begin_counted_swarm();

	write_counted_project(s, "shop", 2 * FEW, 2 * FEW);
	count_command(s, "compose up -d");
	CHECK_INT(count_command(s, "compose top").tally.round_trips, 2);
	scenario_free(s);
}
