/* Implements degraded.h. One log entry may change hundreds of tasks, so each service's replicas are
 * counted only once per entry. */
#include "applets/manager/health/degraded.h"
#include "applets/manager/api/private.h"
#include "base/mem.h"

struct degraded {
	int64_t since_ns; /* since when replicas are missing, or 0 if all of them work */
	uint64_t counted_index; /* the log index at which the replicas were last counted */
};

static void check_service(struct map *all, const struct state *state, const struct service *s,
			  int64_t now_ns)
{
	struct degraded *known = map_get(all, slice_of(s->meta.id));

	if (s->job_status || (known && known->counted_index == state->applied))
		return;
	const struct service_counts n = service_count(state, s);

	if (!known) {
		known = mem_new(sizeof(*known));
		map_set(all, slice_of(s->meta.id), known);
	}
	known->counted_index = state->applied;
	if (n.well >= n.due)
		known->since_ns = 0;
	else if (!known->since_ns)
		known->since_ns = now_ns;
}

/* Recounts the global services after a node has changed: their number of replicas depends on the
 * available nodes, even if no task changes. */
static void check_global_services(struct map *all, const struct state *state,
				  const struct change *change)
{
	const struct node *old = change->old, *n = change->object;

	if (old && n && old->spec.availability == n->spec.availability &&
	    old->status.state == n->status.state)
		return;
	for (struct map_entry *e = state_first(state, OBJECT_SERVICE); e; e = map_next(e)) {
		const struct service *s = state_entry(e);

		if (s->spec.mode.global)
			check_service(all, state, s, change->time_ns);
	}
}

void degraded_note(struct map *all, const struct state *state, const struct change *change,
		   const int64_t *absent_ns)
{
	const char *id = change->kind == OBJECT_SERVICE ? change->id : change->service_id;
	const struct service *s = id ? state_service(state, id) : NULL;

	if (change->kind == OBJECT_NODE)
		check_global_services(all, state, change);
	else if (s)
		check_service(all, state, s, change->time_ns);
	else if (id)
		mem_free(map_remove(all, slice_of(id)));

	/* A task that is given up because its node is lost has been missing since the node fell
	 * silent. */
	struct degraded *known = absent_ns && change->old ? map_get(all, slice_of(id)) : NULL;

	if (known && *absent_ns < known->since_ns && task_is_active(change->old) &&
	    in_place_is_well(change->old))
		known->since_ns = *absent_ns;
}

void degraded_restart(struct map *all, const struct state *state)
{
	map_done_with_values(all);
	map_init(all);
	for (struct map_entry *e = state_first(state, OBJECT_SERVICE); e; e = map_next(e)) {
		const struct service *s = state_entry(e);

		check_service(all, state, s, s->meta.created_at);
	}
}

int64_t degraded_since(const struct map *all, const struct service *s)
{
	const struct degraded *known = map_get(all, slice_of(s->meta.id));

	return known && known->since_ns ? known->since_ns : s->meta.created_at;
}
