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
	/* Without an answer, no node counts as absent. */
	(void)objects_list(cli, cli->arena, buf_str(&path), &task_table, &tasks, NULL);
	buf_done(&path);
	return tasks;
}

static bool has_container_on(const struct objects *tasks, uint64_t slot, const struct node *n)
{
	OBJECTS_EACH(task, t, tasks) {
		const struct container_status *c = t->status.container_status;

		if (c && slice_of(c->container_id).len && (!slot || t->slot == slot) &&
		    slice_is(slice_of(t->node_id), n->meta.id))
			return true;
	}
	return false;
}

/* Returns 0, or ERR_UNAVAILABLE if a chosen task has a container on a node that is not ready. msg
 * then lists all such nodes. */
static int check_log_nodes(struct cli *cli, const struct absent_logs_choice *choice,
			   struct errmsg *msg)
{
	struct objects nodes, tasks = { 0 };
	const char *names = "";
	uint32_t count = 0;

	if (objects_list(cli, cli->arena, "/nodes", &node_table, &nodes, NULL) < 0)
		return 0;
	OBJECTS_EACH(node, n, &nodes) {
		if (n->status.state == NODE_READY)
			continue;
		tasks = tasks.items ? tasks : list_selected_tasks(cli, &choice->filters);
		if (has_container_on(&tasks, choice->slot, n))
			names = arena_printf(cli->arena, "%s%s%s", names, count++ ? ", " : "",
					     n->description.hostname);
	}
	if (!count)
		return 0;
	/* errmsg_set replaces any control characters in the nodes' names. */
	return errmsg_set(msg, ERR_UNAVAILABLE,
			  "the logs of the tasks on %s are missing: %s not ready; see 'swarmbox "
			  "health'",
			  names, count > 1 ? "those nodes are" : "that node is");
}

int absent_logs_print(struct log_reader *r, const char *path, bool follows,
		      const struct absent_logs_choice *choice, struct errmsg *msg)
{
	struct errmsg absence = { "" };
	const bool has_warned = follows && check_log_nodes(r->cli, choice, &absence) < 0;

	if (has_warned)
		cli_printf(r->cli, CLI_ERR, "warning: %s\n", absence.text);
	const int err = log_reader_print(r, path, follows, msg);

	/* Skip the final check of the nodes if it cannot help. A closed output means that a reader
	 * such as `head` needs no more lines. If a node goes down during a followed stream, the
	 * manager itself ends the stream with an error. */
	if (err < 0 || r->cli->has_lost_output || (follows && !has_warned))
		return err;
	return check_log_nodes(r->cli, choice, msg);
}
