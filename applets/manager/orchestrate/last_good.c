/* Implements last_good.h. */
#include "applets/manager/orchestrate/last_good.h"
#include <assert.h>
#include "applets/manager/network/allocate.h"
#include "applets/manager/orchestrate/loops.h"
#include "applets/manager/orchestrate/orchestrator.h"
#include "applets/manager/pass/update_state.h"

static int64_t monitor_period_of(const struct service *s)
{
	const struct update_config *config = s->spec.update_config;

	return config && config->monitor ? config->monitor : UPDATE_MONITOR_DEFAULT;
}

int64_t last_good_task_shown_at(const struct service *s, const struct task *t)
{
	if (condition_of_task(t) != SLOT_READY || !condition_is_serving(t))
		return INT64_MAX;
	return time_after(condition_serving_since(t), monitor_period_of(s));
}

int64_t last_good_shown_at(struct service_pass *sc)
{
	struct state_tasks it;

	if (sc->shown_at)
		return sc->shown_at;
	sc->shown_at = INT64_MAX;
	for (const struct task *t = state_service_tasks(sc->turn->state, sc->service->meta.id, &it);
	     t; t = state_tasks_next(&it)) {
		int64_t at = last_good_task_shown_at(sc->service, t);

		if (at < sc->shown_at && !task_is_dirty(sc, t))
			sc->shown_at = at;
	}
	return sc->shown_at;
}

/* ---- the bake time ---- */

struct conditions last_good_slots(struct pass *pass, const struct service *s, int64_t since_ns)
{
	const struct service_pass sc = { .turn = pass, .service = s };
	struct conditions all;
	struct state_tasks it;

