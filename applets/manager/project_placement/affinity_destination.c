/* Finds where a running task without data belongs: with the services that must share its host, on
 * the host that it depends on, or on its project's home node. Implements affinity_destination of
 * affinity.h. */
#include "applets/manager/project_placement/private.h"

static const char *find_destination(struct pass *pass, struct project_service *r,
				    const struct task *t, int is_asked)
{
	const struct state *s = pass->state;
	const struct project_service *apart = neighbours_apart(pass, r, t->node_id);
	const struct project_service *beside = neighbours_beside(pass, r);
	const char *pin = project_service_pin(s, r);

	if (apart)
		return project_service_place(s, apart);
	/* The service is pinned to another node, so the task's replacement is prepared on that
	 * node. */
	if (pin && !is_same_node(pin, t->node_id))
		return pin;
	if (pin || !r->is_single || (beside && project_service_is_fixed(s, beside)))
		return nullptr;
	const struct project_home *home = project_home_find(pass, r);

	if (!is_same_node(home->node_id, neighbours_home(pass, r->neighbours)->node_id))
		return nullptr;
	return (is_asked || home->gathers) && neighbours_would_follow(pass, r, home->node_id) ?
		       home->node_id :
		       nullptr;
}

/* Returns true if a service that must share a host with r is preparing to move with its project.
 * That service already counts as being on the target node, although it may keep serving here for a
 * long time. */
static bool is_neighbour_preparing(struct pass *pass, struct project_service *r)
{
	const struct neighbours *neighbours = neighbours_find(pass, r);

	for (uint32_t i = 0; i < neighbours->count; i++) {
		const struct live_migration *migration =
			live_migration_of_service(pass, neighbours->members[i]->service);

		if (migration && migration->phase <= LIVE_MIGRATION_PREPARING)
			return true;
	}
	return false;
}

static bool has_other_open_node(const struct state *s, const char *node_id)
{
	const struct map_entry *e = state_first(s, OBJECT_NODE);

	while (e && (!node_query_is_open(state_entry(e)) || is_same_node(e->key.data, node_id)))
		e = map_next(e);
	return e != nullptr;
}

const char *affinity_destination(struct pass *pass, const struct task *t, int is_asked)
{
	if (!(t->follows_home || is_asked) || !has_other_open_node(pass->state, t->node_id))
		return nullptr;
	struct project_service *r = project_service_of_task(pass, t);

	if (!r || !t->node_id || !r->service->spec.mode.replicated || r->is_one_off ||
	    r->group.count || mounted_has_any(t) || live_migration_of_service(pass, r->service))
		return nullptr;
	if (is_neighbour_preparing(pass, r))
		return nullptr;
	const char *to = find_destination(pass, r, t, is_asked);

	return node_query_is_open(state_node(pass->state, to)) && !is_same_node(to, t->node_id) ?
		       to :
		       nullptr;
}
