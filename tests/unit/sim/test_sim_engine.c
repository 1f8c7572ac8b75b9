/* The simulated engine treats the calls of a daemon that has died as Docker does. */
#include "tests/sim/scenario.h"
#include "unit.h"

enum { STOPS = 20, FIRST_CALL = 1000 }; /* the engine drops half of the abandoned calls */

/* Starts a container that should run, and sends stop requests for it whose caller no longer
 * waits. */
static struct container *abandon_stops(struct scenario *s)
{
	struct host *host = &s->sim->hosts[0];

	scenario_do(s, "a swarm of 1 manager");
	scenario_do(s, "host1$ swarmbox service create -q --name web "
		       "--container-label swarmbox.restart=in-place app0");
	struct container *c = host->engine.containers;
	struct effect_engine_call stop = {
		.method = SLICE("POST"),
		.target = slice_of(arena_printf(&s->arena, "/containers/%s/stop", c->id)),
	};

	for (stop.id = FIRST_CALL; stop.id < FIRST_CALL + STOPS; stop.id++) {
		engine_call_sim(host, &stop);
		engine_cancel_sim(host, stop.id);
	}
	scenario_do(s, "after 1 ms");
	return c;
}

TEST(an_abandoned_stop_does_not_end_the_next_run_of_its_container)
{
	struct scenario *s = scenario_new(0);
	struct container *c = abandon_stops(s);

	CHECK_INT(c->state, RUNNING);
	engine_ended(&s->sim->hosts[0], c, 0);
	engine_started(&s->sim->hosts[0], c);
	scenario_do(s, "after 5 s");
	CHECK_INT(c->state, RUNNING);
	CHECK_INT(c->starts, 2);
	scenario_free(s);
}

TEST(an_abandoned_stop_ends_the_run_that_it_found)
{
	struct scenario *s = scenario_new(0);
	struct container *c = abandon_stops(s);

	c->disowned = 1; /* so the checks allow its stop */
	scenario_do(s, "after 20 ms");
	CHECK_INT(c->state, EXITED);
	scenario_free(s);
}
