/* Implements autonomy.h. */
#include "applets/manager/orchestrate/autonomy.h"
#include <string.h>
#include "applets/manager/mounts/pinned.h"
#include "applets/manager/orchestrate/group_tasks.h"
#include "applets/manager/placement/constraint.h"
#include "applets/manager/project_placement/affinity.h"
#include "applets/manager/state/retained_specs.h"
#include "applets/manager/pass/update_state.h"

static bool is_held_by_data(struct pass *pass, const struct service_spec *spec,
			    const struct task *t)
{
	const struct state *s = pass->state;
	struct task next = *t;
	int is_held = 0;

	next.spec = spec->task_template;
	if (!mounted_has_any(&next) || mounted_may_leave(s))
		return false;
	const struct settings set = settings_of_service(spec);
	const struct list all = mounted_by_task(pass->arena, &next);

	for (uint32_t i = 0; i < all.count; i++) {
		const struct mounted *m = LIST_AT(&all, struct mounted, i);
		const struct volume *v = state_find(s, OBJECT_VOLUME, m->id);

		if (!mounted_is_pinned(s, spec, m) || !volume_home(v) || m->is_followed)
			continue;
		if (v->copy || v->former || v->move || v->arrival)
			return false;
		/* Until a task has used a volume, the managers may choose another node for it, so
		 * the volume does not pin the task yet. */
		is_held |= strcmp(volume_home(v)->node_id, t->node_id) == 0 &&
			   (!v->is_released || (t->running_at && !m->is_of_group));
	}
	return is_held && !set.copy_every_ns && set.volume_wait_ns < 0;
}

bool autonomy_applies(const struct state *s, const struct node *n)
{
	return n && state_cluster(s) && node_is_autonomous(n, &state_cluster(s)->spec);
}

/* Returns true if the spec's constraints, or the volumes of t, pin a task to the node. t may be
 * NULL. */
static bool is_pinned_by_spec(struct pass *pass, const struct service_spec *spec,
			      const struct node *n, const struct task *t)
{
	const struct placement *placement = spec->task_template.placement;

	return constraint_names_node(pass->state, placement, n) ||
	       (placement && autonomy_applies(pass->state, n) &&
		constraint_labels_single_out(pass->state, placement, n)) ||
	       (t && is_held_by_data(pass, spec, t));
}

static bool is_pinned_by_service(struct pass *pass, const struct service *s, const struct node *n,
				 const struct task *t)
{
	int may_return = update_state_of(s) == UPDATE_UPDATING ||
			 (update_state_of(s) == UPDATE_PAUSED && s->good_version);
	const struct service_spec *fallback = may_return ? retained_specs_fallback(s) : NULL;

	if (affinity_holds(pass, s, n) && (!fallback || affinity_may_hold(pass->arena, fallback)))
		return true;
	return is_pinned_by_spec(pass, &s->spec, n, t) &&
	       (!fallback || is_pinned_by_spec(pass, fallback, n, t));
}

bool autonomy_may_restart_alone(const struct service_pass *sc, const struct task *t)
{
	const struct node *n = state_node(sc->turn->state, t->node_id);

	if (!n || t->job_iteration)
		return false;
	for (uint32_t i = 1; sc->group && i < sc->group->group.count; i++) {
		const struct group_member *m = &sc->group->group.members[i];

		if (group_tasks_is_counted(m) &&
		    is_pinned_by_service(sc->turn, m->service, n, NULL))
			return true;
	}
	return !t->slot || is_pinned_by_service(sc->turn, sc->service, n, t);
}

bool autonomy_is_absent(const struct state *s, const struct node *n)
{
	return n && n->status.state == NODE_DOWN && n->spec.availability != AVAILABILITY_DRAIN &&
	       autonomy_applies(s, n);
}

static bool has_any_active_task(const struct state *s, const char *service_id)
{
	struct state_tasks it;
	const struct task *t = state_service_tasks(s, service_id, &it);

	while (t && !task_is_active(t))
		t = state_tasks_next(&it);
	return t != NULL;
}

const struct node *autonomy_awaited_node(struct pass *pass, const struct service *s,
					 const struct task *t)
{
	const struct state *state = pass->state;
	struct service_pass sc = { .turn = pass, .service = s };

	if (!s || s->job_status || task_is_dead(t))
		return NULL;
	if (!t->slot) {
		const struct node *n = state_node(state, t->node_id);

		return autonomy_is_absent(state, n) && !has_any_active_task(state, s->meta.id) &&
				       constraints_match(state, s->spec.task_template.placement,
							 n) ?
			       n :
			       NULL;
	}
	if (t->status.state > TASK_PENDING || !t->status.err || !task_is_active(t))
		return NULL;
	struct task there = *t;

	for (struct map_entry *e = state_first(state, OBJECT_NODE); e; e = map_next(e)) {
		if (!autonomy_is_absent(state, state_entry(e)))
			continue;
		sc.group = sc.group ? sc.group : group_tasks_view(pass, s);
		there.node_id = e->key.data;
		if (autonomy_may_restart_alone(&sc, &there))
			return state_entry(e);
	}
	return NULL;
}
