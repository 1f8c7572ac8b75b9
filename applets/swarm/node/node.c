#include <stdlib.h>
#include <string.h>

#include "applets/lib/cli/inspect.h"
#include "applets/lib/cli/moves.h"
#include "applets/lib/cli/placement_notes.h"
#include "applets/lib/cli/progress.h"
#include "applets/swarm/node/drain.h"
#include "applets/swarm/node/node.h"
#include "applets/lib/cli/rows.h"
#include "applets/lib/cli/node_volumes.h"
#include "applets/lib/cli/task_table.h"
#include "applets/lib/model/node.h"
#include "applets/lib/model/settings.h"

static const struct column columns[] = {
	{ "ID", "ID" }, { "HOSTNAME", "Hostname" }, { "STATUS", "Status" },
	{ "AVAILABILITY", "Availability" }, { "MANAGER STATUS", "ManagerStatus" },
	{ "ENGINE VERSION", "EngineVersion" }, { "SWARMBOX VERSION", "SwarmboxVersion" },
};
enum { COLUMNS = sizeof(columns) / sizeof(*columns) };

static const char *const availabilities[] = { "active", "pause", "drain", NULL };
static const char *const roles[] = { "worker", "manager", NULL };

static const char *manager_status(struct arena *a, const struct node *n)
{
	const struct manager_status *m = n->manager_status;
	const char *why = n->status.message;
	if (!m)
		return "";
	if (m->leader)
		return "Leader";
	if (m->reachability && strcmp(m->reachability, "reachable") == 0)
		return "Reachable";
	return why && *why ? arena_printf(a, "Unreachable (%s)", why) : "Unreachable";
}

static void fill_node_row(struct arena *a, const struct node *n, const char *self, const char **row)
{
	static const char *const states[] = { "Unknown", "Down", "Ready", "Disconnected" };
	static const char *const shown[] = { "Active", "Pause", "Drain" };

	row[0] = n->meta.id ? n->meta.id : "";
	row[1] = n->description.hostname ? n->description.hostname : "";
	row[2] = states[n->status.state];
	/* Only in the table: mark the node that answers with a star, and show why a node gets no
	 * tasks. */
	if (self)
		row[0] = arena_printf(a, "%s %s", row[0], strcmp(row[0], self) == 0 ? "*" : " ");
	if (self && n->status.state != NODE_READY && n->status.message && *n->status.message)
		row[2] = arena_printf(a, "%s (%s)", row[2], n->status.message);
	row[3] = shown[n->spec.availability];
	row[4] = manager_status(a, n);
	row[5] = n->description.engine.engine_version ? n->description.engine.engine_version : "";
}

static int has_mixed_versions(const struct node *all, size_t n)
{
	const char *seen = "";

	for (size_t i = 0; i < n; i++) {
		const char *version = node_version(&all[i]);

		if (*seen && *version && strcmp(seen, version) != 0)
			return 1;
		seen = *version ? version : seen;
	}
	return 0;
}

static int compare_nodes(const void *a, const void *b)
{
	const struct node *x = a, *y = b;
	int order = rows_compare_names(x->description.hostname, y->description.hostname);

	return order ? order : slice_compare(slice_of(x->meta.id), slice_of(y->meta.id));
}

static int write_node_list(struct cli *cli, const struct json *array, enum rows_form form,
			   struct buf *out, struct errmsg *msg)
{
	const struct objects nodes = objects_of(cli->arena, &node_table, array);
	struct node *all = nodes.items;
	const size_t n = nodes.count;
	const char *self = NULL;
	struct rows rows;
	int err = objects_check(&nodes, NULL, msg), has_version;

	if (err == 0 && form == ROWS_TABLE)
		err = cli_self(cli, &self, msg);
	if (err < 0)
		return err;
	qsort(all, n, sizeof(*all), compare_nodes);
	/* The table is Docker's, unless the nodes run different versions. */
	has_version = form != ROWS_TABLE || has_mixed_versions(all, n);
	rows_init(&rows, cli->arena, columns, has_version ? COLUMNS : COLUMNS - 1);
	for (size_t i = 0; i < n; i++) {
		const char **row = rows_add(&rows);

		fill_node_row(cli->arena, &all[i], self, row);
		if (has_version)
			row[COLUMNS - 1] = node_version(&all[i]);
	}
	rows_write(&rows, form, out);
	return 0;
}

