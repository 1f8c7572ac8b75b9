/* Implements payload_renewal.h. */
#include "applets/manager/api/services/payload_renewal.h"
#include "applets/manager/orchestrate/orchestrator.h"
#include "applets/lib/model/condition.h"

struct renewal {
	const struct state *state;
	struct arena *arena;
	const struct service *service;
	enum desired_action kind;
	struct strings outdated; /* ids of secrets and configs */
	/* the new secret or config, if the state lacks it yet; or NULL */
	const struct payload *fresh;
};

/* Returns true if the service was rolled back after the secret or config p was created. The
 * rollback has chosen the older content, so only content from after the rollback may replace it. */
static bool is_rolled_back_from(const struct service *s, const struct payload *p)
{
	const struct update_status *update = s->update_status;

	if (!update || update->state < UPDATE_ROLLBACK_STARTED)
		return false;
	return p->meta.created_at < update->started_at;
}

static int renew_references(const struct renewal *r, const struct list *references,
			    enum object_kind kind)
{
	int has_changed = 0;

	for (uint32_t i = 0; i < references->count; i++) {
		struct payload_reference *used = LIST_AT(references, struct payload_reference, i);

		if (!strings_have(&r->outdated, used->id))
			continue;
		const struct payload *present =
			r->fresh ? r->fresh : state_find_name(r->state, kind, used->name);

		if (!present || slice_is(slice_of(used->id), present->meta.id))
			continue;
		if (!r->fresh && is_rolled_back_from(r->service, present))
			continue;
		used->id = present->meta.id;
		has_changed = 1;
	}
	return has_changed;
}

/* Replaces *spec by a copy that refers to the current versions of the outdated secrets and configs.
 * Returns true if the copy differs. */
static bool renew_task_spec(const struct renewal *r, struct task_spec *spec)
{
	*spec = *(struct task_spec *)model_copy(r->arena, &task_spec_table, spec);
	const int has_new_secret =
		renew_references(r, payload_references(spec, OBJECT_SECRET), OBJECT_SECRET);
	const int has_new_config =
		renew_references(r, payload_references(spec, OBJECT_CONFIG), OBJECT_CONFIG);

	return has_new_secret || has_new_config;
}

/* Returns true if the task is its replica's current one. Earlier tasks are only history, and keep
 * their old secrets and configs. */
static bool is_slots_task(const struct task *t)
{
	return in_place_is_at_rest(t) || (t->desired_state <= TASK_RUNNING && !task_is_dead(t));
}

static bool can_get_files(const struct renewal *r, const struct task *t)
{
	/* A start leaves a running container alone. */
	if (r->kind == DESIRED_START)
		return in_place_is_at_rest(t) || condition_of_task(t) == SLOT_HALTED;
	return true;
}

static bool can_renew_all_tasks(const struct renewal *r, const struct txn *txn)
{
	const char *id = r->service->meta.id;
	struct state_tasks it;
	uint32_t count = 0;

	for (const struct task *t = state_service_tasks(r->state, id, &it); t;
	     t = state_tasks_next(&it)) {
		if (!is_slots_task(t))
			continue;
		if (!can_get_files(r, t))
			return false;
		count++;
	}
	return txn_has_room(txn, count + 1);
}

static void put_renewed_tasks(const struct renewal *r, struct txn *txn)
{
	struct state_tasks it;

	for (const struct task *t = state_service_tasks(r->state, r->service->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		struct task changed = *t;

		if (is_slots_task(t) && renew_task_spec(r, &changed.spec))
			txn_put(txn, OBJECT_TASK, &changed);
	}
}

static int read_outdated_ids(struct call *c, struct strings *ids)
{
	struct arena *a = c->turn->arena;
	const struct json *root = c->body;

	if (c->before || !c->request->body.len)
		return 0;
	if (!root && read_body(c, &root) < 0)
		return -1;
	for (const struct json *e = json_first(json_get(root, "Renew")); e; e = json_next(e))
		*ids = strings_with(a, ids, arena_str(a, json_string(e)));
	return 0;
}

/* Returns true if the outdated secrets and configs can be replaced for all containers. For a job,
 * changing the service's spec is enough, because each run creates new tasks. */
static bool can_renew(const struct renewal *r, const struct txn *txn)
{
	return r->outdated.count && (r->service->job_status || can_renew_all_tasks(r, txn));
}

static bool has_open_update(const struct service *s)
{
	const int state = s->update_status ? s->update_status->state : UPDATE_NONE;

	return state != UPDATE_NONE && state != UPDATE_COMPLETED &&
	       state != UPDATE_ROLLBACK_COMPLETED;
}

int payload_renewal_put_service(struct call *c, const struct service *service,
				enum desired_action kind)
{
	struct renewal r = { c->turn->state, c->turn->arena, service, .kind = kind };
	struct service renewed = *service;
	struct txn *txn = c->turn->txn;

	if (kind != DESIRED_STOP && read_outdated_ids(c, &r.outdated) < 0)
		return -1;
	if (!can_renew(&r, txn) || !renew_task_spec(&r, &renewed.spec.task_template)) {
		txn_put(txn, OBJECT_SERVICE, service);
		return 0;
	}
	if (!service->job_status)
		put_renewed_tasks(&r, txn);
	/* A new service version would begin another run of a job, or another update. That update
	 * would ignore the failures so far, and replace the replicas that still work. */
	if (service->job_status || has_open_update(service))
		txn_put(txn, OBJECT_SERVICE, &renewed);
	else
		service_change(c, service, &renewed.spec, &service->endpoint, 0);
	return 0;
}

static bool has_active_job_task(const struct state *state, const struct service *s)
{
	struct state_tasks it;
	const struct task *t = state_service_tasks(state, s->meta.id, &it);

	while (t && !(t->job_iteration && task_is_active(t) && !task_is_dead(t)))
		t = state_tasks_next(&it);
	return t != NULL;
}

bool payload_renewal_put_resting(struct call *c, const struct service *service,
				 const struct payload *fresh)
{
	struct renewal r = { c->turn->state, c->turn->arena, service, DESIRED_START,
			     .fresh = fresh };
	const struct list *used = payload_references(&service->spec.task_template, c->kind);
	struct service renewed = *service;
	struct txn *txn = c->turn->txn;

	if (c->before || !in_place_never_repeats(&service->spec.task_template) ||
	    has_active_job_task(r.state, service) || !can_renew_all_tasks(&r, txn))
		return false;
	for (uint32_t i = 0; i < used->count; i++) {
		const struct payload_reference *old = LIST_AT(used, struct payload_reference, i);

		if (slice_is(slice_of(old->name), fresh->spec.name))
			r.outdated = strings_with(r.arena, &r.outdated, old->id);
	}
	if (!renew_task_spec(&r, &renewed.spec.task_template))
		return false;
	put_renewed_tasks(&r, txn);
	txn_put(txn, OBJECT_SERVICE, &renewed);
	return true;
}
