/* Implements forecast.h. */
#include "applets/manager/volumes/forecast.h"
#include <stdlib.h>
#include <string.h>
#include "applets/manager/pass/service_pass.h"
#include "applets/manager/placement/placing.h"
#include "applets/manager/state/group.h"
#include "applets/manager/project_placement/affinity.h"
#include "applets/manager/project_placement/live_migration.h"
#include "applets/manager/project_placement/move_check.h"
#include "applets/manager/mounts/pinned.h"
#include "applets/manager/placement/node_query.h"
#include "applets/manager/transfers/pushed.h"
#include "applets/lib/model/settings.h"

/* A drain retries without end. After this time, a project that still fails is reported as
 * staying. */
#define FAILING_NS (20 * SECOND_NS)

enum mishap { MISHAP_DRAIN, MISHAP_OUTAGE };

static struct fate stop_for(const char *why)
{
	return (struct fate){ FATE_STOPS, .why = why };
}

/* ---- without data ---- */

static bool runs_on_other_node(const struct state *s, const struct task *t)
{
	struct state_tasks it;
	const struct task *o = state_service_tasks(s, t->service_id, &it);

	while (o && !(task_is_working(o) && strcmp(o->node_id, t->node_id) != 0))
		o = state_tasks_next(&it);
	return o != NULL;
}

static bool fits_group(struct pass *pass, const struct task *t, const struct node *n)
{
	const struct state *s = pass->state;
	const struct group group = group_find(pass->arena, s, state_service(s, t->service_id));
	uint32_t i = 0;

	while (i < group.count &&
	       node_query_fits(s, &group.members[i].service->spec.task_template, n))
		i++;
	return i == group.count;
}

static struct fate foresee_replacement(struct pass *pass, const struct task *t)
{
	struct placing all;
	int has_node = 0;

	if (!t->slot)
		return runs_on_other_node(pass->state, t) ?
			       (struct fate){ .kind = FATE_ELSEWHERE } :
			       stop_for("it runs on no other node");
	placing_init(&all, pass);
	placing_group(&all, t);
	for (const struct candidate *c = all.nodes; c < all.nodes + all.node_count; c++)
		has_node |= c->filter == FILTER_NONE && c != placing_find(&all, t->node_id) &&
			    fits_group(pass, t, c->node);
	placing_done(&all);
	if (has_node)
		return (struct fate){ .kind = FATE_ELSEWHERE };
	return stop_for(
		runs_on_other_node(pass->state, t) ?
			"no other node can take its replica, but its other replicas keep running" :
			"no other node can take it");
}

/* ---- with data ---- */

static struct fate foresee_without_copy(struct pass *pass, const struct task *t,
					const struct volume *v)
{
	const struct service *s = state_service(pass->state, t->service_id);
	const int may_leave =
		settings_of_service(&s->spec).volume_wait_ns >= 0 ||
		(mounted_may_leave(pass->state) && !persistent_has_folders(t->spec.container_spec));

	if (may_leave && foresee_replacement(pass, t).kind == FATE_ELSEWHERE)
		return (struct fate){ FATE_ELSEWHERE, .why = "it starts without its data" };
	return stop_for(arena_printf(pass->arena, "volume %s has no copy", v->name));
}

static struct fate foresee_copy(struct pass *pass, const struct volume_copy *copy,
				const struct volume *v)
{
	if (node_query_is_open(state_node(pass->state, copy->peer)))
		return (struct fate){ FATE_MOVES, .to = copy->peer };
	return stop_for(
		arena_printf(pass->arena, "no node that takes tasks has a copy of %s", v->name));
}

static struct fate foresee_drained_volume(struct pass *pass, const struct task *t,
					  const struct volume *v)
{
	if (v->move)
		return (struct fate){ FATE_MOVES, .to = v->move->to };
	if (!v->copy)
		return foresee_without_copy(pass, t, v);
	const struct fate fate = foresee_copy(pass, v->copy, v);

	if (fate.kind == FATE_MOVES && move_check_explain_other_data(pass, v, fate.to))
		return (struct fate){ FATE_RUNS_ON,
				      .why = move_check_explain_other_data(pass, v, fate.to) };
	/* A move must unpack the copy, as a failover would. */
	if (fate.kind == FATE_MOVES && v->copy->obstacle)
		return (struct fate){ FATE_RUNS_ON,
				      .why = arena_printf(pass->arena,
							  "volume %s cannot go to %s: %s", v->name,
							  node_query_name(pass->state, fate.to),
							  v->copy->obstacle) };
	if (fate.kind != FATE_MOVES || !volume_fixed_kind(v))
		return fate;
	return (struct fate){ FATE_RUNS_ON, .why = arena_printf(pass->arena, "%s %s", v->name,
								volume_fixed_kind(v)) };
}

