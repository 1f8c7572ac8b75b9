/* Services that start after others (`depends_on` in compose files). Implements the start order's
 * part of loops.h. */
#include "applets/manager/orchestrate/loops.h"

static int has_ever_run(const struct state *s, const struct service *service)
{
	struct state_tasks it;

	for (const struct task *t = state_service_tasks(s, service->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (t->running_at)
			return 1;
	}
	return 0;
}

enum awaited { AWAITS_START, AWAITS_HEALTH, AWAITS_COMPLETION };

static int has_come_so_far(const struct task *t, enum awaited awaited)
{
	if (awaited == AWAITS_START)
		return task_has_begun(t);
	return t->status.state == TASK_COMPLETE ||
	       (t->status.state == TASK_RUNNING && awaited == AWAITS_HEALTH);
}

/* Returns 1 if a task of the service's newest spec has come so far. */
static int has_started(struct pass *turn, const struct service *service, enum awaited awaited)
{
	const struct replicated_mode *mode = service->spec.mode.replicated;
	struct service_pass sc = { .turn = turn, .service = service };
	struct state_tasks it;

	for (const struct task *t = state_service_tasks(turn->state, service->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (has_come_so_far(t, awaited) && !task_is_dirty(&sc, t))
			return 1;
	}
	return mode && *mode->replicas == 0;
}

/* Returns what the service waits for, with the id of the other service; or NULL. */
static const char *find_missing(struct pass *turn, const struct service *service, const char **id)
{
	static const char *const lacks[] = {
		"has not started", "is not healthy", "has not completed",
	};

	for (uint32_t i = 0; i < service->start_after.count; i++) {
		struct slice how = slice_of(service->start_after.items[i]);
		const char *name = arena_str(turn->arena, slice_cut(&how, ':'));
		const struct service *other = state_find_name(turn->state, OBJECT_SERVICE, name);
		enum awaited awaited = how.len ? AWAITS_COMPLETION :
			strings_have(&service->start_only, name) ? AWAITS_START : AWAITS_HEALTH;

		if (!other || has_started(turn, other, awaited))
			continue;
		*id = other->meta.id;
		return arena_printf(turn->arena, "service %s %s yet", name, lacks[awaited]);
	}
	return NULL;
}

const char *start_order_first(struct pass *turn, const struct service *service)
{
	const char *id;

	if (!service || service->start_after.count == 0 || has_ever_run(turn->state, service))
		return NULL;
	return find_missing(turn, service, &id);
}

const char *start_order_update(struct service_pass *sc)
{
	return find_missing(sc->turn, sc->service, &sc->awaited);
}
