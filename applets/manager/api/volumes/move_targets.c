/* Implements move_targets.h. */
#include "applets/manager/api/volumes/move_targets.h"
#include <string.h>
#include "applets/manager/api/volumes/placement.h"
#include "applets/manager/api/volumes/volume_use.h"
#include "applets/manager/project_placement/move_check.h"
#include "applets/manager/mounts/pinned.h"
#include "applets/manager/placement/node_query.h"

const char *move_targets_refuse_node(struct arena *a, const struct node *to)
{
	const char *host = monitor_node_name(to);

	if (to->status.state != NODE_READY)
		return arena_printf(a, "%s is %s: start it, or choose another node", host,
				    to->status.state == NODE_DOWN ? "down" : "not ready");
	if (to->spec.availability != AVAILABILITY_ACTIVE)
		return arena_printf(
			a,
			"%s is %s, so no task could start there: first run 'swarmbox node "
			"update --availability active %s'",
			host, to->spec.availability == AVAILABILITY_DRAIN ? "drained" : "paused",
			host);
	return NULL;
}

static const char *refuse_users(struct arena *a, const struct state *s, const struct volume *v,
				const struct node *to)
{
	const struct list users = volume_use_users(a, s, v->name);
	const char *from = volume_source(v)->node_id;
	struct state_tasks it;
	uint32_t unfit = 0;

	for (uint32_t i = 0; i < users.count; i++) {
		const struct volume_user *u = LIST_AT(&users, struct volume_user, i);

		if (node_query_fits(s, &u->service->spec.task_template, to))
			continue;
		if (++unfit == users.count || u->is_pinned)
			return arena_printf(a,
					    "%s does not meet the constraints or platforms of "
					    "service %s, which uses %s: change them first, or "
					    "choose another node",
					    monitor_node_name(to), u->service->spec.name, v->name);
	}
	for (const struct task *t = state_volume_tasks(s, v->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		struct slice at = slice_of(t->node_id);

		if (task_occupies_node(t) && (slice_is(at, from) || slice_is(at, to->meta.id)) &&
		    !pinned_to(a, s, t, v->meta.id))
			return arena_printf(a,
					    "service %s uses %s on %s, and its tasks do not follow "
					    "a volume: stop them there first",
					    t->service_name, v->name,
					    volume_use_host(s, v, t->node_id));
	}
	return NULL;
}

/* Returns why v and the volumes that move together with it cannot move to that node, or NULL.
 * checked: the names of the volumes whose services are known to fit that node; this adds to it. */
static const char *refuse_set(struct arena *a, const struct state *s, const struct volume *v,
			      const struct node *to, struct strings *checked)
{
	const char *why = move_targets_refuse_node(a, to);

	if (why)
		return why;
	const struct set_result r = volume_use_ask(
		a, s, (struct set_event){ SET_MOVE, .volume = v->name, to->meta.id });

	why = r.refusal;
	for (uint32_t i = 0; !why && i < r.next->count; i++) {
		const struct volume *member = r.next->members[i];

		if (strings_have(checked, member->name))
			continue;
		*checked = strings_with(a, checked, member->name);
		why = refuse_users(a, s, member, to);
	}
	return why;
}

const char *move_targets_refuse_volume(struct arena *a, const struct state *s,
				       const struct volume *v, const struct node *to)
{
	return refuse_set(a, s, v, to, &(struct strings){});
}

static const char *refuse_project(struct pass *pass, const struct project_data *data,
				  const struct node *to, const char *emptied)
{
	const char *why = move_check_find_obstacle(pass, data, to->meta.id, emptied);
	const struct list volumes = move_check_list_volumes(pass, data, to->meta.id);
	struct strings checked = {};

	for (uint32_t i = 0; i < volumes.count && !why; i++)
		why = refuse_set(pass->arena, pass->state,
				 *LIST_AT(&volumes, const struct volume *, i), to, &checked);
	return why;
}

const char *move_targets_refuse(struct call *c, const struct move_search *search,
				const struct node *to)
{
	struct pass *pass = placement_view(c);
	const char *why = move_targets_refuse_node(pass->arena, to);

	if (!why && search->data)
		why = refuse_project(pass, search->data, to, search->emptied);
	for (uint32_t i = 0; i < search->companions.count && !why; i++)
		why = refuse_project(pass,
				     *LIST_AT(&search->companions, const struct project_data *, i),
				     to, search->emptied);
	for (uint32_t i = 0; i < search->volumes.count && !why; i++)
		why = move_targets_refuse_volume(
			pass->arena, pass->state,
			state_volume(pass->state, search->volumes.items[i]), to);
	return why;
}

static bool has_copy_on(const struct volume *v, const struct node *n)
{
	return v->copy && slice_is(slice_of(v->copy->peer), n->meta.id);
}

static bool is_peer(const struct state *s, const struct move_search *search, const struct node *n)
{
	bool has_copy = false;

	for (uint32_t i = 0; search->data && i < search->data->part_count; i++)
		has_copy |= has_copy_on(search->data->parts[i].volume, n);
	for (uint32_t i = 0; i < search->volumes.count; i++)
		has_copy |= has_copy_on(state_volume(s, search->volumes.items[i]), n);
	return has_copy;
}

/* Rates n as the target of a move; higher is better. A node that keeps a copy of the volumes rates
 * higher, because it already has most of the data. */
static uint64_t rate_target(const struct state *s, const struct move_search *search,
			    const struct node *n)
{
	uint64_t rating = slice_is(slice_of(search->preferred), n->meta.id) != 0;
	uint32_t tasks = state_tasks_of(s, OBJECT_NODE, n->meta.id)->load.active;

	for (uint32_t i = 0; i < search->planned.count; i++)
		tasks += strcmp(search->planned.items[i], n->meta.id) == 0;
	rating = 2 * rating + (uint64_t)is_peer(s, search, n);
	rating = 2 * rating + !node_is_autonomous(n, &state_cluster(s)->spec);
	return (rating << 32) + (UINT32_MAX - tasks);
}

const struct node *move_targets_choose(struct call *c, const struct move_search *search,
				       const char **why)
{
	const struct state *s = c->turn->state;
	const char *refusal = "no other node is available for tasks";
	const struct node *best = NULL;

	for (struct map_entry *e = state_first(s, OBJECT_NODE); e; e = map_next(e)) {
		const struct node *n = state_entry(e);

		if (strings_have(&search->avoided, n->meta.id) || !node_query_is_open(n) ||
		    (best && rate_target(s, search, n) <= rate_target(s, search, best)))
			continue;
		const char *own = move_targets_refuse(c, search, n);

		refusal = own ? own : refusal;
		best = own ? best : n;
	}
	if (!best)
		*why = refusal;
	return best;
}
