/* Implements node_volumes.h with GET /swarm/volumes (applets/manager/api/volumes/volumes.h). */
#include "applets/lib/cli/node_volumes.h"
#include "applets/lib/cli/objects.h"
#include "applets/lib/cli/progress.h"
#include "base/path.h"
#include "applets/lib/model/persistent.h"
#include "applets/lib/model/project.h"
#include "applets/lib/model/task.h"

/* Returns "db, etcd.2": the users that run where the volume is; "" without any. */
static const char *name_bound_users(struct arena *a, const struct json *volume)
{
	const char *text = "";

	for (const struct json *u = json_first(json_get(volume, "Users")); u; u = json_next(u)) {
		uint64_t slot = 0;

		if (!json_is_true(json_get(u, "Bound")))
			continue;
		text = arena_printf(a, "%s%s%s", text, *text ? ", " : "", json_text(a, u, "Name"));
		if (json_to_u64(json_get(u, "Slot"), &slot) == 0 && slot)
			text = arena_printf(a, "%s.%ju", text, slot);
	}
	return text;
}

static int is_needed_on(const struct json *volume, const char *node_id)
{
	int is_needed = 0;

	for (const struct json *u = json_first(json_get(volume, "Users")); u; u = json_next(u))
		is_needed |= json_is_true(json_get(u, "Bound"));
	return is_needed && slice_is(json_string(json_get(volume, "NodeID")), node_id);
}

static int read_volume_list(struct cli *cli, struct arena *a, const char *node,
			    const struct json **list, struct errmsg *msg)
{
	const char *filter = arena_printf(a, "{\"node\":[\"%s\"]}", node ? node : "");
	const struct cli_request r = {
		.path = node ? cli_path(a, "/swarm/volumes?filters=%s", filter) : "/swarm/volumes"
	};

	return cli_call_shown(cli, &r, a, list, msg);
}

const struct json *node_volumes_holder(const struct json *v, const char *node_id)
{
	const struct json *h = json_first(json_get(v, "Holders"));

	while (h && !slice_is(json_string(json_get(h, "NodeID")), node_id))
		h = json_next(h);
	return h;
}

int node_volumes_read(struct cli *cli, struct arena *a, const char *node_id,
		      struct node_volumes *out, struct errmsg *msg)
{
	struct node_volumes s = { .node_id = node_id };
	int err = read_volume_list(cli, a, node_id, &s.volumes, msg);

	if (err < 0)
		return err;
	for (const struct json *v = json_first(s.volumes); v; v = json_next(v)) {
		const struct json *move = is_needed_on(v, node_id) ? json_get(v, "Move") : NULL;

		s.count += is_needed_on(v, node_id) != 0;
		s.moving += move || slice_is(json_string(json_get(json_get(v, "Arrival"), "From")),
					     node_id);
		s.failing += json_get(json_get(move, "Copy"), "Err") != NULL;
		s.copied += is_needed_on(v, node_id) && !move && json_get(v, "Copy");
	}
	*out = s;
	return 0;
}

int node_volumes_holds(const struct node_volumes *s, const struct task *t)
{
	for (const struct json *v = json_first(s->volumes); v; v = json_next(v)) {
		const struct json *users = json_get(v, "Users");
		const struct json *others = json_get(v, "GroupTaskIDs");

		if (!is_needed_on(v, s->node_id))
			continue;
		for (const struct json *id = json_first(others); id; id = json_next(id)) {
			if (slice_is(json_string(id), t->meta.id))
				return 1;
		}
		for (const struct json *u = json_first(users); u; u = json_next(u)) {
			uint64_t slot = 0;

			if (slice_equal(json_string(json_get(u, "ServiceID")),
					slice_of(t->service_id)) &&
			    json_to_u64(json_get(u, "Slot"), &slot) == 0 &&
			    (!slot || slot == t->slot))
				return 1;
		}
	}
	return 0;
}

/* told: the projects that have had their line. */
static void print_staying_project(struct cli *cli, const struct json *v, struct strings *told)
{
	struct arena *a = cli->arena;
	const char *project = json_text(a, v, "MovesWith");

	if (strings_have(told, project))
		return;
	*told = strings_with(a, told, project);
	cli_printf(cli, CLI_ERR,
		   "the data of project %s stays on %s: 'swarmbox compose -p %s move NODE' moves "
		   "it, as does --move-volumes\n",
		   project, json_text(a, v, "Host"), project);
}

void node_volumes_print(struct cli *cli, const struct node_volumes *s)
{
	struct arena *a = cli->arena;
	struct strings projects = { 0 };

	for (const struct json *v = json_first(s->volumes); v; v = json_next(v)) {
		const char *name = json_text(a, v, "Name");
		const char *why = json_text(a, json_get(json_get(v, "Move"), "Copy"), "Err");

		if (!is_needed_on(v, s->node_id))
			continue;
		why = *why ? why : json_text(a, v, "Err");
		why = *why ? why : json_text(a, v, "Question");
		why = *why ? why : json_text(a, json_get(v, "Copy"), "Obstacle");
		const char *way_out = json_text(a, v, "MoveByHand");

		if (json_get(v, "MovesWith") && !*way_out && !json_get(v, "Question")) {
			print_staying_project(cli, v, &projects);
			continue;
		}
		if (!json_get(v, "MoveByHand"))
			way_out = arena_printf(a, "'swarmbox volume move %s NODE' moves it",
					       volume_argument(a, name));
		cli_printf(cli, CLI_ERR, "volume %s of %s stays on %s%s: %s\n", name,
			   name_bound_users(a, v), json_text(a, v, "Host"),
			   *why ? arena_printf(a, " (%s)", why) : "", way_out);
	}
}