static int list_node_rows(struct cli *cli)
{
	static const char *const keys[] = {
		"id", "label", "membership", "name", "node.label", "role", NULL,
	};

	return cli_list(cli, "/nodes", keys, write_node_list);
}

/* ---- ps ------------------------------------------------------------------------ */

static int get_node(struct cli *cli, const char *name, struct node *out, struct errmsg *msg)
{
	struct arena *a = cli->arena;
	const int err = strcmp(name, "self") == 0 ? cli_self(cli, &name, msg) : 0;

	return err < 0 ? err :
		objects_get_exact(cli, a, cli_path(a, "/nodes/%s", name), &node_table, out, msg);
}

static int list_node_tasks(struct cli *cli)
{
	static const char *const keys[] = { "id", "name", "label", "desired-state", "node", NULL };
	char *const here[] = { (char[]){ "self" } };
	const struct rows_options *o = cli->options;
	char *const *names = cli->arg_count ? cli->args : here;
	int count = cli->arg_count ? cli->arg_count : 1, err = 0;
	struct strings filter = { arena_array(cli->arena, (size_t)o->filter.count + (size_t)count,
		sizeof(*filter.items)), 0 };
	struct errmsg msg = { "" };
	const char *target;
	struct buf path;

	for (uint32_t i = 0; i < o->filter.count; i++)
		filter.items[filter.count++] = o->filter.items[i];
	for (int i = 0; i < count; i++) {
		struct node n;

		if (get_node(cli, names[i], &n, &msg) < 0)
			return cli_failed(cli, &msg);
		filter.items[filter.count++] = arena_printf(cli->arena, "node=%s", n.meta.id);
	}
	buf_init(&path, CLI_TEXT_MAX);
	buf_add_str(&path, "/tasks");
	err = cli_filters(&path, &filter, keys, &msg);
	target = arena_str(cli->arena, buf_slice(&path));
	buf_done(&path);
	return err < 0 ? cli_usage(cli, "%s", msg.text) : task_table_print(cli, target, o, NULL);
}

/* ---- rm ------------------------------------------------------------------------ */

struct remove_options {
	int force;
};

struct removed_node {
	struct cli *cli;
	const char *name;
	struct node node;
};

/* A dead manager that was just demoted needs a moment to leave the Raft cluster. */
static int look_at_demotion(void *context, struct arena *a, struct errmsg *msg)
{
	struct removed_node *x = context;
	const struct node *n = &x->node;
	const int err = get_node(x->cli, x->name, &x->node, msg);

	(void)a;
	return err < 0 ? err :
		n->spec.role != ROLE_WORKER || !n->manager_status || n->status.state != NODE_DOWN;
}

/* Reads the node's volumes, as far as the API tells. */
static struct node_volumes prepare_removal(struct cli *cli, const char *name, const char **node_id)
{
	struct removed_node x = { cli, .name = name };
	const struct waiting_loop loop = { cli, look_at_demotion, &x, .limit_ms = WAITING_STALL_MS,
				      .pause_ms = WAITING_PAUSE_MAX_MS };
	struct node_volumes volumes = { 0 };
	struct errmsg ignored = { "" };

	if (waiting_run(&loop, &ignored) < 0)
		return volumes;
	*node_id = x.node.meta.id;
	(void)node_volumes_read(cli, cli->arena, *node_id, &volumes, &ignored);
	return volumes;
}

static void print_node_warnings(struct cli *cli, struct slice body)
{
	const struct json *root;

	if (cli_parse_shown(cli->arena, body, &root, NULL) < 0)
		root = NULL;	/* without warnings, the answer has no body */
	for (const struct json *w = json_first(json_get(root, "Warnings")); w; w = json_next(w))
		cli_printf(cli, CLI_ERR, "warning: %.*s\n", SLICE_ARGS(json_string(w)));
}

static int remove_one_node(struct cli *cli, const char *name, int force)
{
	const char *node_id = NULL;
	const struct node_volumes volumes = prepare_removal(cli, name, &node_id);
	const struct objects services = node_id ? placement_notes_read(cli) : (struct objects){ 0 };
	struct cli_request r = { .method = "DELETE" };
	struct errmsg msg = { "" };
	struct cli_answer answer;

	r.path = cli_path(cli->arena, force ? "/nodes/%s?force=1" : "/nodes/%s", name);
	if (cli_call(cli, &r, cli->arena, &answer, &msg) < 0)
		return cli_failed(cli, &msg);
	cli_printf(cli, CLI_OUT, "%s\n", name);
	print_node_warnings(cli, answer.body);
	node_volumes_print_removed(cli, &volumes);
	placement_notes_warn_lifted(cli, &services, node_id, NULL);
	return 0;
}

