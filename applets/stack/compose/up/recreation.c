/* Implements recreation.h. */
#include "applets/stack/compose/up/recreation.h"
#include "applets/stack/compose/project/project_jobs.h"
#include "applets/stack/compose/project/project_state.h"
#include "applets/stack/compose/up/config_hash.h"
#include "applets/stack/compose/up/healthchecks.h"
#include <assert.h>
#include <string.h>
#include "applets/lib/cli/swarm_level.h"
#include "applets/lib/model/settings.h"
#include "applets/lib/routes/labelled.h"

/* Returns true if only a new task can run the service soon: all its tasks have ended, or wait for a
 * long delay. */
static bool has_service_ended(const struct service *s, const struct list *tasks)
{
	for (const struct task *t = NULL; project_next_task(tasks, s, &t);)
		if (task_is_active(t) && !task_is_dead(t) &&
		    !(condition_has_long_delay(t) &&
		      condition_find_ended(tasks->items, tasks->count, t)))
			return false;
	return project_last_task(tasks, s) != NULL;
}

/* Returns true if the file has a policy for the service's updates, or if its last update failed. */
static bool must_prove_update(const struct declared_service *d)
{
	const struct update_status *last = d->stored->update_status;

	return d->spec->update_config || settings_of_service(d->spec).deadline_ns ||
	       (last && last->state == UPDATE_PAUSED);
}

/* Returns true if a container of the stored version may only be slow, as in a long migration. */
static bool may_service_recover(const struct up *u, const struct declared_service *d)
{
	for (const struct task *t = NULL; project_next_task(&u->before, d->stored, &t);)
		if (condition_may_recover(t))
			return true;
	return false;
}

/* Returns true if a route's label names a port that the deployed service's labels do not have. */
static bool has_new_route_port(const struct declared_service *d)
{
	const struct service_spec *had = &d->stored->spec;

	for (uint32_t i = 0; labelled_has_routes(d->spec) && service_labels_at(d->spec, i); i++) {
		const struct label *l = service_labels_at(d->spec, i);
		const struct labels *old = i < d->spec->labels.count ?
						   &had->labels :
						   &had->task_template.container_spec->labels;

		if (labelled_key_ends(l->key, ".port") &&
		    !slice_is(slice_of(labels_get(old, l->key)), l->value))
			return true;
	}
	return false;
}

bool recreation_passes_over(const struct project *p, const struct service *s,
			    const struct strings *keys, const struct list *tasks)
{
	if (project_pass_over_settled(p, s, keys))
		return true;
	if (!s->update_status || s->update_status->state != UPDATE_PAUSED)
		return false;
	for (const struct task *t = nullptr; project_next_current(tasks, s, &t);) {
		if (condition_of_task(t) == SLOT_READY)
			return true;
	}
	return false;
}

/* Returns true if the deploy leaves the stored service as it is. */
static bool skips_deploy(const struct up *u, const struct declared_service *d, bool has_ended)
{
	const struct service *s = d->stored;

	/* Each update of a job without a schedule is a new run, which --no-start forbids. */
	if (s->job_status && !up_starts_containers(u) && !project_jobs_is_scheduled(d))
		return true;
	if (u->o.no_recreate <= 0)
		return false;
	/* --no-recreate keeps existing containers, so it applies only if some can run. */
	return !has_ended && project_replicas(&s->spec) != 0;
}

static void choose_for_service(struct up *u, struct declared_service *d, const struct strings *keys)
{
	const struct project *p = &u->project;
	const bool starts = up_starts_containers(u);
	const bool has_ended =
		starts && !d->stored->job_status && has_service_ended(d->stored, &u->before);
	const bool is_named = !keys->count || strings_have(keys, d->details->key);
	const bool is_forced = (is_named ? u->o.force_recreate : u->o.recreates_all) > 0;

	assert(d->is_chosen && !d->skips_deploy);
	if (u->o.keeps_deployed && d != u->one_off) {
		d->is_chosen = 0;
		d->skips_deploy =
			is_named || !recreation_passes_over(p, d->stored, keys, &u->before);
		if (!is_named && d->spec->mode.replicated)
			d->spec->mode.replicated->replicas = nullptr; /* keep the deployed number */
		return;
	}
	if (skips_deploy(u, d, has_ended)) {
		d->is_chosen = 0;
		/* A service that a rollback has marked as done is left out: it is not even
		 * started. */
		d->skips_deploy = !starts || !project_pass_over_settled(p, d->stored, keys);
	} else if (starts && must_prove_update(d)) {
		u->proving = strings_with(p->cli->arena, &u->proving, d->spec->name);
	}
	d->details->may_recover = may_service_recover(u, d);
	u->has_new_route |= has_new_route_port(d);
	/* Never force the update of a scheduled job, since that would run it outside its
	 * schedule. */
	d->spec->task_template.force_update =
		has_ended || (is_forced && !project_jobs_is_scheduled(d));
}

