/* The end of `compose up`: waits for the services, and says what became of each container. */
#include "applets/lib/cli/stack_look.h"
#include "applets/stack/compose/data/home_choice.h"
#include "applets/stack/compose/project/project.h"
#include "applets/stack/compose/project/project_state.h"
#include "applets/stack/compose/up/host_ports.h"
#include "applets/stack/compose/up/one_host.h"
#include "applets/stack/compose/up/up.h"
#include "applets/lib/routes/labelled.h"

static bool awaits_service(const struct up *u, const struct declared_service *o,
			   const struct declared_service *d, const char *entry)
{
	return (o->is_chosen || o == u->one_off) && strings_have(o->after, entry) &&
	       !strings_have(&o->details->started, d->spec->name);
}

bool up_is_awaited(const struct up *u, const struct declared_service *d, const char *suffix)
{
	const struct project *p = &u->project;
	const char *entry = arena_printf(p->cli->arena, "%s%s", d->spec->name, suffix);

	for (const struct declared_service *o = p->declared; o < p->declared + p->count; o++)
		if (awaits_service(u, o, d, entry))
			return true;
	return false;
}

bool up_must_be_healthy(const struct up *u, const struct declared_service *d)
{
	const struct project *p = &u->project;

	for (const struct declared_service *o = p->declared; o < p->declared + p->count; o++)
		if (awaits_service(u, o, d, d->spec->name) &&
		    !project_labels_is_optional(o->spec, d->spec->name))
			return true;
	return false;
}

static bool is_awaited_fully(const struct up *u, const struct declared_service *d)
{
	return up_is_awaited(u, d, "") || up_is_awaited(u, d, ":completed");
}

static void tell_of_service(const struct up *u, const struct declared_service *d,
			    const struct task *t)
{
	const struct project *p = &u->project;
	const struct task *old = project_find_task(&u->before, t->meta.id);
	const int had_slot = project_slot(&u->before, t).current != NULL;

	if (t->status.state < TASK_ASSIGNED && (up_starts_containers(u) || t->status.err)) {
		project_tell_task(p, d->stored, t, "Waiting");
		if (!up_starts_containers(u))
			cli_printf(p->cli, CLI_ERR, "warning: %s has no container yet: %s\n",
				   d->details->key, t->status.err);
		return;
	}
	if (!old && had_slot)
		project_tell_task(p, d->stored, t, "Stopped");
	if (!old)
		project_tell_task(p, d->stored, t, had_slot ? "Recreated" : "Created");
	if (!up_starts_containers(u))
		return;
	if (old && t->status.run && t->status.run->activity == ACTIVITY_RESTARTING)
		project_tell_task(p, d->stored, t, "Restarting");
	else
		project_tell_task(p, d->stored, t,
				  old && !project_is_resting(old) ? "Running" : "Started");
	if ((u->o.wait > 0 || is_awaited_fully(u, d)) &&
	    (project_is_resting(t) || condition_of_task(t) == SLOT_READY))
		project_tell_task(p, d->stored, t, project_is_resting(t) ? "Exited" : "Healthy");
}

/* Removes the containers that `replacement` has replaced, since tools that search by Compose's
 * labels would mistake them for replicas. They are kept for their logs until the replacement has
 * started. */
static void remove_replaced_containers(const struct up *u, const struct declared_service *d,
				       const struct task *replacement, const struct list *tasks)
{
	struct cli *cli = u->project.cli;
	struct errmsg ignored = { "" }; /* the container is removed with its task anyway */

	if (project_find_task(&u->before, replacement->meta.id) || !task_has_begun(replacement))
		return;
	for (const struct task *old = NULL; project_next_task(&u->before, d->stored, &old);) {
		const struct task *t = project_find_task(tasks, old->meta.id);
		const struct container_status *c = t ? t->status.container_status : NULL;

		if (c && slice_of(c->container_id).len && task_is_active(old) && task_is_dead(t) &&
		    in_place_is_set(&t->spec) && condition_shares_slot(t, replacement))
			(void)cli_send(cli, "DELETE",
				       cli_path(cli->arena, "/containers/%s", c->container_id),
				       SLICE(""), &ignored);
	}
}

/* Reports one task. Its hooks are checked only if it is new: an earlier command has reported those
 * of an older task. */
static int conclude_task(struct up *u, const struct declared_service *d, const struct task *t,
			 const struct list *tasks)
{
	if (!project_find_task(&u->before, t->meta.id) &&
	    project_check_hooks(&u->project, d->stored, t, &u->msg) < 0)
		return ERR_IO;
	remove_replaced_containers(u, d, t, tasks);
	if (!u->has_board)
		tell_of_service(u, d, t);
	return 0;
}

struct conclusion {
	struct up *up;
	uint64_t end_ms; /* when to stop waiting for the replicas that scaling removes */
	struct stack_removal dropped; /* the replicas that scaling removes */
};

