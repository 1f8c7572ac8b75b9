/* Implements last_good.h. */
#include "applets/manager/orchestrate/last_good.h"
#include "applets/manager/network/allocate.h"
#include "applets/manager/orchestrate/loops.h"
#include "applets/manager/orchestrate/orchestrator.h"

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

/* ---- the trial ---- */

struct conditions last_good_slots(struct pass *turn, const struct service *s, int64_t since_ns)
{
	const struct service_pass sc = { .turn = turn, .service = s };
	struct conditions all;
	struct state_tasks it;

	condition_init(&all, turn->arena, s,
		       state_tasks_of(turn->state, OBJECT_SERVICE, s->meta.id)->tasks.count,
		       since_ns);
	for (const struct task *t = state_service_tasks(turn->state, s->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		/* An equal spec may have failed before, in another roll-out. */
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

/* Of a container that has restarted in place, the earlier runs are known only by their mean. */
static int has_run_stably(const struct task *t, int64_t now_ns)
{
	const struct task_run *run = t->status.run;
	const uint64_t runs = run && run->restarts ? run->restarts : 1;
	int64_t end_ns = task_is_dead(t) || !task_is_active(t) ? t->status.timestamp : 0;

	if (condition_of_port(t) >= REFUSAL_AWAITED)
		return 0;
	if (condition_of_task(t) == SLOT_READY &&
	    now_ns >= time_after(condition_serving_since(t), BAKE_TIME_NS))
		return 1;
	if (run && !task_is_dead(t))
		end_ns = run->ended_at ? run->ended_at : t->status.timestamp;
	return t->running_at && end_ns > t->running_at &&
	       (uint64_t)(end_ns - t->running_at) / runs >= BAKE_TIME_NS;
}

/* An absent node may yet begin the update again, so its end restarts the time. */
static int is_rollout_settled(const struct service *s, int64_t now_ns)
{
	const struct update_status *update = s->update_status;

	return !update ||
	       (update->completed_at && now_ns >= time_after(update->completed_at, BAKE_TIME_NS));
}

struct bake_status last_good_bake_status(struct pass *turn, const struct service *s,
					 int64_t since_ns)
{
	const struct conditions all = last_good_slots(turn, s, since_ns);
	const int state = s->update_status ? s->update_status->state : UPDATE_NONE;
	const int64_t now_ns = turn->wall_ns;
	struct bake_status trial = { .is_idle = 1 };

	if (state == UPDATE_PAUSED || state == UPDATE_ROLLBACK_PAUSED)
		trial.failure = s->update_status->message;
	for (const struct condition *c = all.slots; c < all.slots + all.count; c++) {
		const int has_done_work = c->is == SLOT_COMPLETED || c->is == SLOT_RESTING;

		if (condition_has_failed(c) &&
		    (c->is != SLOT_READY || now_ns < time_after(c->failed_ns, BAKE_TIME_NS)))
			trial.failure = last_good_blame(turn->arena, c);
		if (condition_of_port(c->task) == REFUSAL_OVERDUE)
			trial.failure = condition_reason(turn->arena, c);
		trial.has_stumbled |= c->failures > 0;
		trial.is_shaky |= c->failures > (c->is == SLOT_READY) &&
				  now_ns < time_after(c->failed_ns, SHAKY_NS);
		trial.has_passed |= has_run_stably(c->task, now_ns) ||
				    (c->ended && has_run_stably(c->ended, now_ns));
		trial.is_working |=
			has_done_work || (c->is == SLOT_READY && condition_is_serving(c->task));
		trial.is_idle &= has_done_work || c->is == SLOT_STOPPED || c->is == SLOT_HALTED;
	}
	trial.has_passed &= is_rollout_settled(s, now_ns);
	return trial;
}

static void note_passed_trial(struct service *s)
{
	s->reserve_spec = NULL;
	s->reserve_version = 0;
	s->is_reserve_stable = 1;
}

void last_good_review(struct service_pass *sc)
{
	struct pass *turn = sc->turn;
	struct service changed = *sc->service;
	struct state_tasks it;

	if (!changed.is_good || !changed.reserve_spec ||
	    !is_rollout_settled(&changed, turn->wall_ns) ||
	    txn_touches(turn->txn, OBJECT_SERVICE, changed.meta.id))
		return;
	for (const struct task *t = state_service_tasks(turn->state, changed.meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (!has_run_stably(t, 0) || task_is_dirty(sc, t))
			continue;
		note_passed_trial(&changed);
		if (service_pass_room(sc, 1))
			txn_put(turn->txn, OBJECT_SERVICE, &changed);
		return;
	}
}

/* ---- the way back ---- */

static int makes_same_tasks(const struct service_spec *a, const struct service_spec *b)
{
	static const struct endpoint_spec none;

	return model_equal(&task_spec_table, &a->task_template, &b->task_template) &&
	       model_equal(&endpoint_spec_table, a->endpoint_spec ? a->endpoint_spec : &none,
			   b->endpoint_spec ? b->endpoint_spec : &none);
}

/* The spec of s is good now, so the good version before it becomes the reserve of `to`. */
static void keep_in_reserve(const struct service *s, struct service *to)
{
	struct service_spec *earlier = s->good_spec ? s->good_spec : s->previous_spec;

	if (!s->good_version || !earlier || (to->reserve_spec && to->is_reserve_stable) ||
	    makes_same_tasks(earlier, &s->spec))
		return;
	to->reserve_spec = earlier;
	to->reserve_version = s->good_version;
}

void last_good_mark(struct service *s)
{
	keep_in_reserve(s, s);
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
static uint64_t find_version_that_ran(const struct pass *turn, const struct service *s,
				      const struct service_spec *spec)
{
	struct state_tasks it;

	for (const struct task *t = state_service_tasks(turn->state, s->meta.id, &it); t && spec;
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

/* Returns 1 if the current spec has shown that it runs, and no task of another spec is left. An
 * unfinished update must have shown it with each task. */
static int has_taken_over(struct pass *turn, const struct service *s)
{
	struct service_pass sc = { .turn = turn, .service = s };
	int is_unfinished = s->update_status && !s->update_status->completed_at;
	struct state_tasks it;

	for (const struct task *t = state_service_tasks(turn->state, s->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (task_is_active(t) &&
		    (task_is_dirty(&sc, t) ||
		     (is_unfinished && turn->wall_ns < last_good_task_shown_at(s, t))))
			return 0;
	}
	return turn->wall_ns >= last_good_shown_at(&sc);
}

/* Returns 1 if the spec of `before`, which has run, must not be the way back from `after`. Mere
 * scaling leaves the trial open. */
static int fails_its_trial(struct pass *turn, const struct service *before, struct service *after)
{
	const struct update_status *update = before->update_status;
	const struct bake_status trial = last_good_bake_status(
		turn, before,
		update && update->completed_at ? update->completed_at : before->meta.created_at);

	if (trial.has_passed)
		note_passed_trial(after);
	else if (!trial.failure && !trial.is_shaky)
		keep_in_reserve(before, after);
	else if (!before->is_good)
		return before->good_version != 0;
	else if (before->reserve_spec)
		return !makes_same_tasks(&before->spec, &after->spec) &&
		       !makes_same_tasks(&before->spec, before->reserve_spec);
	return 0;
}

void last_good_pass_on(struct pass *turn, const struct service *before, struct service *after)
{
	const struct service_spec *good = retained_specs_fallback(before);
	uint64_t version = before->good_version;

	if (before->job_status)
		return;
	last_good_keep(before, after);
	/* The former version may have come to run only during an update that is still open. */
	if (!version && before->update_status &&
	    (before->update_status->state == UPDATE_UPDATING ||
	     before->update_status->state == UPDATE_PAUSED))
		version = find_version_that_ran(turn, before, good);
	if (before->is_good || has_taken_over(turn, before) ||
	    (!version && find_version_that_ran(turn, before, &before->spec))) {
		const int is_withdrawn = fails_its_trial(turn, before, after);

		if (!is_withdrawn) {
			good = &before->spec;
			version = before->spec_version;
		} else if (before->is_good) {
			good = before->reserve_spec;
			version = before->reserve_version;
		}
	}
	after->is_good = version && makes_same_tasks(good, &after->spec);
	after->good_version = after->is_good ? 0 : version;
	after->good_spec = NULL;
	if (after->good_version &&
	    !(after->previous_spec && model_equal(&service_spec_table, good, after->previous_spec)))
		after->good_spec = model_copy(turn->arena, &service_spec_table, good);
}

static int has_all_payloads(const struct state *state, const struct task_spec *spec,
			    enum object_kind kind)
{
	const struct list *all = payload_references(spec, kind);

	for (uint32_t i = 0; i < all->count; i++) {
		if (!state_find(state, kind, LIST_AT(all, struct payload_reference, i)->id))
			return 0;
	}
	return 1;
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
