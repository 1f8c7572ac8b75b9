/* Implements check_homes.h. */
#include "check_homes.h"
#include "migrations.h"
#include "applets/manager/state/mounted.h"
#include "applets/lib/model/affinity_label.h"
#include "applets/lib/model/project.h"
#include "applets/lib/model/settings.h"

static bool is_node(const char *a, const char *b)
{
	return a && slice_is(slice_of(b), a);
}

/* Returns true if the project has data on the node. With may_begin, data that has no host yet
 * counts too, if it will be created on that node. */
static bool has_data_on(const struct state *s, const char *project, const char *node_id,
			bool may_begin)
{
	struct stacks_cursor it;
	struct arena a = {};
	bool has_data = false;

	for (const struct service *service = stacks_first(&s->stacks, project, &it); service;
	     service = stacks_next(&it)) {
		const struct list all = mounted_by_slot(&a, service, 1);

		for (uint32_t i = 0; i < all.count; i++) {
			const struct volume *v =
				state_find(s, OBJECT_VOLUME, LIST_AT(&all, struct mounted, i)->id);

			if (volume_home(v))
				has_data |= is_node(volume_home(v)->node_id, node_id);
			else if (may_begin)
				has_data |= (v && volume_holder(v, node_id)) ||
					    is_node(settings_of_service(&service->spec).origin,
						    node_id);
		}
	}
	arena_done(&a);
	return has_data;
}

static bool has_other_project_on(const struct state *s, const char *project, const char *node_id)
{
	for (const char *name = stacks_after(&s->stacks, nullptr); name;
	     name = stacks_after(&s->stacks, name)) {
		const struct project_record *r = state_project(s, name);

		if (slice_is(slice_of(name), project) || !r)
			continue;
		if ((r->move && is_node(r->move->to, node_id)) ||
		    has_data_on(s, name, node_id, true))
			return true;
	}
	struct state_tasks it;

	for (const struct task *t = state_node_tasks(s, node_id, &it); t;
	     t = state_tasks_next(&it)) {
		const struct service *service = state_service(s, t->service_id);

		if (service && !slice_is(slice_of(stacks_name_of(service)), project))
			return true;
	}
	return false;
}

static bool has_reason(const struct state *s, const struct project_record *old,
		       const struct project_record *r)
{
	const struct node *from = state_node(s, old->home->node_id);
	const char *to = r->home->node_id;

	if (r->move && r->move->state == PROJECT_MOVED && is_node(r->move->to, to) &&
	    !(old->move && model_equal(&project_move_table, old->move, r->move)))
		return true;
	if (!from || has_data_on(s, r->name, to, true))
		return true;
	if (old->home->follows && has_other_project_on(s, r->name, to))
		return true;
	return (from->status.state == NODE_DOWN || from->spec.availability == AVAILABILITY_DRAIN) &&
	       !has_data_on(s, r->name, from->meta.id, false);
}

/* Returns true if the project has a service that `compose up` has deployed. Only such services have
 * a home host. */
static bool has_compose_service(const struct state *s, const char *project)
{
	struct stacks_cursor it;

	for (const struct service *v = stacks_first(&s->stacks, project, &it); v;
	     v = stacks_next(&it)) {
		if (affinity_label_is_set(&v->spec))
			return true;
	}
	return false;
}

void check_homes_changed(struct sim *sim, const struct change *change)
{
	const struct state *s = &sim->checks.shadow;
	const struct project_record *old = change->old, *r = change->object;

	if (change->kind != OBJECT_PROJECT || !old || !old->home || migrations_is_aging())
		return;
	if (!has_compose_service(s, old->name))
		return;
	if (!r || !r->home)
		sim_fail(sim, "project %s has lost its home", old->name);
	else if (!is_node(old->home->node_id, r->home->node_id) && !has_reason(s, old, r))
		sim_fail(sim, "the home of project %s has changed without a reason: %s", r->name,
			 r->home->reason);
}
