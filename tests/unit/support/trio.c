/* Implements trio.h. */
#include "trio.h"
#include <stdio.h>
#include "unit.h"

struct scenario *trio_new(void)
{
	struct scenario *s = scenario_new(0);

	(void)scenario_do(s, "a swarm of 3 managers");
	return s;
}

void trio_end(struct scenario *s)
{
	int failed = s->sim->failed;

	if (failed)
		printf("%s\n", s->sim->why);
	scenario_free(s);
	CHECK(!failed);
}

struct host *trio_leader(struct scenario *s)
{
	return &s->sim->hosts[0];
}
