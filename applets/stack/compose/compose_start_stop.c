/* The commands that stop, start, await and remove a project's containers. They act on the stored
 * services, so they need no files. */
#include <string.h>

#include "applets/stack/compose/commands.h"
#include "applets/stack/compose/data/left_edits.h"
#include "applets/stack/compose/data/stale_files.h"
#include "applets/stack/compose/deployed/deployed.h"
#include "applets/stack/compose/project/project_state.h"
#include "applets/stack/compose/project/removal_guard.h"
#include "applets/lib/routes/labelled.h"
#include "applets/lib/model/settings.h"

/* Adds the dependencies of the services for a start, or the dependents with `restart: true` for a
 * restart. The list has room for all services. */
static void add_related_services(const struct project *p, enum desired_action kind,
				 struct list *services)
{
	const struct service **all = services->items;

	for (uint32_t i = 0; i < services->count; i++)
		for (const struct service *s = p->services; s < p->services + p->service_count; s++)
			if ((kind == DESIRED_START ? project_depends_on(all[i], s) :
						     project_restarts_with(s, all[i])) &&
			    !project_lists_service(services, s))
				all[services->count++] = s;
}

/* Drops from the list the services that run only once, such as migrations, if a rollback has marked
 * them as done. Running them would apply the undone release again. */
static void drop_settled_services(const struct project *p, const struct strings *keys,
				  struct list *services)
{
	const struct service **all = services->items;
	uint32_t kept = 0;

	for (uint32_t i = 0; i < services->count; i++) {
		if (!project_pass_over_settled(p, all[i], keys))
			all[kept++] = all[i];
	}
	services->count = kept;
}

/* Checks all services, and only then sends the first request. Adds their names to *names. */
static int request_for_services(struct dependency_order *order, const struct list *services,
				struct strings *names, struct errmsg *msg)
{
	const struct project *p = order->project;

	order->goes_on = true;
	for (uint32_t i = 0; i < services->count; i++) {
		const struct service *s = *LIST_AT(services, const struct service *, i);

		if (!dependency_order_applies_to(s))
			return errmsg_set(
				msg, ERR_UNSUPPORTED,
				"service %s does not keep its containers yet: run 'swarmbox "
				"compose up -d' once",
				project_key_of(p, s));
		dependency_order_add(order, s);
		*names = strings_with(p->cli->arena, names, s->spec.name);
	}
	return dependency_order_finish(order, msg);
}

/* Reports a container that may still run, and returns the exit status. It is only a warning if the
 * node is up, since the node then stops the container within its grace period. */
static int tell_of_unstopped(const struct project *p, const struct service *s, const struct task *t)
{
	struct cli *cli = p->cli;
	const char *name = project_container_name(p, s, t);
	struct errmsg msg = { "" };
	struct node n;

	if (objects_get(cli, cli->arena, cli_path(cli->arena, "/nodes/%s", t->node_id), &node_table,
			&n, &msg) < 0)
		return cli_fail(cli, "%s may still run: %s", name, msg.text);
	if (n.status.state == NODE_DOWN)
		return cli_fail(cli,
				"%s may still run, as its node %s is down. It stops when that node "
				"returns; if the host is gone, run 'swarmbox node rm %s'",
				name, n.description.hostname, n.description.hostname);
	cli_printf(cli, CLI_ERR,
		   "warning: %s may still run: its node has not confirmed the stop; see 'swarmbox "
		   "health'\n",
		   name);
	return 0;
}

/* Reports the containers that may still run: a stop does not wait for a node that is down, but the
 * node may only be disconnected. Returns the exit status. */
static int check_stopped(const struct project *p, const struct list *services)
{
	const struct service *const *all = services->items;
	struct errmsg msg = { "" };
	struct list tasks;
	int status = 0;

	if (project_tasks(p, p->cli->arena, TASKS_ALL, &tasks, &msg) < 0)
		return cli_failed(p->cli, &msg);
	for (uint32_t i = 0; i < services->count; i++)
		for (const struct task *t = NULL; project_next_task(&tasks, all[i], &t);)
			if (project_may_still_run(t))
				status |= tell_of_unstopped(p, all[i], t);
	return status;
}

/* Returns the names of the services that are expected to keep running: servers whose completion no
 * other service waits for. */
static struct strings list_servers(const struct project *p, const struct list *services)
{
	struct arena *a = p->cli->arena;
	struct strings names = { NULL, 0 };

	for (uint32_t i = 0; i < services->count; i++) {
		const struct service *s = *LIST_AT(services, const struct service *, i);
		const char *entry = arena_printf(a, "%s:completed", s->spec.name);
		int is_server = labelled_is_server(&s->spec);

		for (uint32_t k = 0; k < p->service_count; k++)
			is_server &= !strings_have(&p->services[k].start_after, entry);
		if (is_server)
			names = strings_with(a, &names, s->spec.name);
	}
	return names;
}