static struct fate foresee_lost_volume(const struct failover_site *site, const struct task *t,
				       const struct volume *v)
{
	struct pass *pass = site->pass;

	if (!volume_home(v))
		return foresee_without_copy(pass, t, v);
	const struct failover_forecast f =
		failover_forecast_find(site, v, state_service(pass->state, t->service_id));

	if (!f.to)
		return foresee_without_copy(pass, t, v);
	if (f.verdict == FORECAST_FAILS_OVER)
		return (struct fate){ FATE_MOVES, .to = f.to };
	return stop_for(arena_printf(pass->arena, "volume %s %s", v->name,
				     failover_forecast_explain(site, &f)));
}

/* Returns what a drain or an outage would do to the task: the worst result among its volumes. */
static struct fate foresee_task(const struct failover_site *site, const struct task *t,
				enum mishap mishap)
{
	struct pass *pass = site->pass;
	const struct state *state = pass->state;
	const struct service *s = state_service(state, t->service_id);
	const struct list all = pinned_volumes(pass->arena, state, t);
	struct affinity_report report;
	struct fate worst = { .kind = FATE_ELSEWHERE };
	int has_data = 0;

	if (affinity_holds(pass, s, state_node(state, t->node_id)) &&
	    affinity_report(pass, s, &report))
		return (struct fate){ FATE_STOPS, .why = report.hold, .is_held = 1 };
	for (uint32_t i = 0; i < all.count; i++) {
		const struct volume *v =
			state_volume(state, LIST_AT(&all, struct mounted, i)->name);

		if (!volume_source(v) || volume_source(v) != volume_holder(v, t->node_id))
			continue;
		const struct fate fate = mishap == MISHAP_DRAIN ?
						 foresee_drained_volume(pass, t, v) :
						 foresee_lost_volume(site, t, v);

		worst = !has_data || fate.kind > worst.kind ? fate : worst;
		has_data = 1;
	}
	worst.is_held = worst.why != NULL;
	return has_data ? worst : foresee_replacement(pass, t);
}

/* ---- with a project ---- */

/* Returns why a drain that has begun makes no progress with the project, or NULL. */
static const char *find_lasting_failure(struct pass *pass, const struct project_data *data,
					const struct live_migration *migration,
					const struct node *n)
{
	const char *why = migration->failure;
	bool has_begun = false;

	if (n->spec.availability != AVAILABILITY_DRAIN ||
	    migration->phase != LIVE_MIGRATION_PREPARING ||
	    pass->wall_ns < time_after(n->meta.updated_at, FAILING_NS))
		return NULL;
	for (uint32_t i = 0; i < data->part_count && !why; i++) {
		const struct volume *v = data->parts[i].volume;

		why = v->move ? v->move->copy.err : v->err;
		has_begun |= v->move != NULL;
	}
	if (!why && migration->is_prepared && !has_begun)
		why = "its data cannot begin to move; see 'swarmbox health'";
	return why ? arena_printf(pass->arena,
				  "project %s keeps running until it can move to %s: "
				  "%s",
				  data->names.items[0], node_query_name(pass->state, migration->to),
				  why) :
		     NULL;
}

/* Returns the obstacle that the last copy has reported, which a drain's move would also meet; or
 * NULL. */
static const char *find_known_obstacle(struct pass *pass, const struct project_data *data,
				       const struct live_migration *migration, const struct node *n)
{
	/* Once a drain or a move has begun, its own copies report any obstacle. */
	if (n->spec.availability == AVAILABILITY_DRAIN || !migration->from)
		return NULL;
	for (uint32_t i = 0; i < data->part_count; i++) {
		const struct volume_copy *copy = data->parts[i].volume->copy;

		if (copy && copy->obstacle)
			return arena_printf(
				pass->arena, "project %s cannot go to %s: %s", data->names.items[0],
				node_query_name(pass->state, migration->to), copy->obstacle);
	}
	return NULL;
}

/* Returns what an outage would do to a service without data. It waits for its project's failover,
 * if there is one. */
