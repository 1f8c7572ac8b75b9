/* Implements global_nodes.h. */
#include "applets/cli/global_nodes.h"

static void add_node_id(struct arena *a, struct strings *ids, const char *id)
{
	ids->items = (const char **)arena_grow(a, (void *)ids->items, ids->count, sizeof(id));
	ids->items[ids->count++] = id;
}

static int is_usable_node(const struct json *node)
{
	return slice_is(json_string(json_get(json_get(node, "Status"), "State")), "ready") &&
	       slice_is(json_string(json_get(json_get(node, "Spec"), "Availability")), "active");
}

int global_nodes_read(struct cli *cli, struct arena *a, const char *tasks_path,
		      struct global_nodes *out, struct errmsg *msg)
{
	const struct json *nodes = NULL, *tasks = NULL;
	int err = cli_get(cli, a, "/nodes", &nodes, msg);

	if (err == 0)
		err = cli_get(cli, a, tasks_path, &tasks, msg);
	if (err < 0)
		return err;
	*out = (struct global_nodes){ 0 };
	for (const struct json *n = json_first(nodes); n; n = json_next(n))
		if (is_usable_node(n))
			add_node_id(a, &out->usable, json_text(a, n, "ID"));
	for (const struct json *t = json_first(tasks); t; t = json_next(t)) {
		const struct slice desire = json_string(json_get(t, "DesiredState"));
		const char *node = json_text(a, t, "NodeID");

		if ((slice_is(desire, "running") || slice_is(desire, "ready")) &&
		    strings_have(&out->usable, node) && !strings_have(&out->occupied, node))
			add_node_id(a, &out->occupied, node);
	}
	return 0;
}