/* Prints how to run a scheduled job at once, since a user who names the job may expect that. */
static void tell_of_schedules(const struct project *p, const struct strings *keys)
{
	for (const struct service *s = p->services; s < p->services + p->service_count; s++) {
		const struct settings set = settings_of_service(&s->spec);
		const char *key = project_key_of(p, s);

		if (strings_have(keys, key) && set.schedule.is_set && !set.forbids_manual_runs)
			cli_printf(p->cli, CLI_ERR,
				   "%s runs by its schedule. To run it now: swarmbox compose -p %s "
				   "run --rm %s\n",
				   key, p->name, key);
	}
}

static int change_states(struct cli *cli, enum desired_action kind)
{
	const struct start_stop_options *o = cli->options;
	struct strings keys = project_arguments(cli), names = { NULL, 0 };
	struct errmsg msg = { "" };
	struct list services;
	struct project p;
	struct dependency_order order = { .project = &p, .kind = kind, .timeout = o->timeout };

	if (project_open(cli, &keys, &p, &services, &msg) < 0)
		return cli_failed(cli, &msg);
	if (kind == DESIRED_START && !services.count)
		return cli_fail(cli, "project %s has no container to start: use 'up -d'", p.name);
	if (kind != DESIRED_STOP && o->no_deps <= 0)
		add_related_services(&p, kind, &services);
	if (kind != DESIRED_STOP)
		drop_settled_services(&p, &keys, &services);
	struct progress_goal goal = up_goal(&p, &o->wait_timeout);
	struct stale_files *files =
		kind == DESIRED_STOP ? NULL : stale_files_find(&p, &services, kind);

	order.limit_ms = goal.timeout_ms;
	if ((files && stale_files_send(files, &order.renewed, &msg) < 0) ||
	    request_for_services(&order, &services, &names, &msg) < 0)
		return cli_failed(cli, &msg);
	if (kind == DESIRED_STOP)
		return check_stopped(&p, &services);
	if (kind == DESIRED_START)
		tell_of_schedules(&p, &keys);
	if (files && stale_files_report(files) != 0)
		return CLI_FAILED;
	if (left_edits_report(&p, &services) != 0)
		return CLI_FAILED;
	goal.kept = goal.fresh = names;
	goal.servers = list_servers(&p, &services);
	return o->wait <= 0 || p.is_dry ? 0 :
					  progress_wait_for(cli, names.items, names.count, &goal);
}

/* Runs `up` or `create`. Fails if --no-recreate has kept a container that still has the old content
 * of an edited file. */
static int deploy_from_files(struct cli *cli, const struct up_options *o)
{
	const struct strings keys = project_arguments(cli);
	const int status = up_services(cli, o, &keys);
	struct errmsg msg = { "" };
	struct list services;
	struct project p;

	if (status != 0 || o->no_recreate <= 0)
		return status;
	if (project_open(cli, &keys, &p, &services, &msg) < 0)
		return cli_failed(cli, &msg);
	if (o->no_deps <= 0)
		add_related_services(&p, DESIRED_START, &services);
	return stale_files_refuse_kept(&p, &services);
}

int compose_up_run(struct cli *cli)
{
	return deploy_from_files(cli, cli->options);
}

int compose_stop_run(struct cli *cli)
{
	return change_states(cli, DESIRED_STOP);
}

int compose_start_run(struct cli *cli)
{
	return change_states(cli, DESIRED_START);
}

int compose_restart_run(struct cli *cli)
{
	return change_states(cli, DESIRED_RESTART);
}

struct awaited_ends {
	struct project project;
	struct list services;
	int status; /* exit status of the first container that has failed */
};

/* Prints the containers' exit statuses once all awaited services have stopped. */
static int look_at_ends(void *context, struct arena *a, struct errmsg *msg)
{
	struct awaited_ends *x = context;
	const struct project *p = &x->project;
	const struct service *const *all = x->services.items;
	struct list tasks;
	const int err = project_tasks(p, a, TASKS_ALL, &tasks, msg);

	if (err < 0)
		return err;
	for (uint32_t i = 0; i < x->services.count; i++)
		if (!project_all_rest(all[i], &tasks))
			return 0;
	for (uint32_t i = 0; i < x->services.count; i++) {
		const struct task *last = project_last_task(&tasks, all[i]);

		for (const struct task *t = NULL; project_next_current(&tasks, all[i], &t);) {
			const struct container_status *c = t->status.container_status;

			if (!task_is_active(t) && t != last)
				continue;
			cli_printf(p->cli, CLI_OUT, "container \"%s\" exited with status code %d\n",
				   rows_id(p->cli->arena, c ? c->container_id : NULL, 1),
				   project_exit_code(t));
			x->status = x->status ? x->status : project_exit_code(t);
		}
	}
	return 1;
}