int recreation_choose(struct up *u, const struct strings *keys)
{
	struct project *p = &u->project;

	if (!p->service_count && !p->one_offs.count)
		return 0;
	const int err = project_tasks(p, p->cli->arena, TASKS_SERVING, &u->before, &u->msg);

	for (struct declared_service *d = p->declared; d < p->declared + p->count && err == 0;
	     d++) {
		if (d->stored && d->is_chosen)
			choose_for_service(u, d, keys);
	}
	return err;
}

static int label_hooks(struct cli *cli, const struct declared_service *d, struct errmsg *msg)
{
	const struct slice hooks = plan_encode(cli->arena, &hooks_table, &d->details->hooks);
	struct labels *labels = &d->container->labels;
	int is_in_place = in_place_is_set(&d->spec->task_template);

	if (is_in_place && d->details->restarts_always)
		*labels = labels_with(cli->arena, labels, RESTART_ALWAYS_LABEL, "true");
	if (slice_is(hooks, "{}"))
		return 0;
	if (!is_in_place && d->is_chosen)
		return errmsg_set(
			msg, ERR_UNSUPPORTED,
			"%s: \"pre_start\", \"post_start\" and \"pre_stop\" run only if a "
			"service restarts in place: make them part of its command",
			d->details->place);
	if (is_in_place)
		*labels =
			labels_with(cli->arena, labels, HOOKS_LABEL, arena_str(cli->arena, hooks));
	return 0;
}

/* Makes the replicas that `up --no-start` adds to a running service begin stopped. */
static int choose_stopped_replicas(struct up *u, const struct declared_service *d)
{
	if (up_starts_containers(u) || !d->stored || project_is_stopped(d->stored))
		return 0;
	if (!d->is_chosen && !(d->skips_deploy && u->o.scales.count))
		return 0;
	if (!in_place_is_set(&d->spec->task_template) ||
	    project_replicas(d->spec) <= project_replicas(&d->stored->spec))
		return 0;
	d->details->adds_stopped = true;
	if (swarm_level_read(u->project.cli) >= ADDED_STOPPED_LEVEL)
		return 0;
	return errmsg_set(&u->msg, ERR_UNSUPPORTED,
			  "%s: the swarm is below level %d, so the added replicas would start: "
			  "stop the service first, or upgrade all managers",
			  d->details->place, ADDED_STOPPED_LEVEL);
}

/* The managers never let a service wait for a stopped dependency. So if any service is stopped, new
 * services begin stopped, too, and this command starts all of them in order. */
int recreation_choose_stopped(struct up *u)
{
	struct project *p = &u->project;
	int begins_stopped = !up_starts_containers(u);

	for (const struct declared_service *d = p->declared; d < p->declared + p->count; d++)
		begins_stopped |=
			(d->is_chosen || d->skips_deploy) && project_is_stopped(d->stored);
	for (struct declared_service *d = p->declared; d < p->declared + p->count; d++) {
		const struct service_mode *mode = &d->spec->mode;
		struct labels *labels = &d->container->labels;

		if ((mode->replicated || mode->global) && !labels_get(labels, RESTART_LABEL))
			*labels = labels_with(p->cli->arena, labels, RESTART_LABEL, "in-place");
		if (label_hooks(p->cli, d, &u->msg) < 0)
			return ERR_UNSUPPORTED;
		if (d->is_chosen && healthchecks_check_periods(p, d, &u->msg) < 0)
			return ERR_INVALID;
		if (choose_stopped_replicas(u, d) < 0)
			return ERR_UNSUPPORTED;
		d->details->is_stopped = begins_stopped && in_place_is_set(&d->spec->task_template);
		if (up_starts_containers(u) || !d->is_chosen || d->details->is_stopped)
			continue;
		if (project_jobs_is_scheduled(d))
			continue;
		if (!mode->replicated)
			return errmsg_set(&u->msg, ERR_INVALID,
					  "%s: --no-start needs a replicated service",
					  d->details->place);
		if (!d->stored || !project_last_task(&u->before, d->stored))
			mode->replicated->replicas = arena_new(p->cli->arena, sizeof(uint64_t));
	}
	return 0;
}