static struct fate foresee_lost_follower(const struct failover_site *site, const struct task *t,
					 const struct project_data *data)
{
	struct pass *pass = site->pass;

	for (uint32_t i = 0; i < data->part_count; i++) {
		const struct volume *v = data->parts[i].volume;

		if (!project_data_is_in_set(data, &data->parts[i]) ||
		    strcmp(volume_home(v)->node_id, t->node_id) != 0)
			continue;
		const struct fate fate = foresee_lost_volume(site, t, v);

		if (fate.kind == FATE_MOVES &&
		    fits_group(pass, t, state_node(pass->state, fate.to)))
			return fate;
	}
	return (struct fate){ .kind = FATE_ELSEWHERE };
}

/* Returns why no other node would get a task in place of t if t's node were lost, or NULL. */
static const char *find_outage_obstacle(const struct failover_site *site, const struct task *t)
{
	const struct state *s = site->pass->state;
	const struct container_spec *spec = t->spec.container_spec;
	const char *why = failover_forecast_check_quorum(site, t->node_id);

	/* A global service needs no new task. */
	if (!t->slot)
		return NULL;
	if (!why && site->images &&
	    pushed_is_lost_with(site->images, s, t->service_id, spec, t->node_id))
		why = arena_printf(site->pass->arena, "no other node has the image %s",
				   spec->image);
	if (why && runs_on_other_node(s, t))
		return arena_printf(site->pass->arena,
				    "its other replicas keep running, but "
				    "%s",
				    why);
	return why;
}

static struct forecast foresee_service(const struct failover_site *site, const struct task *t,
				       const struct node *n)
{
	struct pass *pass = site->pass;
	const struct service *s = state_service(pass->state, t->service_id);
	struct project_data *data = project_data_of_service(pass, s);
	const struct live_migration *migration = live_migration_foresee(pass, data, n->meta.id);
	struct forecast f = { s, .outage = foresee_task(site, t, MISHAP_OUTAGE) };
	const bool goes_along =
		live_migration_takes(migration, t) && live_migration_includes(pass, migration, s);

	if (goes_along && f.outage.kind == FATE_ELSEWHERE && !f.outage.why)
		f.outage = foresee_lost_follower(site, t, data);
	const char *wait = failover_forecast_check_writer(site, s, t);

	if (wait && f.outage.kind != FATE_STOPS)
		f.outage = stop_for(arena_printf(pass->arena, "it %s", wait));
	if (f.outage.kind == FATE_ELSEWHERE && find_outage_obstacle(site, t))
		f.outage = stop_for(find_outage_obstacle(site, t));
	f.is_with_project = n->status.state == NODE_READY && goes_along;
	if (!f.is_with_project) {
		f.drain = n->status.state == NODE_DOWN ? f.outage :
							 foresee_task(site, t, MISHAP_DRAIN);
		return f;
	}
	const char *why = migration->obstacle ? migration->obstacle :
						find_lasting_failure(pass, data, migration, n);

	why = why ? why : find_known_obstacle(pass, data, migration, n);
	f.drain = why ? (struct fate){ FATE_RUNS_ON, .why = why, .is_held = 1 } :
			(struct fate){ FATE_MOVES, .to = migration->to };
	return f;
}

/* ---- the node ---- */

static int compare_tasks(const void *left, const void *right)
{
	const struct task *a = *(const struct task *const *)left;
	const struct task *b = *(const struct task *const *)right;
	const int order = strcmp(a->service_name, b->service_name);

	return order ? order : (a->slot > b->slot) - (a->slot < b->slot);
}

static bool is_worth_a_forecast(const struct state *s, const struct task *t)
{
	return task_is_active(t) && !task_is_dead(t) && !in_place_is_at_rest(t) &&
	       state_service(s, t->service_id) &&
	       !settings_of_container(t->spec.container_spec).is_one_off;
}

struct list forecast_node(const struct failover_site *site, const struct node *n)
{
	struct pass *pass = site->pass;
	const struct task **tasks = NULL;
	struct list all = { 0 };
	struct state_tasks it;
	uint32_t count = 0;

	for (const struct task *t = state_node_tasks(pass->state, n->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (!is_worth_a_forecast(pass->state, t))
			continue;
		tasks = arena_grow(pass->arena, tasks, count, sizeof(void *));
		tasks[count++] = t;
	}
	if (!count)
		return all;
	qsort(tasks, count, sizeof(void *), compare_tasks);
	all.items = arena_array(pass->arena, count, sizeof(struct forecast));
	for (uint32_t i = 0; i < count; i++) {
		if (!i || strcmp(tasks[i]->service_id, tasks[i - 1]->service_id) != 0)
			*LIST_AT(&all, struct forecast, all.count++) =
				foresee_service(site, tasks[i], n);
	}
	return all;
}