static int remove_nodes(struct cli *cli)
{
	const struct remove_options *o = cli->options;
	int status = 0;

	for (int i = 0; i < cli->arg_count; i++)
		status |= remove_one_node(cli, cli->args[i], o->force > 0);
	return status;
}

/* ---- update ---------------------------------------------------------------------- */

struct update_options {
	struct option_number availability, role;
	const char *heartbeat, *format;
	struct strings label_add, label_rm;
	int autonomous, wait, moves_volumes, is_dry;
};

static void apply_node_update(struct arena *a, const struct update_options *o,
			      struct node_spec *spec)
{
	if (o->availability.given)
		spec->availability = (int)o->availability.value;
	if (o->heartbeat && strcmp(o->heartbeat, "default") == 0)
		spec->labels = labels_without(a, &spec->labels, HEARTBEAT_LABEL);
	else if (o->heartbeat)
		spec->labels = labels_with(a, &spec->labels, HEARTBEAT_LABEL, o->heartbeat);
	if (o->autonomous)
		spec->labels = labels_with(a, &spec->labels, AUTONOMOUS_LABEL,
					   o->autonomous == OPTION_YES ? "true" : "false");
	if (o->role.given)
		spec->role = (int)o->role.value;
	for (uint32_t i = 0; i < o->label_rm.count; i++)
		spec->labels = labels_without(a, &spec->labels, o->label_rm.items[i]);
	for (uint32_t i = 0; i < o->label_add.count; i++) {
		struct slice value = slice_of(o->label_add.items[i]);
		const char *key = arena_str(a, slice_cut(&value, '='));

		spec->labels = labels_with(a, &spec->labels, key, arena_str(a, value));
	}
}

static int send_spec(struct cli *cli, const struct node *n, int lifts_needs, struct errmsg *msg)
{
	struct cli_request r = { .method = "POST" };
	struct cli_answer answer;
	struct json_writer w;
	struct buf body;
	int err;

	buf_init(&body, CLI_TEXT_MAX);
	json_begin(&w, &body);
	model_encode(&w, &node_spec_table, MODEL_API, &n->spec);
	r.path = arena_printf(cli->arena, "/nodes/%s/update?version=%llu%s", n->meta.id,
			      (unsigned long long)n->meta.version,
			      lifts_needs ? "&liftNeeds=1" : "");
	r.body = buf_slice(&body);
	err = cli_call(cli, &r, cli->arena, &answer, msg);
	if (err == 0)
		print_node_warnings(cli, answer.body);
	buf_done(&body);
	return err;
}

/* Returns 1 if only a role is requested, and the node already has it. */
static int has_role(const struct update_options *o, const struct node *n)
{
	return o->role.given && n->spec.role == o->role.value && !o->availability.given &&
		!o->heartbeat && !o->autonomous && !o->label_add.count && !o->label_rm.count;
}

/* Updates a node. Returns 1 if there was nothing to change, 0 after a change, or an error of
 * cli_call. */
static int change_one_node(struct cli *cli, const char *name, const struct update_options *o,
			   struct errmsg *msg)
{
	int err = ERR_STALE;

	for (int i = 0; err == ERR_STALE && i < CLI_STALE_TRIES; i++) {
		struct node n;

		err = get_node(cli, name, &n, msg);
		if (err < 0)
			break;
		if (has_role(o, &n))
			return 1;
		apply_node_update(cli->arena, o, &n.spec);
		err = send_spec(cli, &n, o->moves_volumes == OPTION_YES, msg);
	}
	return err;
}

static int refuse_evacuation(struct cli *cli, const char *outcome)
{
	(void)cli_fail(cli, "the node is not drained%s, because something on it cannot move: fix "
		       "that, or omit --move-volumes", outcome);
	return MOVES_DATA_STAYS;
}

/* The data moves before the drain, so that the tasks run while it is copied. A move takes its
 * services' needs along, so these are read first. Returns an exit status. */
