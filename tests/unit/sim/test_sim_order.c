/* The order in which a simulated host gets its events. */
#include "base/mem.h"
#include "tests/sim/scenario.h"
#include "unit.h"

static int last_kind;

static void note_last_kind(struct sim *sim, struct happening *h)
{
	(void)sim;
	last_kind = (int)h->ev.kind;
}

TEST(a_message_does_not_overtake_the_start_of_its_session_at_a_busy_host)
{
	struct scenario *s = scenario_new(0);
	struct happening *waited = mem_new(sizeof(*waited));

	scenario_do(s, "a swarm of 1 manager");
	waited->run = note_last_kind;
	waited->ev.kind = EVENT_SESSION_UP;
	sim_at(s->sim, 0, note_last_kind, &(struct event){ .kind = EVENT_SESSION_MESSAGE });
	sim_again(s->sim, waited);
	scenario_do(s, "after 1 ms");
	CHECK_INT(last_kind, EVENT_SESSION_MESSAGE);
	scenario_free(s);
}