/* Notes the replicas that scaling has removed. A task that an update has replaced may be missing
 * from the list, too, but then its replica still has a current task. */
static void note_dropped_replicas(struct conclusion *x, const struct list *tasks)
{
	const struct project *p = &x->up->project;

	for (const struct declared_service *d = p->declared; d < p->declared + p->count; d++)
		for (const struct task *was = NULL;
		     d->is_chosen && project_next_task(&x->up->before, d->stored, &was);)
			if (!project_find_task(tasks, was->meta.id) &&
			    !project_slot(tasks, was).current)
				stack_removal_add(p->cli->arena, &x->dropped, was);
}

/* Waits until the removed replicas are gone, and then reports the state of the other tasks. */
static int look_at_services(void *context, struct arena *a, struct errmsg *msg)
{
	struct conclusion *x = context;
	struct up *u = x->up;
	const struct project *p = &u->project;
	struct list tasks;
	int err = project_tasks(p, a, TASKS_ALL, &tasks, msg);

	for (uint32_t i = 0; i < tasks.count && p->cli->now_ms(p->cli) < x->end_ms; i++) {
		const struct task *t = LIST_AT(&tasks, struct task, i);
		const struct task *was = t->desired_state == TASK_REMOVE ?
						 project_find_task(&u->before, t->meta.id) :
						 NULL;

		if (was && task_is_active(was))
			return 0;
	}
	if (err == 0)
		note_dropped_replicas(x, &tasks);
	for (const struct declared_service *d = p->declared; d < p->declared + p->count; d++)
		for (const struct task *t = NULL;
		     d->is_chosen && project_next_task(&tasks, d->stored, &t);)
			if (task_is_active(t) && err == 0)
				err = conclude_task(u, d, t, &tasks);
	return err < 0 ? err : 1;
}

/* Waits until the replicas that scaling has removed are gone, and reports the other containers.
 * Returns an exit status. */
static int conclude_services(struct up *u)
{
	struct cli *cli = u->project.cli;
	struct conclusion x = { u, cli->now_ms(cli) + STACK_GONE_MS, { .stack = u->project.name } };
	const int result = waiting_run(
		&(struct waiting_loop){ cli, look_at_services, &x, .is_eager = 1 }, &u->msg);

	if (result < 0)
		return cli_failed(cli, &u->msg);
	return x.dropped.tasks.count ? stack_wait_until_gone(cli, &x.dropped) : 0;
}

struct progress_goal up_goal(const struct project *p, const struct option_number *timeout)
{
	return (struct progress_goal){
		.quiet = p->is_quiet,
		.ends_at_failure = 1,
		.awaits_ports = 1,
		.retry = "up",
		.stack = p->name,
		.project = p->name,
		.is_eager = 1,
		.timeout_ms = timeout->value < INT32_MAX ? (uint64_t)timeout->value * 1000 : 0,
	};
}

static bool is_only_optional(const struct up *u, const struct declared_service *d)
{
	const struct project *p = &u->project;
	bool is_optional = false;

	for (const struct declared_service *o = p->declared; o < p->declared + p->count; o++) {
		for (uint32_t k = 0; k < o->after->count && (o->is_chosen || o == u->one_off);
		     k++) {
			if (project_find(p, o->after->items[k]) != d)
				continue;
			if (!project_labels_is_optional(o->spec, d->spec->name))
				return false;
			is_optional = true;
		}
	}
	return is_optional;
}

/* After a dependency has failed, stops the new services that still wait for it, so that none starts
 * unattended. Returns the exit status. */
static int hold_dependents(struct up *u)
{
	struct project *p = &u->project;
	struct dependency_order stop = {
		.project = p, .kind = DESIRED_STOP, .is_silent = 1, .limit_ms = WAITING_STALL_MS
	};
	struct strings names = { NULL, 0 };
	struct list tasks;
	int has_failed = 0;

	if (project_tasks(p, p->cli->arena, TASKS_NEWEST, &tasks, &u->msg) < 0)
		return CLI_FAILED;
	for (const struct declared_service *d = p->declared; d < p->declared + p->count; d++) {
		const struct task *last =
			d->is_chosen ? project_last_task(&tasks, d->stored) : NULL;

		if (!last || last->status.state > TASK_PENDING || !d->after->count ||
		    !in_place_is_set(&last->spec) || project_last_task(&u->before, d->stored))
			continue;
		for (uint32_t k = 0; k < d->after->count && !has_failed; k++)
			has_failed = dependency_order_is_hopeless(p, d->stored, d->after->items[k],
								  &tasks, &u->msg);
		names = strings_with(p->cli->arena, &names, d->spec->name);
		dependency_order_add(&stop, d->stored);
	}
	if (!has_failed)
		return CLI_FAILED;
	const int status = cli_failed(p->cli, &u->msg);

	if (dependency_order_finish(&stop, &u->msg) ==
	    0) /* the status is the same after an error */
		(void)progress_wait(p->cli, names.items, names.count, 1);
	return status;
}

