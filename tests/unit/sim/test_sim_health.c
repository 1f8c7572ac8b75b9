/* What the simulator lets health say after all faults have healed. */
#include <string.h>
#include "tests/sim/check_health.h"
#include "tests/sim/scenario.h"
#include "unit.h"

TEST(a_volume_whose_home_has_left_keeps_the_warning_about_its_last_copy)
{
	struct scenario *s = scenario_new(0);
	char why[256];

	scenario_do(s, "a swarm of 1 manager and 2 workers");
	scenario_do(s, "host1$ swarmbox node update --availability pause host3");
	scenario_do(s, "host1$ swarmbox service create -q --name db --copy-every 10s "
		       "--constraint node.role==worker --mount source=data,target=/data app0");
	scenario_do(s, "host1$ swarmbox node update --availability active host3");
	scenario_do(s, "after 20 s");
	scenario_do(s, "host2 loses power");
	scenario_do(s, "host1$ swarmbox service rm db");
	scenario_do(s, "after 120 s");
	CHECK(strstr(scenario_do(s, "host1$ swarmbox health"), "no copy of its last writes"));
	CHECK(!check_health_is_silent(s->sim, why));
	s->sim->hosts[1].exited = 1;
	CHECK(check_health_is_silent(s->sim, why));
	scenario_free(s);
}

TEST(a_running_task_stays_confirmed_when_its_node_asks_for_its_assignments_again)
{
	struct scenario *s = scenario_new(0);
	struct host *worker = &s->sim->hosts[1];

	scenario_do(s, "a swarm of 1 manager and 1 worker");
	scenario_do(s, "host1$ swarmbox service create -q --name db "
		       "--constraint node.role==worker app0");
	scenario_do(s, "after 5 s");
	agents_send_up(worker, &(struct effect_session_send){ .to.id = worker->session,
							      .body = SLICE("{\"Resync\":true}") });
	scenario_do(s, "after 200 s");
	CHECK(strstr(scenario_do(s, "host1$ swarmbox health"), "All is well"));
	scenario_free(s);
}
