/* Implements global_nodes.h. */
#include "applets/lib/cli/global_nodes.h"
#include "applets/lib/cli/objects.h"

static void add_node_id(struct arena *a, struct strings *ids, const char *id)
{
	ids->items = (const char **)arena_grow(a, (void *)ids->items, ids->count, sizeof(id));
	ids->items[ids->count++] = id;
}

int global_nodes_read(struct cli *cli, struct arena *a, const char *tasks_path,
		      struct global_nodes *out, struct errmsg *msg)
{
	struct objects nodes, tasks = { 0 };
	int err = objects_list(cli, a, "/nodes", &node_table, &nodes, msg);

	if (err == 0)
		err = objects_list(cli, a, tasks_path, &task_table, &tasks, msg);
	if (err < 0)
		return err;
	*out = (struct global_nodes){ 0 };
	OBJECTS_EACH(node, n, &nodes)
		if (objects_is_usable(n))
			add_node_id(a, &out->usable, n->meta.id);
	OBJECTS_EACH(task, t, &tasks) {
		const char *node = t->node_id;

		if (node && (t->desired_state == TASK_RUNNING || t->desired_state == TASK_READY) &&
		    strings_have(&out->usable, node) && !strings_have(&out->occupied, node))
			add_node_id(a, &out->occupied, node);
	}
	return 0;
}
