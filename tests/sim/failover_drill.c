/* Implements failover_drill.h. */
#include "failover_drill.h"
#include "engine.h"
#include "health.h"
#include "applets/lib/model/volume.h"
#include "witness.h"

static bool is_at_home(const struct host *host, const struct volume *v)
{
	return volume_home(v) && volume_home(v) == volume_holder(v, host->node_id);
}

bool failover_drill_is_predicted(struct host *host)
{
	for (struct map_entry *e = state_first(&host->sim->checks.shadow, OBJECT_VOLUME); e;
	     e = map_next(e)) {
		const struct volume *v = state_entry(e);

		if (is_at_home(host, v) && health_predicts_failover(host->sim, v->name))
			return true;
	}
	return false;
}

void failover_drill_lose(struct host *host)
{
	struct sim *sim = host->sim;

	for (struct map_entry *e = state_first(&sim->checks.shadow, OBJECT_VOLUME); e;
	     e = map_next(e)) {
		const struct volume *v = state_entry(e);

		if (!is_at_home(host, v))
			continue;
		const int is_predicted = health_predicts_failover(sim, v->name);

		sim_trace(sim, "drill: volume %s %s fail over", v->name,
			  is_predicted ? "would" : "would not");
		sim->marks[MARK_PREDICTED] += (uint64_t)is_predicted;
		sim->marks[MARK_LOST_IN_MOVE] += is_predicted && v->move;
		judge_drill(witness_look(sim), host->number, v->name, is_predicted);
	}
	sim_trace(sim, "==== %s is lost", host->name);
	host_crash_for(host, 1, NEVER_US);
	engine_leave(host, NEVER_US, 1);
}

void failover_drill_await(struct sim *sim)
{
	while (!sim->failed && judge_awaits_failover(witness_judge(sim)))
		sim_pass(sim, SECOND);
}