static int evacuate_node(struct cli *cli, const struct update_options *o, const char *node_id)
{
	const struct objects services = placement_notes_read(cli);
	struct strings told = { 0 }, untold = { 0 };
	struct errmsg msg = { "" };
	int result = drain_try_moves(cli, node_id, &msg);

	if (result != 0)
		return result < 0 ? cli_failed(cli, &msg) :
		       refuse_evacuation(cli, ", and nothing has stopped");
	/* A neighbour that needs this host must not wait until all other volumes have moved. */
	const int lifts_early = placement_notes_is_needed(&services, node_id);

	if (lifts_early)
		result = change_one_node(cli, node_id,
					 &(struct update_options){ .moves_volumes = OPTION_YES },
					 &msg);
	if (result == 0)
		result = drain_move_all(cli, node_id, &told, &msg);
	if (result == 0) {
		drain_tell_rest(cli, drain_read_forecast(cli, node_id));
		result = change_one_node(cli, node_id, o, &msg);
	}
	if (result == 0) {
		OBJECTS_EACH(service, s, &services)
			if (!strings_have(&told, s->spec.name))
				untold = strings_with(cli->arena, &untold, s->spec.name);
		placement_notes_warn_lifted(cli, &services, node_id, &untold);
		return 0;
	}
	placement_notes_warn_left(cli, &services, &told);
	if (lifts_early)	/* else the node's next update ends that */
		(void)change_one_node(cli, node_id, &(struct update_options){ 0 },
				      &(struct errmsg){ "" });
	return result < 0 ? cli_failed(cli, &msg) : refuse_evacuation(cli, "");
}

/* Returns an exit status. */
static int drain_plainly(struct cli *cli, const struct update_options *o, const char *node_id)
{
	const struct list forecast = drain_read_forecast(cli, node_id);
	struct errmsg msg = { "" };

	if (change_one_node(cli, cli->args[0], o, &msg) < 0)
		return cli_failed(cli, &msg);
	drain_tell(cli, forecast);
	return 0;
}

static int drain_node(struct cli *cli, const struct update_options *o)
{
	const int moves = o->moves_volumes == OPTION_YES;
	struct errmsg msg = { "" };
	struct node n;

	if (get_node(cli, cli->args[0], &n, &msg) < 0)
		return cli_failed(cli, &msg);
	if (o->is_dry == OPTION_YES)
		return moves ? drain_print_moves(cli, n.meta.id, o->format) :
			       drain_print_forecast(cli, n.meta.id, o->format);
	const int status = (moves ? evacuate_node : drain_plainly)(cli, o, n.meta.id);

	if (status != 0)
		return status;
	cli_printf(cli, CLI_OUT, "%s\n", cli->args[0]);
	return moves || o->wait == OPTION_YES ? moves_wait_drained(cli, n.meta.id) : 0;
}

static int update_node(struct cli *cli)
{
	const struct update_options *o = cli->options;
	struct errmsg msg = { "" };

	if (o->format && o->is_dry != OPTION_YES)
		return cli_usage(cli, "--format needs --dry-run");
	if (o->availability.value == AVAILABILITY_DRAIN)
		return drain_node(cli, o);
	if (o->wait == OPTION_YES)
		return cli_usage(cli, "--wait needs --availability drain");
	if (o->moves_volumes == OPTION_YES)
		return cli_usage(cli, "--move-volumes needs --availability drain");
	if (o->is_dry == OPTION_YES)
		return cli_usage(cli, "--dry-run needs --availability drain");
	if (!o->availability.given && !o->role.given && !o->label_add.count && !o->label_rm.count &&
	    !o->heartbeat && !o->autonomous)
		return cli_usage(cli, "no change is given: use at least one option");
	if (change_one_node(cli, cli->args[0], o, &msg) < 0)
		return cli_failed(cli, &msg);
	cli_printf(cli, CLI_OUT, "%s\n", cli->args[0]);
	return 0;
}

/* ---- promote, demote --------------------------------------------------------------- */

/* Changes the role of the named nodes. before, after: docker's text before and after the name of a
 * changed node. */
static int give_role(struct cli *cli, enum node_role role, const char *before, const char *after)
{
	const struct update_options o = { .role = { .value = role, .given = 1 } };
	int status = 0;

	for (int i = 0; i < cli->arg_count; i++) {
		const char *name = cli->args[i];
		struct errmsg msg = { "" };
		int err = change_one_node(cli, name, &o, &msg);

		if (err < 0)
			status = cli_failed(cli, &msg);
		else if (err > 0)
			cli_printf(cli, CLI_OUT, "Node %s is already a %s.\n", name, roles[role]);
		else
			cli_printf(cli, CLI_OUT, "%s %s %s in the swarm.\n", before, name, after);
	}
	return status;
}

static int promote_nodes(struct cli *cli)
{
	return give_role(cli, ROLE_MANAGER, "Node", "promoted to a manager");
}