static void print_removed_holder(struct cli *cli, const struct json *v, const struct json *h)
{
	struct arena *a = cli->arena;
	const char *name = json_text(a, v, "Name"), *users = name_bound_users(a, v);
	const char *standing = json_text(a, h, "Standing"), *then = "the data stays there";
	const int is_home = strcmp(standing, "home") == 0;
	const int is_left = strcmp(standing, "left") == 0 || strcmp(standing, "doomed") == 0;

	if (json_is_true(json_get(h, "Shared")) || (!is_home && json_is_true(json_get(h, "Empty"))))
		return;
	if (is_left && *json_text(a, v, "Host"))
		then = arena_printf(a, "that is old data, and its home is now %s",
				    json_text(a, v, "Host"));
	else if (is_left)
		then = "that is old data";
	else if (is_home && json_get(json_get(v, "Copy"), "CopiedAt"))
		then = arena_printf(a, "%s continues from the copy, unless that is old",
				    *users ? users : "its next task");
	else if (is_home && json_get(v, "FormerCopy"))
		then = arena_printf(a, "%s may continue from a former copy: see 'swarmbox health'",
				    *users ? users : "its next task");
	else if (*users && (is_home || !json_get(v, "NodeID") || json_get(v, "Question")))
		then = arena_printf(a,
				    "%s waits until that host joins again, or until 'swarmbox "
				    "volume forget %s' gives the data up",
				    users, volume_argument(a, name));
	cli_printf(cli, CLI_ERR, "warning: volume %s is on %s: %s\n", name, json_text(a, h, "Host"),
		   then);
}

void node_volumes_print_removed(struct cli *cli, const struct node_volumes *s)
{
	for (const struct json *v = json_first(s->volumes); v; v = json_next(v)) {
		const struct json *h = node_volumes_holder(v, s->node_id);

		if (h)
			print_removed_holder(cli, v, h);
	}
}

/* Returns the folder for which a path stands in the checkout of a project's last `up`, or the path
 * itself. */
static const char *follow_project(struct cli *cli, struct arena *a, const char *path)
{
	struct errmsg ignored = { "" }; /* the command that follows reports the error */
	const struct json *all = NULL;
	const char *found = NULL;

	if (cli_get(cli, a, "/swarm/projects", &all, &ignored) < 0)
		return path;
	for (const struct json *p = json_first(all); p; p = json_next(p)) {
		const char *checkout = json_text(a, p, "Checkout");

		if (!checkout[0] || !host_path_is_within(path, checkout))
			continue;
		const char *key =
			arena_printf(a, "%s:.%s", json_text(a, p, "Name"), path + strlen(checkout));
		const char *name = json_text(a, json_get(p, "Folders"), key);

		if (*name != '/' || projects_version_of(name).len)
			continue;
		if (found && strcmp(found, name) != 0)
			return path; /* two projects have come from that checkout */
		found = name;
	}
	return found ? found : path;
}

const char *node_volumes_ref(struct cli *cli, struct arena *a, const char *name)
{
	if (!*name) /* no route has an empty name, and no volume has this one */
		return "''";
	if (*name != '.' && name[strcspn(name, "/:")] != '/')
		return persistent_path(name) ? cli_path(a, "%s", name) : name;
	const char *path = path_clean(a, *name == '/' ? "" : cli->folder(cli), slice_of(name));

	return cli_path(a, "%s", *name == '/' ? path : follow_project(cli, a, path));
}

/* ---- measuring ---- */

struct measurement {
	struct cli *cli;
	const char *path, *query; /* only the first request has a query */
};

/* The answer is a volume, or an array of them. */
static int look_at_measurement(void *context, struct arena *a, struct errmsg *msg)
{
	struct measurement *m = context;
	const struct json *answer = NULL;
	const int err =
		cli_get(m->cli, a, arena_printf(a, "%s%s", m->path, m->query), &answer, msg);
	int is_measuring = json_is_true(json_get(answer, "Measuring"));

	m->query = "";
	for (const struct json *e = json_first(answer); e; e = json_next(e))
		is_measuring |= json_is_true(json_get(e, "Measuring"));
	return err < 0 ? err : !is_measuring;
}

int node_volumes_measure(struct cli *cli, const char *path)
{
	struct measurement m = { cli, path, "?measure=1" };
	const struct waiting_loop loop = { cli, look_at_measurement, &m,
					   .limit_ms = NODE_VOLUMES_MEASURE_MS };
	const int result = waiting_run(&loop, &(struct errmsg){ "" });

	return result < 0 ? result : 0;
}
