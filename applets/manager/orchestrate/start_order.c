/* Services that start after others (`depends_on` in compose files). Implements the start order's
 * part of loops.h. */
#include "applets/manager/orchestrate/loops.h"
#include "applets/manager/dispatch/assignments.h"
#include "applets/manager/orchestrate/autonomy.h"
#include "applets/manager/orchestrate/last_good.h"
#include "applets/manager/state/revisions.h"
#include "applets/manager/project_placement/live_migration.h"
#include "applets/lib/engine/project_labels.h"
#include "applets/lib/model/hooks.h"

/* A node that confirms its tasks changes no object, so nothing else would end the wait. */
#define LOOK_AGAIN_NS (250 * MS_NS)

static int has_ever_run(const struct state *s, const struct service *service)
{
	struct state_tasks it;

	for (const struct task *t = state_service_tasks(s, service->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (t->running_at || t->spec_version == service->good_version)
			return 1;
	}
	return 0;
}

enum awaited { AWAITS_START, AWAITS_HEALTH, AWAITS_COMPLETION, AWAITS_SERVER };

int start_order_needs_server(const struct service *s, const char *name)
{
	return labels_get(&s->spec.labels, PROJECT_HASH_LABEL) &&
	       !strings_have(&s->start_only, name);
}

static int has_come_so_far(const struct task *t, enum awaited awaited)
{
	const enum condition_kind is = condition_of_task(t);

	if (awaited == AWAITS_START)
		return task_has_begun(t);
	if (is == SLOT_READY)
		return awaited != AWAITS_COMPLETION;
	return awaited != AWAITS_SERVER &&
	       (is == SLOT_COMPLETED || t->status.state == TASK_COMPLETE);
}

/* Without a check, only some time shows that a program has not ended at once. */
static int has_settled(struct service_pass *sc, const struct task *t)
{
	const int64_t end_ns = time_after(condition_ready_since(t), CONDITION_SETTLE_MS * MS_NS);

	if (!t->status.run || t->status.run->health != HEALTH_STATUS_NONE ||
	    sc->turn->wall_ns >= end_ns)
		return 1;
	service_pass_wake(sc, end_ns);
	return 0;
}

/* Returns 1 if a user does not want the service to run. */
static int is_switched_off(const struct service *service)
{
	const struct replicated_mode *mode = service->spec.mode.replicated;

	return (mode && *mode->replicas == 0) ||
	       (service->wish && service->wish->kind == DESIRED_STOP);
}

/* Returns 1 if a user has stopped `other` while the service was waiting already. A user who stops
 * a hanging migration does not want its dependents to go on. */
static int was_stopped_meanwhile(const struct service *other, const struct service *service)
{
	const struct update_status *update = service->update_status;
	int64_t asked_at = update && update->state == UPDATE_UPDATING ? update->started_at :
									service->meta.updated_at;

	return other->wish && other->wish->kind == DESIRED_STOP &&
	       other->wish->serial > (uint64_t)(asked_at / MS_NS) &&
	       in_place_newer_state(service->wish, other->wish) == other->wish;
}

/* Returns 1 if the managers have undone the update of `other` for which the service was waiting.
 * The old migration's success is no go for the new code. */
static int was_undone_meanwhile(const struct service *other, const struct service *service)
{
	const struct update_status *undone = other->update_status, *own = service->update_status;

	return undone && undone->state >= UPDATE_ROLLBACK_STARTED && !other->previous_spec && own &&
	       own->state == UPDATE_UPDATING && undone->started_at >= own->started_at;
}

/* Returns 1 if a task of the service has come so far since an outage. The stored status may be from
 * before that outage, so the task's node must have confirmed it. */
static int is_up_again(struct pass *turn, const struct service *service, enum awaited awaited)
{
	struct state_tasks it;

	for (const struct task *t = state_service_tasks(turn->state, service->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (task_has_succeeded(t) ||
		    (task_is_active(t) && has_come_so_far(t, awaited) &&
		     assignments_is_confirmed(turn->sessions, t)))
			return 1;
	}
	return awaited == AWAITS_COMPLETION;
}

/* Returns 1 if the service has containers, and only a user would start any of them. */
static int has_only_resting_tasks(const struct state *s, const struct service *service)
{
	struct state_tasks it;
	int has_any = 0;

	for (const struct task *t = state_service_tasks(s, service->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (!task_is_active(t))
			continue;
		if (!t->status.run || in_place_is_pending(t) ||
		    condition_of_task(t) < SLOT_STOPPED)
			return 0;
		has_any = 1;
	}
	return has_any;
}

/* Returns 1 if a task of the service's newest spec has come so far. */
static int has_started(struct service_pass *waiter, const struct service *service,
		       enum awaited awaited)
{
	struct pass *turn = waiter->turn;
	struct service_pass sc = { .turn = turn, .service = service };
	struct state_tasks it;

	for (const struct task *t = state_service_tasks(turn->state, service->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (has_come_so_far(t, awaited) && !task_is_dirty(&sc, t) &&
		    (!t->is_lost || task_has_succeeded(t)) && !in_place_is_pending(t) &&
		    in_place_newer_state(t->wish, service->wish) == t->wish &&
		    (awaited != AWAITS_SERVER || has_settled(waiter, t)))
			return 1;
	}
	return 0;
}

/* Returns 1 if a task of the service's newest spec has failed to come so far. */
static int has_failed_start(struct pass *turn, const struct service *service, enum awaited awaited)
{
	const struct conditions all = last_good_slots(turn, service, 0);

	for (const struct condition *c = all.slots; c < all.slots + all.count; c++) {
		if (c->failures || (c->is == SLOT_COMPLETED && awaited == AWAITS_SERVER) ||
		    (c->is == SLOT_UNHEALTHY && awaited != AWAITS_START &&
		     awaited != AWAITS_COMPLETION))
			return 1;
	}
	return 0;
}

/* Returns 1 if the service is only on autonomous nodes that are absent. */
static int is_only_far_away(struct pass *turn, const struct service *service)
{
	struct state_tasks it;
	int has_any = 0;

	for (const struct task *t = state_service_tasks(turn->state, service->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (autonomy_awaited_node(turn, service, t))
			has_any = 1;
		else if (task_is_active(t))
			return 0;
	}
	return has_any;
}

/* Returns what the service waits for, and sets sc->awaited; or NULL. */
static const char *find_missing(struct service_pass *sc, int is_again)
{
	static const char *const lacks[] = {
		"has not started", "is not healthy", "has not completed", "is not healthy",
	};
	const struct service *service = sc->service;
	struct pass *turn = sc->turn;

	for (uint32_t i = 0; i < service->start_after.count; i++) {
		struct slice how = slice_of(service->start_after.items[i]);
		const char *name = arena_str(turn->arena, slice_cut(&how, ':'));
		const struct service *other = state_find_name(turn->state, OBJECT_SERVICE, name);
		enum awaited awaited = how.len ? AWAITS_COMPLETION :
			strings_have(&service->start_only, name) ? AWAITS_START :
			start_order_needs_server(service, name) ? AWAITS_SERVER : AWAITS_HEALTH;

		if (!other || revisions_spare(turn->state, other) ||
		    (is_switched_off(other) &&
		     (is_again || !was_stopped_meanwhile(other, service))) ||
		    (is_again && has_only_resting_tasks(turn->state, other)) ||
		    (is_again ? is_up_again(turn, other, awaited) :
		     has_started(sc, other, awaited) &&
		     !(awaited == AWAITS_COMPLETION && was_undone_meanwhile(other, service))))
			continue;
		if (!is_again && project_labels_is_optional(&service->spec, name) &&
		    has_failed_start(turn, other, awaited))
			continue;
		if (!is_again && awaited != AWAITS_COMPLETION && is_only_far_away(turn, other))
			continue;
		sc->awaited = other->meta.id;
		return arena_printf(turn->arena, "service %s %s yet", name, lacks[awaited]);
	}
	return NULL;
}

const char *start_order_first(struct pass *turn, const struct service *service)
{
	if (!service || service->start_after.count == 0 || has_ever_run(turn->state, service))
		return NULL;
	return find_missing(&(struct service_pass){ .turn = turn, .service = service }, 0);
}

int start_order_is_over(struct service_pass *sc)
{
	return sc->service->start_after.count && !has_ever_run(sc->turn->state, sc->service) &&
	       !find_missing(sc, 0);
}

const char *start_order_hooks(struct pass *turn, const struct task *t)
{
	struct state_tasks it;
	int has_first = 0;

	if (t->slot <= 1 || !hooks_of_spec(turn->arena, &t->spec).at[HOOK_PRE_START].count)
		return NULL;
	for (const struct task *o = state_service_tasks(turn->state, t->service_id, &it); o;
	     o = state_tasks_next(&it)) {
		if (o->spec_version != t->spec_version)
			continue;
		if (o->status.run && o->status.run->started_at)
			return NULL;
		has_first |= o->slot == 1 && o->desired_state <= TASK_COMPLETE && !o->is_lost;
	}
	return has_first ? "the first replica has not passed pre_start yet" : NULL;
}

const char *start_order_update(struct service_pass *sc)
{
	const struct service *s = sc->service;
	struct state_tasks it;

	if (!s->start_after.count || is_switched_off(s) ||
	    (s->update_status && s->update_status->state >= UPDATE_ROLLBACK_STARTED))
		return NULL;
	for (const struct task *t = state_service_tasks(sc->turn->state, s->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (t->spec_version == s->spec_version)
			return NULL;
	}
	return find_missing(sc, 0);
}

int start_order_holds_wish(struct service_pass *sc)
{
	for (uint32_t i = 0; i < sc->service->start_after.count; i++) {
		struct slice how = slice_of(sc->service->start_after.items[i]);
		const struct service *other = state_find_name(sc->turn->state, OBJECT_SERVICE,
			arena_str(sc->turn->arena, slice_cut(&how, ':')));

		if (other && other->wish && other->wish->kind == DESIRED_STOP &&
		    !project_labels_is_optional(&sc->service->spec, other->spec.name)) {
			sc->awaited = other->meta.id;
			return 1;
		}
	}
	return find_missing(sc, 0) != NULL;
}

static int has_completed_task(const struct state *s, const struct service *service)
{
	struct state_tasks it;

	for (const struct task *t = state_service_tasks(s, service->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (task_has_succeeded(t))
			return 1;
	}
	return 0;
}

/* A migration does not run again after an outage, so its dependents wait for its database. */
static void add_completed_names(struct pass *turn, const struct service *service,
				struct strings *names)
{
	for (uint32_t i = 0; i < service->start_after.count; i++) {
		struct slice how = slice_of(service->start_after.items[i]);
		const char *name = arena_str(turn->arena, slice_cut(&how, ':'));
		const struct service *other = state_find_name(turn->state, OBJECT_SERVICE, name);

		if (other && !strings_have(names, name) &&
		    (how.len || has_completed_task(turn->state, other)))
			*names = strings_with(turn->arena, names, name);
	}
}

const char *start_order_again(struct pass *turn, const struct service *service)
{
	struct strings completed = { NULL, 0 };
	struct service_pass sc = { .turn = turn, .service = service };
	const char *why;

	if (!service || service->start_after.count == 0 ||
	    is_up_again(turn, service, AWAITS_HEALTH))
		return NULL;
	why = find_missing(&sc, 1);
	add_completed_names(turn, service, &completed);
	for (uint32_t i = 0; i < completed.count && !why; i++) {
		sc.service = state_find_name(turn->state, OBJECT_SERVICE, completed.items[i]);
		why = find_missing(&sc, 1);
		add_completed_names(turn, sc.service, &completed);
	}
	return why;
}

int start_order_holds(struct service_pass *sc, int64_t since_ns)
{
	if (sc->turn->wall_ns >= time_after(since_ns, HOME_WAIT_NS))
		return 0;
	if (!sc->is_held && !start_order_again(sc->turn, sc->service))
		return 0;
	sc->is_held = 1;
	service_pass_wake(sc, sc->turn->wall_ns + LOOK_AGAIN_NS);
	return 1;
}

int start_order_holds_successor(struct service_pass *sc, const struct task *t)
{
	const struct live_migration *d = live_migration_of_service(sc->turn, sc->service);
	const struct project_data *data = project_data_of_service(sc->turn, sc->service);

	/* Dependents stop first, so a dependency may still be up on the old host. */
	if (d && d->phase == LIVE_MIGRATION_SWITCHING) {
		service_pass_wake(sc, sc->turn->wall_ns + LOOK_AGAIN_NS);
		return 1;
	}
	return start_order_holds(sc, time_after(t->meta.created_at, project_data_wait_ns(data)));
}
