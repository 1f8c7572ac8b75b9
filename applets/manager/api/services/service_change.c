/* Stores a changed service: its versions, the specs to which it may return, and what becomes of a
 * running update. Implements the service_change part of private.h. */
#include "applets/manager/api/private.h"
#include "applets/manager/api/services/deploy_routes.h"
#include "applets/manager/orchestrate/last_good.h"
#include "applets/manager/orchestrate/loops.h"
#include "applets/manager/orchestrate/orchestrator.h"
#include "applets/manager/pass/update_state.h"
#include "applets/lib/routes/labelled.h"
#include "applets/lib/model/persistent.h"

static bool asks_for_new_run(const struct service_spec *old, const struct service_spec *now)
{
	const struct settings set = settings_of_service(now);

	/* An update runs a scheduled job only if manual runs are allowed, and the client forces
	 * it. */
	if (set.schedule.is_set)
		return !set.forbids_manual_runs &&
		       old->task_template.force_update != now->task_template.force_update;
	return !model_equal(&task_spec_table, &old->task_template, &now->task_template) ||
	       !model_equal(&service_mode_table, &old->mode, &now->mode);
}

struct job_status *service_next_run(struct call *c, const struct service *stored,
				    const struct service_spec *spec)
{
	if (!spec->mode.replicated_job && !spec->mode.global_job)
		return nullptr;
	if (stored && !asks_for_new_run(&stored->spec, spec))
		return stored->job_status;
	struct job_status *run = arena_new(c->turn->arena, sizeof(*run));

	run->iteration = stored ? stored->job_status->iteration + 1 : 0;
	run->last_execution = c->turn->wall_ns;
	return run;
}

static bool is_rotation_open(const struct call *c, const struct service *s)
{
	int is_updated = s->spec.mode.global ||
			 (s->spec.mode.replicated && *s->spec.mode.replicated->replicas);
	int state = s->update_status ? s->update_status->state :
		    is_updated	     ? UPDATE_UPDATING :
				       UPDATE_NONE;

	return (state == UPDATE_UPDATING || state == UPDATE_PAUSED) &&
	       payload_is_rotating(c->before ? c->before : c->turn->state, s);
}

/* Returns true if the service's update waits for task t: either until t serves its route, or
 * because the update has paused for t, a Compose project's container that may yet recover. */
static bool is_awaited_by_update(const struct service *s, const struct task *t)
{
	const struct update_status *update = s->update_status;

	if (update->state == UPDATE_UPDATING)
		return labelled_has_routes(&s->spec) && (task_is_active(t) || t->replaces) &&
		       !condition_is_serving(t);
	return update->state == UPDATE_PAUSED && !update->unprepared &&
	       labels_get(&s->spec.labels, PERSISTENT_COMPOSE_LABEL) && condition_may_recover(t);
}

/* Returns true if the service's current update must continue across the change from `before` to
 * `after`, because it waits for a task that `after` would not replace. A restarted update would
 * wrongly treat that replica as done. */
static bool keeps_update(const struct call *c, const struct service *before,
			 const struct service *after)
{
	struct pass pass = { .state = c->before ? c->before : c->turn->state,
			     .arena = c->turn->arena };
	const struct service_pass sc = { .turn = &pass, .service = after };
	struct state_tasks it;

	if (!before->update_status)
		return false;
	for (const struct task *t = state_service_tasks(pass.state, before->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (is_awaited_by_update(before, t) && !task_is_dirty(&sc, t) &&
		    !task_is_dirty(&(struct service_pass){ .turn = &pass, .service = before }, t))
			return true;
	}
	return false;
}

/* Stores a service whose spec equals that of `before`, and keeps its rollback target. As in Docker,
 * the request resumes a paused update, and clears the status of a rollback. */
static void put_unchanged(struct call *c, const struct service *before, struct service *service)
{
	const enum update_state state = update_state_of(before);

	service->spec_version = before->spec_version;
	service->changed_at = before->changed_at;
	service->previous_spec = before->previous_spec;
	last_good_keep(before, service);
	service->replaces_spec = 0;
	service->job_status = before->job_status;
	service->update_status = state == UPDATE_UPDATING || state == UPDATE_COMPLETED ||
						 keeps_update(c, before, service) ?
					 before->update_status :
					 NULL;
	/* If the service has newly come to need the ingress network, or no longer needs it
	 * (deploy_routes.h), its tasks must be replaced although the spec is the same. */
	if (labelled_needs_ingress(service) != labelled_needs_ingress(before)) {
		service->spec_version = 0;
		service->update_status = NULL;
	}
	/* A batch drops unchanged objects by itself, after its last request (draft_write). */
	if (c->before || !model_equal(&service_table, before, service))
		txn_put(c->turn->txn, OBJECT_SERVICE, service);
}

/* Returns when the settings last changed; a forced update changes none. before may be NULL. */
static int64_t find_change_time(const struct call *c, const struct service *before,
				struct service_spec spec)
{
	if (!before)
		return c->turn->wall_ns;
	spec.task_template.force_update = before->spec.task_template.force_update;
	return model_equal(&service_spec_table, &spec, &before->spec) ? service_changed_at(before) :
									c->turn->wall_ns;
}

/* An earlier request of the same batch may have changed the service, too. In that case, a rollback
 * must return to the spec from before the whole batch. */
void service_change(struct call *c, const struct service *stored, const struct service_spec *spec,
		    const struct endpoint *endpoint, int rollback)
{
	const struct service *before =
		state_service(c->before ? c->before : c->turn->state, stored->meta.id);
	struct service_spec previous = before ? before->spec : stored->spec;
	struct service service = *stored;
	struct update_status manual = {
		.state = UPDATE_ROLLBACK_STARTED,
		.started_at = c->turn->wall_ns,
		.message = "manually requested rollback",
	};

	service.spec = *spec;
	service.endpoint = *endpoint;
	if (!model_equal(&service_spec_table, spec, &previous)) {
		service.spec_version = 0;
	} else if (before && !rollback) {
		put_unchanged(c, before, &service);
		return;
	} else if (before) {
		service.spec_version = before->spec_version;
	}
	if (state_level(c->turn->state) >= EVENT_TIMES_LEVEL)
		service.changed_at = find_change_time(c, before, *spec);
	service.previous_spec = &previous;
	service.replaces_spec = 1;
	service.rebalancing_since = 0;
	if (!in_place_is_set(&spec->task_template))
		service.wish = NULL;
	/* While the rotation of a secret or config is still unfinished, keep the earlier
	 * previous_spec: a rollback must return to the last version of that secret or config that
	 * has worked. */
	if (!rollback && is_rotation_open(c, before ? before : stored)) {
		service.previous_spec = (before ? before : stored)->previous_spec;
		service.replaces_spec = 0;
	}
	if (before)
		last_good_pass_on(&(struct pass){ .state = c->before ? c->before : c->turn->state,
						  .arena = c->turn->arena,
						  .wall_ns = c->turn->wall_ns },
				  before, &service);
	service.job_status = service_next_run(c, stored, spec);
	service.update_status = rollback ? &manual : NULL;
	if (before && !rollback && keeps_update(c, before, &service))
		service.update_status = before->update_status;
	if (before && !deploy_routes_is_only_scaled(&before->spec, spec))
		service.excused_ports = deploy_routes_excused_ports(c, before, spec);
	txn_put(c->turn->txn, OBJECT_SERVICE, &service);
}