static void rerun_dependency(const struct up *u, const struct declared_service *d)
{
	/* Only a service that has run to its end, and that the command deploys, runs again. */
	if (!d->stored || !d->is_chosen || !project_all_rest(d->stored, &u->before))
		return;
	/* If possible, start the dependency's existing container once more. Otherwise force a new
	 * one. */
	if (in_place_is_set(&d->spec->task_template) && !config_hash_is_changed(d) &&
	    u->o.no_deps <= 0)
		d->details->is_rerun = 1;
	else if (!project_is_stopped(d->stored))
		d->spec->task_template.force_update = 1;
}

/* Without the new run, the managers would accept a migration's earlier success, and start the
 * changed service at once. */
void recreation_rerun_awaited(struct up *u)
{
	const struct project *p = &u->project;

	for (const struct declared_service *d = p->declared; d < p->declared + p->count; d++) {
		if (!d->is_chosen || !config_hash_is_changed(d))
			continue;
		for (uint32_t k = 0; k < d->after->count; k++) {
			if (strchr(d->after->items[k], ':')) /* "NAME:completed" */
				rerun_dependency(u, project_find(p, d->after->items[k]));
		}
	}
}

static bool must_stop_first(const struct up *u, const struct declared_service *d)
{
	if (!d->is_chosen || !d->stored || !config_hash_is_changed(d))
		return false;
	if (!in_place_is_set(&d->stored->spec.task_template))
		return false;
	/* With --no-start, stop the service first, since an update would start the replacement of a
	 * running task. */
	if (!up_starts_containers(u))
		return true;
	/* With --timeout, stop the service first, since an update would use the task's own grace
	 * period. A service with update_config is left to its update. */
	return u->o.timeout.given && !d->spec->update_config &&
	       !project_all_rest(d->stored, &u->before);
}

struct dependency_order recreation_list_stops(struct up *u)
{
	struct project *p = &u->project;
	struct dependency_order stop = { .project = p,
					 .kind = DESIRED_STOP,
					 .timeout = u->o.timeout,
					 .is_final = 1,
					 .is_temporary = up_starts_containers(u) };

	for (const struct declared_service *d = p->declared; d < p->declared + p->count; d++) {
		if (must_stop_first(u, d))
			dependency_order_add(&stop, d->stored);
	}
	return stop;
}

/* Returns true if the service needs a start request. A task that the deploy has replaced starts by
 * itself, and must not run twice. */
static bool needs_start_request(const struct up *u, const struct service *s,
				const struct list *newest)
{
	for (const struct task *t = NULL; s->job_status && project_next_task(&u->before, s, &t);)
		if (task_is_of_run(s, t) && in_place_is_cut_short(t))
			return true;
	for (const struct task *t = NULL; project_next_task(&u->before, s, &t);)
		if ((task_is_active(t) && in_place_is_stopped(t)) ||
		    (project_awaits_start(t, newest) && project_find_task(newest, t->meta.id)))
			return in_place_is_set(&s->spec.task_template);
	return project_is_stopped(s);
}

/* Applies --scale to a service that the deploy has left unchanged. */
static int scale_skipped_service(struct up *u, const struct declared_service *d)
{
	const struct replicated_mode *mode = d->spec->mode.replicated;

	if (!d->skips_deploy || !u->o.scales.count)
		return 0;
	if (!mode || !mode->replicas || !d->stored->spec.mode.replicated)
		return 0;
	return project_scale(u->project.cli, d->stored, *mode->replicas, d->details->adds_stopped,
			     &u->msg);
}

int recreation_choose_starts(struct up *u)
{
	struct project *p = &u->project;
	struct list newest = {};

	if (u->before.count)
		project_announce_tasks(p, TASKS_NEWEST);
	up_announce_wait(u);
	int err = project_read_swarm(p, &u->msg);

	u->starts = (struct dependency_order){ .project = p,
					       .kind = DESIRED_START,
					       .is_silent = !p->is_dry };
	if (err == 0 && u->before.count)
		err = project_tasks(p, p->cli->arena, TASKS_NEWEST, &newest, &u->msg);
	for (struct declared_service *d = p->declared; d < p->declared + p->count && err == 0;
	     d++) {
		/* From here on, is_chosen includes every service that the command starts. */
		d->is_chosen = (d->is_chosen || d->skips_deploy) && d->stored;
		if (!d->is_chosen)
			continue;
		err = scale_skipped_service(u, d);
		if (up_starts_containers(u) && needs_start_request(u, d->stored, &newest))
			dependency_order_add(&u->starts, d->stored);
	}
	return err;
}
