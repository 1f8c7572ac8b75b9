/* Implements node_volumes.h with GET /swarm/volumes (applets/manager/api/volumes.h). */
#include "applets/cli/node_volumes.h"
#include "applets/cli/objects.h"
#include "applets/cli/progress.h"
#include "base/path.h"
#include "model/kept.h"
#include "model/project.h"
#include "model/task.h"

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

void node_volumes_print(struct cli *cli, const struct node_volumes *s)
{
	struct arena *a = cli->arena;

	for (const struct json *v = json_first(s->volumes); v; v = json_next(v)) {
		const char *name = json_text(a, v, "Name");
		const char *why = json_text(a, json_get(json_get(v, "Move"), "Copy"), "Err");

		if (!is_needed_on(v, s->node_id))
			continue;
		why = *why ? why : json_text(a, v, "Err");
		why = *why ? why : json_text(a, v, "Question");
		why = *why ? why : json_text(a, json_get(v, "Copy"), "Obstacle");
		const char *way_out = json_text(a, v, "MoveByHand");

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

		if (!checkout[0] || !kept_is_within(path, checkout))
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
		return kept_path(name) ? cli_path(a, "%s", name) : name;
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
	const struct waiting loop = { cli, look_at_measurement, &m,
				      .limit_ms = NODE_VOLUMES_MEASURE_MS };
	const int result = waiting_run(&loop, &(struct errmsg){ "" });

	return result < 0 ? result : 0;
}

/* ---- moving all ---- */

/* Volumes that move as one. */
struct leaving_set {
	const struct json *volume; /* one of them */
	struct strings projects; /* of all their users */
	int rank; /* see rank_of */
	const char *node_id; /* where the set is now */
	struct strings failed; /* ids of the targets that have not taken it */
	struct errmsg why; /* about the last of these */
};

struct evacuation {
	struct cli *cli;
	const char *node_id;
	struct strings targets; /* ids of the nodes that take tasks */
	uint32_t turn; /* index of the target after which the next project begins */
	const struct json *volumes; /* of which the node has data */
	struct objects services;
	int has_failed; /* a volume that tasks use cannot move */
	struct errmsg *msg;
};

static void print_moved_set(struct cli *cli, const char *name, const struct json *v)
{
	const char *host = json_text(cli->arena, v, "Host");

	cli_printf(cli, CLI_ERR, "%s: is on %s\n", name, host);
	for (const struct json *m = json_first(json_get(v, "Group")); m; m = json_next(m)) {
		const char *other = arena_str(cli->arena, json_string(m));

		if (strcmp(other, name) != 0 && !kept_is_tie(other))
			cli_printf(cli, CLI_ERR, "%s: is on %s\n", other, host);
	}
}

/* Adds the stacks of the volume's users; without a user, its own. Further slots belong to none:
 * replicas with data of their own should not gather. */
static void add_projects(const struct evacuation *e, const struct json *v, struct strings *all)
{
	struct arena *a = e->cli->arena;
	const struct json *users = json_get(v, "Users");
	const char *own = json_text(a, json_get(v, "Labels"), VOLUME_STACK_LABEL);
	struct slice key = json_string(json_get(v, "Key"));

	if (kept_path(json_text(a, v, "Name")) && key.len)
		own = arena_str(a, slice_cut(&key, ':'));
	if (*own && !json_count(users))
		*all = strings_with(a, all, own);
	for (const struct json *u = json_first(users); u; u = json_next(u)) {
		const struct service *s = objects_find(&e->services, json_text(a, u, "ServiceID"));
		const char *stack = s ? objects_label(&s->spec.labels, VOLUME_STACK_LABEL) : "";
		uint64_t slot = 0;

		if (*stack && (json_to_u64(json_get(u, "Slot"), &slot) < 0 || slot <= 1))
			*all = strings_with(a, all, stack);
	}
}

static int share_project(const struct strings *a, const struct strings *b)
{
	uint32_t i = 0;

	while (i < a->count && !strings_have(b, a->items[i]))
		i++;
	return i < a->count;
}

/* The highest rank moves first: what a target most likely cannot take, which shows only during the
 * move. But a tie may have all its files in a folder, which must leave before it. */
static int rank_of(const struct evacuation *e, const char *name)
{
	enum { VOLUME, NESTED_TIE, FOLDER, TIE };

	if (!kept_is_tie(name))
		return kept_path(name) ? FOLDER : VOLUME;
	for (const struct json *v = json_first(e->volumes); v; v = json_next(v)) {
		const char *folder = json_text(e->cli->arena, v, "Name"), *path = kept_path(name);

		if (*folder == '/' &&
		    (kept_is_within(folder, path) || kept_is_within(path, folder)))
			return NESTED_TIE;
	}
	return TIE;
}

static int is_in_set(const struct leaving_set *set, const char *name)
{
	const struct json *m = json_first(json_get(set->volume, "Group"));

	while (m && !slice_is(json_string(m), name))
		m = json_next(m);
	return m != NULL;
}

/* Returns 1 for an unused folder whose files leave within another folder. To move it by itself
 * would fork them. */
static int is_carried_along(const struct evacuation *e, const struct json *inner)
{
	const char *name = json_text(e->cli->arena, inner, "Name");

	for (const struct json *v = json_first(e->volumes); v; v = json_next(v)) {
		const char *folder = json_text(e->cli->arena, v, "Name");

		if (v != inner && *folder == '/' && kept_is_within(name, folder) &&
		    is_needed_on(v, e->node_id))
			return !json_count(json_get(inner, "Users"));
	}
	return 0;
}

/* Returns the sets whose home is the node: struct leaving_set. */
static struct list list_leaving_sets(const struct evacuation *e)
{
	struct arena *a = e->cli->arena;
	struct leaving_set *all = arena_array(a, json_count(e->volumes) + 1, sizeof(*all));
	uint32_t count = 0;

	for (const struct json *v = json_first(e->volumes); v; v = json_next(v)) {
		const char *name = json_text(a, v, "Name");
		struct leaving_set *set = all;

		if (kept_is_tie(name) && !json_count(json_get(v, "Users")))
			continue; /* it has no data, and no task to take along */
		if (!slice_is(json_string(json_get(v, "NodeID")), e->node_id) ||
		    is_carried_along(e, v))
			continue;
		while (set < all + count && !is_in_set(set, name))
			set++;
		if (set == all + count)
			all[count++] =
				(struct leaving_set){ v, .node_id = e->node_id,
						      .why = { "no other node takes tasks" } };
		if (rank_of(e, name) > set->rank)
			set->rank = rank_of(e, name);
		add_projects(e, v, &set->projects);
	}
	return (struct list){ all, count };
}

/* Moves sets[index] to the front, and keeps the order of the others. */
static void put_first(struct leaving_set *sets, uint32_t index)
{
	const struct leaving_set set = sets[index];

	memmove(sets + 1, sets, index * sizeof(set));
	sets[0] = set;
}

/* Returns the first set and all that projects connect with it, sorted by rank. They stand at the
 * front afterwards. */
static struct list gather_project(struct leaving_set *sets, uint32_t count)
{
	uint32_t found = 1;

	for (uint32_t i = 0; i < found; i++) {
		for (uint32_t n = found; n < count; n++) {
			if (!share_project(&sets[i].projects, &sets[n].projects))
				continue;
			put_first(sets + found, n - found);
			found++;
		}
	}
	for (uint32_t i = 1; i < found; i++) {
		uint32_t at = i;

		while (at && sets[at - 1].rank < sets[i].rank)
			at--;
		put_first(sets + at, i - at);
	}
	return (struct list){ sets, found };
}

/* First comes a node to which an earlier drain has taken a part of the project. Then the peers,
 * which have most of the data; and then the others, in turn. */
static struct strings order_targets(struct evacuation *e, const struct list *project)
{
	struct arena *a = e->cli->arena;
	const struct leaving_set *sets = project->items;
	struct strings ids = { 0 }, all = { 0 };

	for (const struct json *v = json_first(e->volumes); v; v = json_next(v)) {
		struct strings own = { 0 };

		if (!strings_have(&e->targets, json_text(a, v, "NodeID")))
			continue;
		add_projects(e, v, &own);
		for (uint32_t i = 0; i < project->count; i++) {
			if (share_project(&own, &sets[i].projects))
				ids = strings_with(a, &ids, json_text(a, v, "NodeID"));
		}
	}
	for (uint32_t i = 0; i < project->count; i++)
		ids = strings_with(a, &ids,
				   json_text(a, json_get(sets[i].volume, "Copy"), "NodeID"));
	for (uint32_t i = 1; i <= e->targets.count; i++)
		ids = strings_with(a, &ids, e->targets.items[(e->turn + i) % e->targets.count]);
	for (uint32_t i = 0; i < ids.count; i++) {
		if (*ids.items[i] && !strings_have(&all, ids.items[i]))
			all = strings_with(a, &all, ids.items[i]);
	}
	return all;
}

static const char *path_of_set(struct cli *cli, const struct leaving_set *set)
{
	const char *name = json_text(cli->arena, set->volume, "Name");

	return cli_path(cli->arena, "/swarm/volumes/%s", node_volumes_ref(cli, cli->arena, name));
}

struct awaited_set {
	struct cli *cli;
	struct leaving_set *set;
	const char *name, *path;
	int has_moved;
};

static int look_at_set(void *context, struct arena *a, struct errmsg *msg)
{
	struct awaited_set *x = context;
	const struct json *v = NULL;
	const int err = cli_get(x->cli, a, x->path, &v, msg);

	if (err < 0 || json_get(v, "Move") || json_get(v, "Arrival"))
		return err;
	x->has_moved = !slice_is(json_string(json_get(v, "NodeID")), x->set->node_id);
	x->set->node_id = json_text(x->cli->arena, v, "NodeID");
	if (x->has_moved)
		print_moved_set(x->cli, x->name, v);
	else
		errmsg_set(&x->set->why, 0, "%s", json_text(a, v, "Err"));
	return 1;
}

/* Returns 1 if the set is on that node afterwards, else 0 or ERR_UNAVAILABLE. */
static int move_set(struct evacuation *e, struct leaving_set *set, const char *to)
{
	struct cli *cli = e->cli;
	struct arena *a = cli->arena;
	struct awaited_set x = { cli, set, json_text(a, set->volume, "Name"),
				 .path = path_of_set(cli, set) };
	const struct waiting loop = { cli, look_at_set, &x, .outlasts_elections = 1,
				      .pause_ms = WAITING_PAUSE_MAX_MS };

	if (strcmp(set->node_id, to) == 0 || strings_have(&set->failed, to))
		return strcmp(set->node_id, to) == 0;
	if (cli_send(cli, "POST", arena_printf(a, "%s/move?node=%s", x.path, to), SLICE(""),
		     &set->why) == 0) {
		cli_printf(cli, CLI_ERR, "%s: moving\n", x.name);
		const int result = waiting_run(&loop, e->msg);

		if (result == 0)
			errmsg_set(e->msg, 0, "interrupted (the present move continues)");
		if (result <= 0)
			return ERR_UNAVAILABLE;
	}
	if (!x.has_moved)
		set->failed = strings_with(a, &set->failed, to);
	return x.has_moved;
}

static int is_refused(struct evacuation *e, const struct leaving_set *set, const char *to)
{
	const char *path =
		arena_printf(e->cli->arena, "%s/move?try=%s", path_of_set(e->cli, set), to);
	struct errmsg ignored = { "" };

	return strcmp(set->node_id, to) != 0 &&
	       cli_send(e->cli, "POST", path, SLICE(""), &ignored) == ERR_EXISTS;
}

/* Returns as move_set, for all sets. A set that fails goes first to the next target, so that the
 * others follow only if it has arrived. */
static int move_together(struct evacuation *e, const struct list *project, const char *to)
{
	struct leaving_set *sets = project->items;

	for (uint32_t i = 0; i < project->count && project->count > 1; i++) {
		if (is_refused(e, &sets[i], to))
			return 0;
	}
	for (uint32_t i = 0; i < project->count; i++) {
		const int result = move_set(e, &sets[i], to);

		if (result <= 0) {
			put_first(sets, i);
			return result;
		}
	}
	return 1;
}

/* No target takes all sets. Each set that is still here prefers the last set's node. */
static int move_apart(struct evacuation *e, const struct list *project,
		      const struct strings *targets)
{
	struct leaving_set *sets = project->items;
	const char *last = NULL;

	for (uint32_t i = 0; i < project->count; i++)
		last = strcmp(sets[i].node_id, e->node_id) != 0 ? sets[i].node_id : last;
	for (struct leaving_set *set = sets; set < sets + project->count; set++) {
		int result = strcmp(set->node_id, e->node_id) != 0;

		if (!result && last)
			result = move_set(e, set, last);
		for (uint32_t i = 0; i < targets->count && !result; i++)
			result = move_set(e, set, targets->items[i]);
		if (result < 0)
			return result;
		last = result ? set->node_id : last;
		if (result)
			continue;
		cli_printf(e->cli, CLI_ERR, "%s: cannot move: %s\n",
			   json_text(e->cli->arena, set->volume, "Name"), set->why.text);
		e->has_failed |= is_needed_on(set->volume, e->node_id) &&
				 slice_is(json_string(json_get(set->volume, "State")), "in use");
	}
	return 0;
}

static int move_project(struct evacuation *e, const struct list *project)
{
	const struct strings targets = order_targets(e, project);
	int result = 0;

	for (uint32_t i = 0; i < targets.count && !result; i++)
		result = move_together(e, project, targets.items[i]);
	for (uint32_t i = 0; i < e->targets.count; i++) {
		if (!strcmp(e->targets.items[i], LIST_AT(project, struct leaving_set, 0)->node_id))
			e->turn = i;
	}
	if (result)
		return result < 0 ? result : 0;
	return move_apart(e, project, &targets);
}

int node_volumes_move(struct cli *cli, const char *node_id, struct errmsg *msg)
{
	struct arena *a = cli->arena;
	struct evacuation e = { cli, node_id, .turn = 1, .msg = msg };
	struct objects nodes;
	int err = objects_list(cli, a, "/nodes", &node_table, &nodes, msg);

	if (err == 0)
		err = read_volume_list(cli, a, node_id, &e.volumes, msg);
	if (err == 0)
		err = objects_list(cli, a, "/services", &service_table, &e.services, msg);
	OBJECTS_EACH(node, n, &nodes)
		if (strcmp(n->meta.id, node_id) != 0 && objects_is_usable(n))
			e.targets = strings_with(a, &e.targets, n->meta.id);
	const struct list all = list_leaving_sets(&e);

	for (uint32_t at = 0; at < all.count && err == 0;) {
		const struct list project =
			gather_project(LIST_AT(&all, struct leaving_set, at), all.count - at);

		err = move_project(&e, &project);
		at += project.count;
	}
	return err < 0 ? err : e.has_failed;
}