int compose_wait_run(struct cli *cli)
{
	const struct start_stop_options *o = cli->options;
	struct strings keys = project_arguments(cli);
	struct awaited_ends x = { .status = 0 };
	const struct waiting_loop loop = { cli, look_at_ends, &x, .is_eager = 1,
					   .outlasts_elections = 1 };
	struct errmsg msg = { "" };

	if ((o->downs > 0 && removal_guard_check(cli, &msg) < 0) ||
	    project_open(cli, &keys, &x.project, &x.services, &msg) < 0)
		return cli_failed(cli, &msg);
	if (!x.services.count)
		return cli_fail(cli, "no containers for project \"%s\": use 'up -d'",
				x.project.name);
	const int result = waiting_run(&loop, &msg);

	if (result <= 0)
		return result < 0 ? cli_failed(cli, &msg) : PROJECT_INTERRUPTED;
	x.project.has_files = 0; /* so `down` removes all services, not only those in the files */
	if (o->downs > 0 &&
	    compose_down_project(&x.project, &(struct strings){ NULL, 0 },
				 &(struct down_options){ .remove_orphans = OPTION_YES }) != 0)
		return CLI_FAILED;
	return x.status;
}

int compose_rm_run(struct cli *cli)
{
	const struct start_stop_options *o = cli->options;
	struct strings keys = project_arguments(cli), stopped = { NULL, 0 };
	struct list services, tasks, doomed = { NULL, 0 };
	struct errmsg msg = { "" };
	struct strings names = { NULL, 0 };
	struct project p;
	struct dependency_order stop = { &p, DESIRED_STOP, .precedes_removal = true };

	if (removal_guard_check(cli, &msg) < 0 ||
	    project_open(cli, &keys, &p, &services, &msg) < 0 ||
	    (o->stops > 0 && o->force <= 0 &&
	     request_for_services(&stop, &services, &stopped, &msg) < 0) ||
	    project_tasks(&p, cli->arena, TASKS_ALL, &tasks, &msg) < 0)
		return cli_failed(cli, &msg);
	for (uint32_t i = 0; i < services.count; i++) {
		const struct service *s = *LIST_AT(&services, const struct service *, i);
		const struct task *last = project_last_task(&tasks, s);
		const int awaits_run =
			settings_of_service(&s->spec).schedule.is_set && !project_is_stopped(s);

		if (!last || (o->stops <= 0 && (awaits_run || !project_all_rest(s, &tasks))))
			continue;
		project_add_service(&p, &doomed, s);
		for (const struct task *t = NULL; project_next_current(&tasks, s, &t);)
			names = strings_with(cli->arena, &names, project_container_name(&p, s, t));
	}
	if (!doomed.count) {
		cli_printf(cli, CLI_ERR, "No stopped containers\n");
		return 0;
	}
	strings_sort(&names);
	for (uint32_t i = 0; i < names.count; i++)
		cli_printf(cli, CLI_OUT, "%s %s", i ? "," : "Going to remove", names.items[i]);
	cli_printf(cli, CLI_OUT, "\n");
	if (o->force <= 0 && !cli->ask(cli, "Are you sure?", CLI_ANY_INPUT))
		return 0;
	project_mute(&p, 1);
	const int status = compose_down_services(
		&p, &doomed, &(struct down_options){ .volumes = o->volumes, .agrees = o->agrees });

	project_mute(&p, 0);
	return status;
}

int compose_create_run(struct cli *cli)
{
	struct up_options o = *(const struct up_options *)cli->options;

	o.no_start = OPTION_YES;
	return deploy_from_files(cli, &o);
}

int compose_scale_run(struct cli *cli)
{
	struct up u = { .o = *(const struct up_options *)cli->options };
	const struct strings keys = project_arguments(cli);
	const int is_deployed = deployed_is_meant(cli, u.o.is_deployed > 0, &u.msg);

	if (is_deployed < 0)
		return cli_failed(cli, &u.msg);
	u.o.detach = OPTION_YES;
	u.o.keeps_deployed = true;
	u.o.scales = project_arguments(cli);
	for (uint32_t i = 0; i < keys.count; i++)
		keys.items[i] = arena_str(
			cli->arena, (struct slice){ keys.items[i], strcspn(keys.items[i], "=") });
	const int err = deployed_load(cli, &keys, &u.project, &u.msg);

	/* As under Compose, the files create a service that does not exist yet. */
	if (err == ERR_NOT_FOUND && !is_deployed)
		return up_services(cli, &u.o, &keys);
	if (err < 0)
		return cli_failed(cli, &u.msg);
	const int status = deployed_start(&u, &keys);

	return status == 0 && cli->wait(cli, 0) ? PROJECT_INTERRUPTED : status;
}