/* Returns true if the service was running without restarts before the deploy. A container that has
 * restarted may only be between two crashes. */
static bool was_running_well(const struct up *u, const struct declared_service *d)
{
	for (const struct task *t = NULL; project_next_task(&u->before, d->stored, &t);)
		if (task_is_active(t) && t->status.run && t->status.run->restarts)
			return false;
	return !project_all_rest(d->stored, &u->before);
}

static void announce_conclusion(const struct up *u)
{
	project_announce_tasks(&u->project, TASKS_ALL);
	project_announce_review(&u->project, u->revision || up_needs_working_services(u));
	host_ports_announce(&u->project);
	home_choice_announce(&u->project, &u->host);
}

/* Announces the reads that follow a detached `up`, so that they are sent together (cli/prefetch.h).
 * The tasks for the final report are requested last, so that they are not older than those that the
 * progress display has shown. */
void up_announce_wait(const struct up *u)
{
	const struct project *p = &u->project;
	uint32_t chosen = 0;

	for (const struct declared_service *d = p->declared; d < p->declared + p->count; d++)
		chosen += d->is_chosen || d->skips_deploy;
	if (u->revision || u->one_off || p->is_dry || chosen < 2 || !up_is_detached(u))
		return;
	stack_look_announce(p->cli, p->cli->arena, p->name);
	announce_conclusion(u);
}

static bool is_start_enough(const struct up *u, const struct declared_service *d)
{
	if (up_needs_working_services(u))
		return false;
	/* A start is not enough if another service waits for this one's health or completion. */
	if (is_awaited_fully(u, d))
		return false;
	return !strings_have(&u->proving, d->spec->name);
}

/* Returns true if the service must listen on the ports of its routes. */
static bool must_serve_routes(const struct up *u, const struct declared_service *d)
{
	return up_needs_working_services(u) && labelled_is_server(d->spec) &&
	       !up_is_awaited(u, d, ":completed");
}

static void add_to_goal(const struct up *u, const struct declared_service *d,
			struct progress_goal *goal)
{
	struct arena *a = u->project.cli->arena;
	const char *name = d->spec->name;

	if (up_starts_containers(u) && up_is_awaited(u, d, ""))
		goal->healthy = strings_with(a, &goal->healthy, name);
	if (must_serve_routes(u, d))
		goal->servers = strings_with(a, &goal->servers, name);
	if (d->skips_deploy)
		goal->kept = strings_with(a, &goal->kept, name);
	if (u->o.wait > 0 && !was_running_well(u, d))
		goal->fresh = strings_with(a, &goal->fresh, name);
	if (!up_needs_working_services(u) && is_only_optional(u, d))
		goal->optional = strings_with(a, &goal->optional, name);
	if (is_start_enough(u, d))
		goal->started = strings_with(a, &goal->started, name);
}

/* Returns the goal of the wait, and adds the services to wait for to *names. */
static struct progress_goal make_goal(const struct up *u, struct strings *names)
{
	const struct project *p = &u->project;
	struct arena *a = p->cli->arena;
	struct progress_goal goal = up_goal(p, &u->o.wait_timeout);

	for (const struct declared_service *d = p->declared; d < p->declared + p->count; d++) {
		if ((d->is_chosen || d == u->one_off) && up_starts_containers(u))
			progress_add_order(a, &goal, d->after);
		if (!d->is_chosen)
			continue;
		/* With --no-start, only a stopped or scaled-up service gets new containers. */
		if (!up_starts_containers(u) && !project_is_stopped(d->stored) &&
		    !d->details->adds_stopped)
			continue;
		*names = strings_with(a, names, d->spec->name);
		add_to_goal(u, d, &goal);
	}
	goal.has_board = u->has_board;
	goal.ignores_schedules = 1;
	goal.is_judged = u->o.rolls_back > 0;
	goal.awaits_ports = up_needs_working_services(u);
	return goal;
}

/* After Ctrl-C it returns 0, and the caller notices the signal. */
int up_wait(struct up *u)
{
	struct project *p = &u->project;
	struct strings names = {};
	struct progress_goal goal = make_goal(u, &names);

	u->starts.limit_ms = goal.timeout_ms;
	if (dependency_order_finish(&u->starts, &u->msg) < 0)
		return cli_failed(p->cli, &u->msg);
	if (p->is_dry || !names.count)
		return 0;
	/* The nodes need a moment to report on the port of a new route. */
	if (u->has_new_route && goal.awaits_ports && p->cli->wait(p->cli, CONDITION_PORT_NEWS_MS))
		return 0;
	if (progress_wait_for(p->cli, names.items, names.count, &goal) != 0)
		return hold_dependents(u);
	if (p->cli->wait(p->cli, 0))
		return 0;
	one_host_warn_of_traefik(p, &u->host);
	announce_conclusion(u);
	if (conclude_services(u) != 0)
		return CLI_FAILED;
	return host_ports_check(p, &u->host, u->has_busy_port);
}
