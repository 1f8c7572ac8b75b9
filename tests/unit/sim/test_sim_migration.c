/* Migrations under crashes, power cuts and partitions, at moments that follow a seed. */
#include <stdio.h>
#include <string.h>
#include "tests/sim/scenario.h"
#include "trio.h"
#include "unit.h"

enum { SEEDS = 12 };

static uint32_t count_word(const char *text, const char *word)
{
	uint32_t count = 0;

	for (; (text = strstr(text, word)) != NULL; text++)
		count++;
	return count;
}

static void migrate_with_faults(int seed, uint32_t *faults)
{
	struct scenario *s = trio_new();
	const char *volumes, *events;

	(void)scenario_do(s, arena_printf(&s->arena, "delays follow the seed %d", seed));
	(void)scenario_do(s, "host1$ swarmbox service create -q --name web --replicas 3 app0");
	(void)scenario_do(s,
			  "host1$ swarmbox service create -q --name db --mount src=a,dst=/a app1");
	(void)scenario_do(s,
			  "host1$ swarmbox service create -q --name old --mount src=b,dst=/b app1");
	(void)scenario_do(s, "host1$ swarmbox service scale old=0");
	(void)scenario_do(s, "after 10 s");
	volumes = scenario_do(s, "host1$ swarmbox volume ls");
	CHECK(strstr(volumes, "stopped") && strstr(volumes, "in use"));
	(void)scenario_do(s, "the managers stop with the data of level 1");
	(void)scenario_do(s, "the next 20 leaders fail while they migrate");
	(void)scenario_do(s, "host1 starts");
	(void)scenario_do(s, "host2 starts");
	(void)scenario_do(s, "host3 starts");
	events = scenario_do(s, "after 60 s");
	*faults += count_word(events, "a leader fails");
	CHECK(strstr(events, "the swarm rises to level 8") != NULL);
	CHECK(!strstr(events, " runs ") && !strstr(events, " ends "));
	CHECK_STR(scenario_do(s, "host1$ swarmbox volume ls"), volumes);
	const char *health = scenario_do(s, "host1$ swarmbox health");

	CHECK(strstr(health, "notice    this swarm lacks labels") != NULL);
	CHECK_INT(count_word(health, "\n"), 1);
	trio_end(s);
}

TEST(leaders_that_fail_while_they_migrate_move_no_task_and_lose_no_volume)
{
	uint32_t faults = 0;

	for (int seed = 1; seed <= SEEDS && !unit_failed(); seed++)
		migrate_with_faults(seed, &faults);
	CHECK(faults >= 2 * SEEDS);
}
