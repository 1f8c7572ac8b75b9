/* Implements absent_logs.h. */
#include "applets/lib/cli/absent_logs.h"
#include "applets/lib/cli/objects.h"

enum { QUERY_MAX = 64 << 10 };

static struct objects list_selected_tasks(struct cli *cli, const struct strings *filters)
{
	struct objects tasks;
	struct buf path;

	buf_init(&path, QUERY_MAX);
	buf_add_str(&path, "/tasks");
	cli_filters(&path, filters, NULL, NULL);
	/* Without an answer, there is no warning. */
	(void)objects_list(cli, cli->arena, buf_str(&path), &task_table, &tasks, NULL);
	buf_done(&path);
	return tasks;
}

static int has_container_on(const struct objects *tasks, const struct node *n)
{
	OBJECTS_EACH(task, t, tasks) {
		const struct container_status *c = t->status.container_status;

		if (c && slice_of(c->container_id).len &&
		    slice_is(slice_of(t->node_id), n->meta.id))
			return 1;
	}
	return 0;
}

void absent_logs_warn(struct cli *cli, const struct strings *filters)
{
	struct objects nodes, tasks = { 0 };
	struct errmsg line = { "" };

	if (objects_list(cli, cli->arena, "/nodes", &node_table, &nodes, NULL) < 0)
		return;
	OBJECTS_EACH(node, n, &nodes) {
		if (n->status.state == NODE_READY)
			continue;
		tasks = tasks.items ? tasks : list_selected_tasks(cli, filters);
		if (!has_container_on(&tasks, n))
			continue;
		/* This replaces control characters in the name. */
		errmsg_set(&line, 0,
			   "the logs of the tasks on %s are missing: that node is not "
			   "ready; see 'swarmbox health'",
			   n->description.hostname);
		cli_printf(cli, CLI_ERR, "warning: %s\n", line.text);
	}
}
