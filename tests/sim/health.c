/* Implements health.h. */
#include "health.h"
#include "applets/manager/api/volumes/placement.h"
#include "applets/manager/health/private.h"
#include "applets/manager/private.h"
#include "applets/manager/router/router.h"
#include "applets/lib/model/answer.h"
#include "applets/lib/model/health_answer.h"

/* Computes the whole answer at once, because the judge cannot wait for further steps. */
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
	struct api_context context = { .state = &sim->checks.shadow,
				       .managers = &leader,
				       .arena = &a,
				       .wall_ns = sim->checks.shadow.time_ns,
				       .ready = 1 };
	struct api *api = arena_new(&a, sizeof(*api));

	api_init(api, &sim->hosts[0].config);
	write_whole_health(&(struct call){ .api = api, .turn = &context }, out);
	api_done(api);
	arena_done(&a);
}

/* Returns the leader's manager, and fills `context` as for a request. Returns NULL if no leader
 * answers. */
static struct manager *begin_leaders_turn(struct sim *sim, struct api_context *context)
{
	struct host *leader = seen_leader(sim);

	if (!leader || !leader->manager->lead || !manager_is_ready(leader->manager) ||
	    leader->applied != sim->checks.committed_count)
		return NULL;
	struct manager *m = leader->manager;
	const struct event now = { .now_ms = host_now_ms(leader),
				   .wall_ns = m->time_ns +
					      (int64_t)(host_now_ms(leader) - m->time_ms) * MS_NS };

	step_api_turn(&(struct step){ .m = m, .ev = &now }, context, NULL);
	return m;
}

/* The checks look for the problems of services and volumes. So each project's entry is replaced by
 * its details. The entry must have the worst severity among them. */
static void write_flat_health(struct sim *sim, struct arena *a, struct slice text, struct buf *out)
{
	const struct json *root = NULL;
	struct json_writer w;

	if (json_parse(a, text, &root, NULL) < 0)
		sim_fail(sim, "health is no JSON");
	const struct health_answer answer = health_answer_decode(a, root);

	json_begin(&w, out);
	json_open_object(&w);
	json_put_array(&w, "problems");
	for (uint32_t i = 0; i < answer.problems.count; i++) {
		const struct problem_answer *p =
			LIST_AT(&answer.problems, struct problem_answer, i);
		int worst = 0;

		if (!*p->project)
			json_write_node(&w, p->json);
		for (const struct json *e = json_first(json_get(p->json, "details")); e;
		     e = json_next(e))
			json_write_node(&w, e);
		for (uint32_t k = 0; k < p->details.count; k++) {
			const int own = LIST_AT(&p->details, struct problem_answer, k)->severity;

			worst = own > worst ? own : worst;
		}
		if (*p->project && worst != p->severity)
			sim_fail(sim, "the entry of project %s hides a severity", p->project);
	}
	json_close_array(&w);
	model_encode_members(&w, &health_answer_summary_table, &answer.summary);
	json_close_object(&w);
}

bool health_of_leader(struct sim *sim, struct buf *out)
{
	struct api_context context;
	struct manager *m = begin_leaders_turn(sim, &context);
	struct arena a;

	if (!m)
		return false;
	arena_init(&a);
	context.arena = &a;
	struct buf whole;

	buf_init(&whole, 1 << 24);
	write_whole_health(&(struct call){ .api = &m->api, .turn = &context }, &whole);
	write_flat_health(sim, &a, buf_slice(&whole), out);
	buf_done(&whole);
	arena_done(&a);
	return true;
}

bool health_predicts_failover(struct sim *sim, const char *volume)
{
	struct api_context context;
	struct manager *m = begin_leaders_turn(sim, &context);
	const struct volume *v = m ? state_volume(context.state, volume) : NULL;
	struct arena a;

	if (!volume_home(v))
		return false;
	arena_init(&a);
	context.arena = &a;
	struct call c = { .api = &m->api, .turn = &context };
	const struct failover_site site = placement_site(&context, placement_view(&c));
	const bool is_predicted =
		failover_forecast_find(&site, v, NULL).verdict == FORECAST_FAILS_OVER;

	arena_done(&a);
	return is_predicted;
}
