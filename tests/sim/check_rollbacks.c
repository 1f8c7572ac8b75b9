/* Implements check_rollbacks.h. It uses what tasks have done, and not the managers' record of the
 * last working version. Its keys in checks.services begin with the service's id. */
#include "check_rollbacks.h"
#include <string.h>
#include "applets/manager/orchestrate/last_good.h"

/* Returns a map key for this version of the service. The simulated users' versions differ in their
 * image or their first variable. */
static struct slice key_of_version(struct sim *sim, const char *id, const struct task_spec *spec)
{
	const struct container_spec *c = spec->container_spec;

	return slice_of(arena_printf(&sim->data, "%s ran %s %s", id, c->image,
				     c->env.count ? c->env.items[0] : ""));
}

static bool runs_its_spec(const struct state *state, const struct service *s)
{
	struct state_tasks it;

	for (const struct task *t = state_service_tasks(state, s->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (t->spec_version == s->spec_version && task_is_active(t) && in_place_is_well(t))
			return true;
	}
	return false;
}

static void check_new_spec(struct sim *sim, const struct service *old, const struct service *s)
{
	struct checks *c = &sim->checks;
	const struct slice any = slice_of(arena_printf(&sim->data, "%s has run", s->meta.id));

	if (s->previous_spec && runs_its_spec(&c->shadow, old))
		map_set(&c->services, any, sim);
	if (!s->previous_spec && map_get(&c->services, any) &&
	    !map_get(&c->services, key_of_version(sim, s->meta.id, &s->spec.task_template)))
		sim_fail(sim, "%s is rolled back to a version that never ran", s->spec.name);
}

/* Tells the checks of acknowledged updates which of them a rollback has replaced. */
static void note_undone_update(struct sim *sim, const struct service *old, const struct service *s)
{
	if (!s->update_status || s->update_status->state < UPDATE_ROLLBACK_STARTED)
		return;
	for (int i = 0; i < SERVICES; i++) {
		struct client_service *c = &sim->clients.services[i];

		if (strcmp(c->id, s->meta.id) != 0)
			continue;
		c->rolls_back = 1;
		if (old && old->spec_version != s->spec_version)
			c->undone = check_mark(&old->spec.task_template);
	}
}

void check_rollbacks_note(struct sim *sim, const struct change *change)
{
	const struct service *old = change->old, *s = change->object;
	const struct task *t = change->object;

	if (change->kind == OBJECT_TASK && t && t->spec.container_spec && !task_is_attachment(t) &&
	    (t->running_at || task_has_succeeded(t)))
		map_set(&sim->checks.services, key_of_version(sim, t->service_id, &t->spec), sim);
	if (change->kind == OBJECT_SERVICE && old && s && old->spec_version != s->spec_version)
		check_new_spec(sim, old, s);
	if (change->kind == OBJECT_SERVICE && s)
		note_undone_update(sim, old, s);
}
