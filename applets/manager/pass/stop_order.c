/* Implements stop_order.h. */
#include "applets/manager/pass/stop_order.h"

/* Returns true if the service depends on the one with that name, also through others. */
static bool depends_on(struct pass *pass, const struct service *s, const char *name)
{
	struct strings found = strings_with(pass->arena, &(struct strings){ 0 }, s->spec.name);

	for (uint32_t i = 0; i < found.count; i++) {
		const struct service *next =
			state_find_name(pass->state, OBJECT_SERVICE, found.items[i]);

		for (uint32_t n = 0; next && n < next->start_after.count; n++) {
			struct slice entry = slice_of(next->start_after.items[n]);
			const char *other = arena_str(pass->arena, slice_cut(&entry, ':'));

			if (slice_is(slice_of(other), name))
				return true;
			if (!strings_have(&found, other))
				found = strings_with(pass->arena, &found, other);
		}
	}
	return false;
}

static bool is_ending(struct pass *pass, const struct task *t, stop_order_test *is_next)
{
	if (task_has_ended(pass, t) || (t->status.causes & CAUSE_STOP_HANGS))
		return false;
	return !task_is_active(t) || is_next(pass, t);
}

bool stop_order_holds(struct service_pass *sc, const struct task *t, stop_order_test *is_next)
{
	struct pass *pass = sc->turn;
	struct state_tasks it;

	if (!task_is_working(t))
		return false;
	for (const struct task *o = state_node_tasks(pass->state, t->node_id, &it); o;
	     o = state_tasks_next(&it)) {
		const struct service *other = state_service(pass->state, o->service_id);

		if (!other || !other->start_after.count || !is_ending(pass, o, is_next))
			continue;
		/* If two services depend on each other, neither waits for the other. */
		if (!depends_on(pass, other, sc->service->spec.name) ||
		    depends_on(pass, sc->service, other->spec.name))
			continue;
		sc->awaited = other->meta.id;
		return true;
	}
	return false;
}