	condition_init(&all, pass->arena, s,
		       state_tasks_of(pass->state, OBJECT_SERVICE, s->meta.id)->tasks.count,
		       since_ns);
	for (const struct task *t = state_service_tasks(pass->state, s->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		/* Skip the stopped tasks of earlier spec versions: an equal spec may have failed in
		 * another rollout. */
		const int is_past = !since_ns && t->spec_version != s->spec_version &&
				    !task_is_active(t) && !task_has_succeeded(t);

		if (task_is_of_run(s, t) && !is_past && !task_is_dirty(&sc, t))
			condition_add(&all, t);
	}
	return all;
}

const char *last_good_blame(struct arena *a, const struct condition *c)
{
	const char *why = condition_reason(a, c);

	if (c->is == SLOT_UNHEALTHY)
		return "a container is unhealthy";
	return why ? why : "a task has ended";
}

/* Returns true if the task has run for BAKE_TIME_NS. For a container that has restarted in place,
 * only the mean duration of its runs is known. */
static bool has_run_stably(const struct task *t, int64_t now_ns)
{
	const struct task_run *run = t->status.run;
	const uint64_t runs = run && run->restarts ? run->restarts : 1;
	int64_t end_ns = task_is_dead(t) || !task_is_active(t) ? t->status.timestamp : 0;

	if (condition_of_port(t) >= REFUSAL_AWAITED)
		return false;
	if (condition_of_task(t) == SLOT_READY &&
	    now_ns >= time_after(condition_serving_since(t), BAKE_TIME_NS))
		return true;
	if (run && !task_is_dead(t))
		end_ns = run->ended_at ? run->ended_at : t->status.timestamp;
	return t->running_at && end_ns > t->running_at &&
	       (uint64_t)(end_ns - t->running_at) / runs >= BAKE_TIME_NS;
}

/* Returns true if the service has had no update, or its last update completed at least BAKE_TIME_NS
 * ago. The time counts from the update's end, because a node that returns may resume the update. */
static bool is_rollout_settled(const struct service *s, int64_t now_ns)
{
	const struct update_status *update = s->update_status;

	return !update ||
	       (update->completed_at && now_ns >= time_after(update->completed_at, BAKE_TIME_NS));
}

/* Returns why the replica's condition c shows that the service's version has failed, or `otherwise`
 * if it does not. */
static const char *find_slot_failure(const struct pass *pass, const struct condition *c,
				     const char *otherwise)
{
	/* A task whose port stays closed for too long has failed, although it runs. */
	if (condition_of_port(c->task) == REFUSAL_OVERDUE)
		return condition_reason(pass->arena, c);
	if (!condition_has_failed(c))
		return otherwise;
	/* A replica that is ready BAKE_TIME_NS after its last failure has recovered. */
	if (c->is == SLOT_READY && pass->wall_ns >= time_after(c->failed_ns, BAKE_TIME_NS))
		return otherwise;
	return last_good_blame(pass->arena, c);
}

static bool is_slot_shaky(const struct condition *c, int64_t now_ns)
{
	/* One failure is forgiven as soon as the slot is ready again. */
	const uint64_t forgiven = c->is == SLOT_READY ? 1 : 0;

	return c->failures > forgiven && now_ns < time_after(c->failed_ns, SHAKY_NS);
}

struct bake_status last_good_bake_status(struct pass *pass, const struct service *s,
					 int64_t since_ns)
{
	const struct conditions all = last_good_slots(pass, s, since_ns);
	const int64_t now_ns = pass->wall_ns;
	struct bake_status bake = { .is_idle = 1 };

	if (update_state_is_paused(s))
		bake.failure = s->update_status->message;
	for (const struct condition *c = all.slots; c < all.slots + all.count; c++) {
		const bool has_done_work = c->is == SLOT_COMPLETED || c->is == SLOT_RESTING;
		const bool is_serving = c->is == SLOT_READY && condition_is_serving(c->task);
		const bool is_stopped = c->is == SLOT_STOPPED || c->is == SLOT_HALTED;

		bake.failure = find_slot_failure(pass, c, bake.failure);
		bake.has_stumbled |= c->failures > 0;
		bake.is_shaky |= is_slot_shaky(c, now_ns);
		bake.has_passed |= has_run_stably(c->task, now_ns) ||
				   (c->ended && has_run_stably(c->ended, now_ns));
		bake.is_working |= has_done_work || is_serving;
		bake.is_idle &= has_done_work || is_stopped;
	}
	bake.has_passed &= is_rollout_settled(s, now_ns);
	return bake;
}

/* Marks the service's last working version as stable, and drops the older fallback version. */
static void note_passed_bake_time(struct service *s)
{
	s->reserve_spec = nullptr;
	s->reserve_version = 0;
	s->is_reserve_stable = 1;
}

void last_good_review(struct service_pass *sc)
{
	struct pass *pass = sc->turn;
	struct service changed = *sc->service;
	struct state_tasks it;

	/* Only a working spec that has not yet run for BAKE_TIME_NS has an older fallback version
	 * to drop. */
	if (!changed.is_good || !changed.reserve_spec)
		return;
	if (!is_rollout_settled(&changed, pass->wall_ns))
		return;
	if (txn_touches(pass->txn, OBJECT_SERVICE, changed.meta.id))
		return;
	for (const struct task *t = state_service_tasks(pass->state, changed.meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (!has_run_stably(t, 0) || task_is_dirty(sc, t))
			continue;
		note_passed_bake_time(&changed);
		if (service_pass_room(sc, 1))
			txn_put(pass->txn, OBJECT_SERVICE, &changed);
		return;
	}
}

/* ---- the way back ---- */

static bool makes_same_tasks(const struct service_spec *a, const struct service_spec *b)
{
	static const struct endpoint_spec none;

	return model_equal(&task_spec_table, &a->task_template, &b->task_template) &&
	       model_equal(&endpoint_spec_table, a->endpoint_spec ? a->endpoint_spec : &none,
			   b->endpoint_spec ? b->endpoint_spec : &none);
}

/* Stores the previous working version of the service in `to` as the fallback, because the spec of s
 * works but has not yet run for BAKE_TIME_NS. */
static void keep_last_known_good(const struct service *s, struct service *to)
{
	struct service_spec *earlier = s->good_spec ? s->good_spec : s->previous_spec;

	if (!s->good_version || !earlier)
		return;
	/* Keep a fallback version that has run for BAKE_TIME_NS, rather than replace it with a
	 * version that has not. */
	if (to->reserve_spec && to->is_reserve_stable)
		return;
	/* An earlier version with the same tasks is useless as a fallback: it would fail in the
	 * same way. */
	if (makes_same_tasks(earlier, &s->spec))
		return;
	to->reserve_spec = earlier;
	to->reserve_version = s->good_version;
}

void last_good_mark(struct service *s)
{
	keep_last_known_good(s, s);
	s->is_good = 1;
	s->good_version = 0;
	s->good_spec = NULL;
}

void last_good_keep(const struct service *before, struct service *after)
{
	after->is_good = before->is_good;
	after->good_version = before->good_version;
	after->good_spec = before->good_spec;
	after->reserve_spec = before->reserve_spec;
	after->reserve_version = before->reserve_version;
	after->is_reserve_stable = before->is_reserve_stable;
}

/* Returns the spec_version of a task that has run with this spec, and did not fail soon; or 0. */
static uint64_t find_version_that_ran(const struct pass *pass, const struct service *s,
				      const struct service_spec *spec)
{
	struct state_tasks it;

	for (const struct task *t = state_service_tasks(pass->state, s->meta.id, &it); t && spec;
	     t = state_tasks_next(&it)) {
		int has_failed_soon =
			condition_of_port(t) >= REFUSAL_AWAITED ||
			(task_ended_by_itself(t) &&
			 t->status.timestamp < time_after(t->running_at, monitor_period_of(s)));

		if ((task_has_succeeded(t) || (t->running_at && !has_failed_soon)) &&
		    model_equal(&task_spec_table, &t->spec, &spec->task_template))
			return t->spec_version;
	}
	return 0;
}

/* Returns true if the current spec has served for its monitor period, and no task of another spec
 * is left. In an unfinished update, every task must have served that long. */
static bool has_taken_over(struct pass *pass, const struct service *s)
{
	struct service_pass sc = { .turn = pass, .service = s };
	int is_unfinished = s->update_status && !s->update_status->completed_at;
	struct state_tasks it;

	for (const struct task *t = state_service_tasks(pass->state, s->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (task_is_active(t) &&
		    (task_is_dirty(&sc, t) ||
		     (is_unfinished && pass->wall_ns < last_good_task_shown_at(s, t))))
			return false;
	}
	return pass->wall_ns >= last_good_shown_at(&sc);
}

/* What a spec has proved by the time that a change replaces it. */
enum replaced_spec_record {
	SPEC_NEVER_RAN,
	SPEC_STABLE, /* it has run without failure for BAKE_TIME_NS */
	SPEC_BAKING, /* it runs, and has not failed so far */
	SPEC_FAILED_EARLY, /* it ran, but has failed before it was stored as good */
	SPEC_WITHDRAWN, /* it was stored as working, and has failed within BAKE_TIME_NS */
	SPEC_IRREPLACEABLE, /* it ran and has failed, but nothing is gained by dropping it */
};

/* Returns true if the current spec counts as having run. earlier_version is the version of an
 * earlier spec that has run, or 0. */
static bool has_ever_run(struct pass *pass, const struct service *s, uint64_t earlier_version)
{
	if (s->is_good || has_taken_over(pass, s))
		return true;
	/* Without any better version, one task that has run is enough. */
	return !earlier_version && find_version_that_ran(pass, s, &s->spec);
}

static enum replaced_spec_record judge_replaced_spec(struct pass *pass,
						     const struct service *before,
						     const struct service *after,
						     uint64_t earlier_version)
{
	const struct update_status *update = before->update_status;

	if (!has_ever_run(pass, before, earlier_version))
		return SPEC_NEVER_RAN;
	const int64_t since_ns =
		update && update->completed_at ? update->completed_at : before->meta.created_at;
	const struct bake_status bake = last_good_bake_status(pass, before, since_ns);

	if (bake.has_passed)
		return SPEC_STABLE;
	if (!bake.failure && !bake.is_shaky)
		return SPEC_BAKING;
	/* The spec is failing. It loses its status as the last working version only if an older
	 * version can take over. */
	if (!before->is_good)
		return before->good_version ? SPEC_FAILED_EARLY : SPEC_IRREPLACEABLE;
	if (!before->reserve_spec)
		return SPEC_IRREPLACEABLE;
	/* If the change only scales the service, keep the spec's status: the same tasks keep
	 * running. */
	if (makes_same_tasks(&before->spec, &after->spec))
		return SPEC_IRREPLACEABLE;
	/* Keep the spec if the older fallback version has the same tasks, and would fail in the
	 * same way. */
	if (makes_same_tasks(&before->spec, before->reserve_spec))
		return SPEC_IRREPLACEABLE;
	return SPEC_WITHDRAWN;
}

/* A spec and its spec_version. The version is 0 if the spec is not known to have run. */
struct good_version {
	const struct service_spec *spec;
	uint64_t version;
};

/* Returns the service's last working version before its current spec. */
static struct good_version find_earlier_good(const struct pass *pass, const struct service *s)
{
	const enum update_state update = update_state_of(s);
	struct good_version good = { retained_specs_fallback(s), s->good_version };

	/* If no working version is stored, the earlier spec may have first run during an update
	 * that is still open, so look at its tasks. */
	if (!good.version && (update == UPDATE_UPDATING || update == UPDATE_PAUSED))
		good.version = find_version_that_ran(pass, s, good.spec);
	return good;
}

/* Stores `good` in s as its last working version. The spec is copied only if it is neither the
 * service's current nor its previous spec. */
static void store_good_version(struct arena *a, struct service *s, struct good_version good)
{
	s->is_good = good.version && makes_same_tasks(good.spec, &s->spec);
	s->good_version = s->is_good ? 0 : good.version;
	s->good_spec = nullptr;
	if (!s->good_version)
		return;
	if (s->previous_spec && model_equal(&service_spec_table, good.spec, s->previous_spec))
		return;
	s->good_spec = model_copy(a, &service_spec_table, good.spec);
}

void last_good_pass_on(struct pass *pass, const struct service *before, struct service *after)
{
	/* A job has no update that could be rolled back. */
	if (before->job_status)
		return;
	const struct good_version former = { &before->spec, before->spec_version };
	struct good_version good = find_earlier_good(pass, before);

	last_good_keep(before, after);
	switch (judge_replaced_spec(pass, before, after, good.version)) {
	case SPEC_NEVER_RAN:
	case SPEC_FAILED_EARLY:
		break;
	case SPEC_STABLE:
		note_passed_bake_time(after);
		good = former;
		break;
	case SPEC_BAKING:
		keep_last_known_good(before, after);
		good = former;
		break;
	case SPEC_IRREPLACEABLE:
		good = former;
		break;
	case SPEC_WITHDRAWN:
		good = (struct good_version){ before->reserve_spec, before->reserve_version };
		break;
	}
	store_good_version(pass->arena, after, good);
	assert(!after->is_good || (!after->good_version && !after->good_spec));
}

static bool has_all_payloads(const struct state *state, const struct task_spec *spec,
			     enum object_kind kind)
{
	const struct list *all = payload_references(spec, kind);

	for (uint32_t i = 0; i < all->count; i++) {
		if (!state_find(state, kind, LIST_AT(all, struct payload_reference, i)->id))
			return false;
	}
	return true;
}

const struct service_spec *last_good_usable(const struct state *state, const struct service *s)
{
	const struct service_spec *spec = retained_specs_fallback(s);

	if (!spec || !has_all_payloads(state, &spec->task_template, OBJECT_SECRET) ||
	    !has_all_payloads(state, &spec->task_template, OBJECT_CONFIG))
		return NULL;
	for (uint32_t i = 0; i < spec->task_template.networks.count; i++) {
		const struct network_target *to =
			LIST_AT(&spec->task_template.networks, struct network_target, i);
		const struct network *n = state_find(state, OBJECT_NETWORK, to->target);

		if ((!n || n->pending_delete) && !network_is_engines(to->target) &&
		    !settings_of_interface(&to->driver_opts).is_local)
			return NULL;
	}
	return spec;
}

const struct service *last_good_service(const struct service_pass *sc)
{
	const struct service_spec *spec =
		sc->service->good_version ? last_good_usable(sc->turn->state, sc->service) : NULL;

	if (!spec)
		return NULL;
	struct service *was = arena_new(sc->turn->arena, sizeof(*was));

	*was = *sc->service;
	was->spec = *spec;
	was->spec_version = was->good_version;
	was->endpoint.ports = spec->endpoint_spec ? spec->endpoint_spec->ports : (struct list){ 0 };
	return was;
}
