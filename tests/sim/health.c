/* Implements health.h. */
#include "health.h"
#include "applets/manager/api/volumes/placement.h"
#include "applets/manager/health/private.h"
#include "applets/manager/private.h"
#include "applets/manager/router/router.h"

/* The judge cannot wait for further steps. */
static void write_whole_health(struct call *c, struct buf *out)
{
	struct view_health h;

	view_health_init(&h);
	view_health_begin(&h, c);
	while (h.is_running)
		view_health_continue(&h, c);
	buf_add_slice(out, buf_slice(&h.text));
	view_health_done(&h);
}

void health_of_committed(struct sim *sim, struct buf *out)
{
	static const struct api_manager leader = { .leader = 1, .node_id = "" };
	struct arena a;

	arena_init(&a);
	struct api_context turn = { .state = &sim->checks.shadow,
				    .managers = &leader,
				    .arena = &a,
				    .wall_ns = sim->checks.shadow.time_ns,
				    .ready = 1 };
	struct api *api = arena_new(&a, sizeof(*api));

	api_init(api, &sim->hosts[0].config);
	write_whole_health(&(struct call){ .api = api, .turn = &turn }, out);
	api_done(api);
	arena_done(&a);
}

/* Returns the leader's manager, and fills `turn` as for a request; NULL if no leader answers. */
static struct manager *begin_leaders_turn(struct sim *sim, struct api_context *turn)
{
	struct host *leader = seen_leader(sim);

	if (!leader || !leader->manager->lead || !manager_is_ready(leader->manager) ||
	    leader->applied != sim->checks.committed_count)
		return NULL;
	struct manager *m = leader->manager;
	const struct event now = { .now_ms = host_now_ms(leader),
				   .wall_ns = m->time_ns +
					      (int64_t)(host_now_ms(leader) - m->time_ms) * MS_NS };

	step_api_turn(&(struct step){ .m = m, .ev = &now }, turn, NULL);
	return m;
}

int health_of_leader(struct sim *sim, struct buf *out)
{
	struct api_context turn;
	struct manager *m = begin_leaders_turn(sim, &turn);
	struct arena a;

	if (!m)
		return 0;
	arena_init(&a);
	turn.arena = &a;
	write_whole_health(&(struct call){ .api = &m->api, .turn = &turn }, out);
	arena_done(&a);
	return 1;
}

int health_predicts_failover(struct sim *sim, const char *volume)
{
	struct api_context turn;
	struct manager *m = begin_leaders_turn(sim, &turn);
	const struct volume *v = m ? state_volume(turn.state, volume) : NULL;
	struct arena a;

	if (!volume_home(v))
		return 0;
	arena_init(&a);
	turn.arena = &a;
	struct call c = { .api = &m->api, .turn = &turn };
	const struct failover_site site = placement_site(&turn, placement_view(&c));
	const int is_predicted =
		failover_forecast_find(&site, v, NULL).verdict == FORECAST_FAILS_OVER;

	arena_done(&a);
	return is_predicted;
}
