/* `compose kill`, `pause` and `unpause`. */
#include "applets/stack/compose/project/dependency_order.h"
#include "applets/stack/compose/project_containers.h"
#include "http/parse.h"
#include "applets/lib/model/container_state.h"

enum { REPORT_MS = 5000 };

static int look_at_reports(void *context, struct arena *a, struct errmsg *msg)
{
	const struct containers *c = context;
	struct list tasks;
	const int err = project_tasks(&c->project, a, TASKS_ALL, &tasks, msg);

	for (uint32_t i = 0; i < c->count && err == 0; i++) {
		const struct task *was = c->items[i].task,
				  *t = project_find_task(&tasks, was->meta.id);

		if (t && t->status.run && was->status.run &&
		    container_state_since(t) == container_state_since(was) &&
		    t->status.run->activity == was->status.run->activity)
			return 0;
	}
	return err < 0 ? err : 1;
}

/* Waits until the managers know of the change, since the script's next command asks them. */
static void await_nodes_reports(struct containers *c)
{
	const struct waiting_loop loop = { c->project.cli, look_at_reports, c, .is_eager = 1,
					   .limit_ms = REPORT_MS };

	/* a timeout is no error: the containers have already been changed */
	(void)waiting_run(&loop, &c->msg);
}

/* Sends the request to each container, and continues if one of them fails. */
static int post_to_containers(struct containers *c, const char *verb, const char *event,
			      int is_awaited)
{
	struct cli *cli = c->project.cli;
	int status = 0;

	for (const struct chosen_container *x = c->items; x < c->items + c->count; x++) {
		if (cli_send(cli, "POST", arena_printf(cli->arena, "%s/%s", x->path, verb),
			     SLICE(""), &c->msg) < 0)
			status = cli_fail(cli, "%s: %s", x->name, c->msg.text);
		else
			project_tell(&c->project, "Container", x->name, event);
	}
	if (status == 0 && is_awaited && !c->project.is_dry)
		await_nodes_reports(c);
	return status;
}

int compose_signal_kill(struct cli *cli)
{
	const struct containers_options *o = cli->options;
	const struct strings keys = project_arguments(cli);
	const char *signal = o->signal ? o->signal : "SIGKILL";
	struct containers c;

	if (project_containers_find(cli, &keys, WITH_ONE_OFFS, &c) < 0)
		return cli_failed(cli, &c.msg);
	if (!c.count)
		cli_printf(cli, CLI_ERR, "No container to kill\n");
	for (uint32_t i = 0; i < c.count; i++)
		project_tell(&c.project, "Container", c.items[i].name, "Killing");
	return post_to_containers(&c, cli_path(cli->arena, "kill?signal=%s", signal), "Killed",
				  http_list_has(SLICE("SIGKILL,KILL,9"), signal));
}

static int switch_freezer(struct cli *cli, const char *verb, const char *event)
{
	const struct strings keys = project_arguments(cli);
	struct containers c;

	if (project_containers_find(cli, &keys, 0, &c) < 0)
		return cli_failed(cli, &c.msg);
	return post_to_containers(&c, verb, event, 1);
}

int compose_signal_pause(struct cli *cli)
{
	return switch_freezer(cli, "pause", "Paused");
}

int compose_signal_unpause(struct cli *cli)
{
	return switch_freezer(cli, "unpause", "Unpaused");
}