static int demote_nodes(struct cli *cli)
{
	return give_role(cli, ROLE_WORKER, "Manager", "demoted");
}

/* ---- the table ------------------------------------------------------------------- */

static const struct option list_options[] = {
	ROWS_FILTER, ROWS_FORMAT, ROWS_QUIET_FLAG, { .name = NULL },
};

static const struct option task_options[] = {
	ROWS_FILTER, ROWS_FORMAT, ROWS_NO_RESOLVE, ROWS_NO_TRUNC, ROWS_QUIET_FLAG,
	{ .name = NULL },
};

static const struct option remove_options[] = {
	{ "force", 'f', OPTION_FLAG, NULL, NULL, "Remove the node even if it is not down",
	  offsetof(struct remove_options, force), NULL },
	{ .name = NULL },
};

#define ROW(name_, kind_, member, help_, choices_) \
	{ name_, 0, kind_, NULL, NULL, help_, offsetof(struct update_options, member), choices_ }

static const struct option update_options[] = {
	ROW("autonomous", OPTION_FLAG, autonomous,
	    "The node keeps tasks and secrets on its disk, and boots without a manager", NULL),
	ROW("availability", OPTION_CHOICE, availability, "Whether the node gets tasks",
	    availabilities),
	ROW("dry-run", OPTION_FLAG, is_dry,
	    "With a drain: only say what it would do, and what stops if the host dies", NULL),
	ROW("format", OPTION_STRING, format,
	    "With --dry-run: table, json (one object in each line), or a Go template", NULL),
	ROW("heartbeat", OPTION_STRING, heartbeat,
	    "How often the idle node sends a heartbeat: 5s to 1h, or default", NULL),
	ROW("label-add", OPTION_LIST, label_add, "Add a label (key=value)", NULL),
	ROW("label-rm", OPTION_LIST, label_rm, "Remove a label by its key", NULL),
	ROW("move-volumes", OPTION_FLAG, moves_volumes,
	    "With a drain: first move all projects and data away, and wait", NULL),
	ROW("role", OPTION_CHOICE, role, "Role of the node", roles),
	ROW("wait", OPTION_FLAG, wait, "Wait until a drained node's tasks run elsewhere", NULL),
	{ .name = NULL },
};

#define PROMOTE(name_) \
	{ .name = name_, .summary = "Make nodes managers of the swarm", \
	  .example = "h2 h3", \
	  .arguments = "NODE [NODE...]", .run = promote_nodes, .args_min = 1, .args_max = -1 }
#define DEMOTE(name_) \
	{ .name = name_, .summary = "Demote managers to workers", \
	  .example = "h3", \
	  .arguments = "NODE [NODE...]", .run = demote_nodes, .args_min = 1, .args_max = -1 }

const struct command node_promote_commands[] = { PROMOTE(""), { .name = NULL } };
const struct command node_demote_commands[] = { DEMOTE(""), { .name = NULL } };

const struct command node_commands[] = {
	DEMOTE("demote"),
	{ .name = "inspect", .summary = "Show details of one or more nodes",
	  .example = "--pretty h2",
	  .arguments = "NODE [NODE...]", .options = node_inspect_options,
	  .size = sizeof(struct inspect_options), .run = node_inspect_run,
	  .shows = 1, .args_min = 1,
	  .args_max = -1 },
	{ .name = "ls", .summary = "List the nodes of the swarm", .arguments = "",
	  .example = "--filter role=manager",
	  .options = list_options, .size = sizeof(struct rows_options), .run = list_node_rows,
	  .shows = 1 },
	PROMOTE("promote"),
	{ .name = "ps", .summary = "List the tasks on one or more nodes, or on this one",
	  .example = "h2",
	  .arguments = "[NODE...]", .options = task_options, .size = sizeof(struct rows_options),
	  .run = list_node_tasks, .shows = 1, .args_max = -1 },
	{ .name = "rm", .summary = "Remove nodes that have left the swarm",
	  .example = "h3",
	  .arguments = "NODE [NODE...]", .options = remove_options,
	  .size = sizeof(struct remove_options), .run = remove_nodes, .args_min = 1,
	  .args_max = -1 },
	{ .name = "update", .summary = "Update a node", .arguments = "NODE",
	  .example = "--availability drain --wait h2",
	  .options = update_options, .size = sizeof(struct update_options), .run = update_node,
	  .args_min = 1, .args_max = 1 },
	{ .name = NULL },
};
