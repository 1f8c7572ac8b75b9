/* Implements finished_replicas.h. */
#include "applets/manager/pass/finished_replicas.h"
#include "applets/lib/routes/labelled.h"

static bool is_stop_desired(const struct service *s, const struct task *t)
{
	const struct desired_container *desired = in_place_newer_state(t->wish, s->wish);

	return desired && desired->kind == DESIRED_STOP;
}

static bool is_slot_interrupted(const struct condition *c)
{
	if (c->is == SLOT_HALTED)
		return in_place_never_repeats(&c->task->spec);
	return c->is == SLOT_VACANT && in_place_is_cut_short(c->task);
}

/* Returns true if another service waits for s to complete. Then s is not a server, even if it has
 * inherited a port or a route from the service whose settings it shares. */
static bool is_completion_awaited(const struct pass *pass, const struct service *s)
{
	const char *entry = arena_printf(pass->arena, "%s:completed", s->spec.name);

	for (struct map_entry *e = state_first(pass->state, OBJECT_SERVICE); e; e = map_next(e)) {
		const struct service *other = state_entry(e);

		if (strings_have(&other->start_after, entry))
			return true;
	}
	return false;
}

static struct finished_replicas find_interrupted(const struct service *s,
						 const struct conditions *all)
{
	struct finished_replicas found = { .is_interrupted = 1 };

	for (const struct condition *c = all->slots; c < all->slots + all->count; c++) {
		if (!is_slot_interrupted(c) || is_stop_desired(s, c->task))
			continue;
		found.first = found.first ? found.first : c->task;
		found.count++;
		found.missing += s->spec.mode.replicated || task_is_active(c->task);
	}
	return found;
}

static struct finished_replicas find_exited(const struct pass *pass, const struct service *s,
					    const struct conditions *all)
{
	struct finished_replicas found = { 0 };

	for (const struct condition *c = all->slots; c < all->slots + all->count; c++) {
		if (c->is != SLOT_COMPLETED || is_stop_desired(s, c->task))
			continue;
		found.first = found.first ? found.first : c->task;
		found.count++;
	}
	if (!found.count || !labelled_is_server(&s->spec) || is_completion_awaited(pass, s))
		return (struct finished_replicas){ 0 };
	return found;
}

struct finished_replicas finished_replicas_find(const struct pass *pass, const struct service *s,
						const struct conditions *all)
{
	const struct finished_replicas found = find_interrupted(s, all);

	return found.count ? found : find_exited(pass, s, all);
}
