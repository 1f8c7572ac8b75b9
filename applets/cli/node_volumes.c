/* Implements node_volumes.h with GET /swarm/volumes (applets/manager/api/volumes.h). */
#include "applets/cli/node_volumes.h"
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
	struct cli_answer answer;
	int err = cli_call(cli, &r, a, &answer, msg);

	return err < 0 ? err : cli_parse_shown(a, answer.body, list, msg);
}

int node_volumes_read(struct cli *cli, struct arena *a, const char *node_id,
		      struct node_volumes *out, struct errmsg *msg)
{
	struct node_volumes s = { .node_id = node_id };
	int err = read_volume_list(cli, a, node_id, &s.volumes, msg);

	/* The first release lacks the route, and a swarm of its level refuses it. */
	if (err < 0 && err != ERR_NOT_FOUND && err != ERR_INVALID)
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
		const struct json *users =
			is_needed_on(v, s->node_id) ? json_get(v, "Users") : NULL;

		for (const struct json *u = json_first(users); u; u = json_next(u)) {
			uint64_t slot = 0;

			if (slice_equal(json_string(json_get(u, "ServiceID")),
					slice_of(t->service_id)) &&
			    json_to_u64(json_get(u, "Slot"), &slot) == 0 &&
			    (!slot || slot == t->slot))
				return 1;
		}
	}
	return !s->volumes;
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
		cli_printf(cli, CLI_ERR,
			   "volume %s of %s stays on %s%s%s%s: 'swarmbox volume move %s "
			   "NODE' moves it\n",
			   name, name_bound_users(a, v), json_text(a, v, "Host"), *why ? " (" : "",
			   why, *why ? ")" : "", name);
	}
}

/* Returns 1 if the holder is the home, on a removed node that an argument of the command names. */
static int is_removed_home(const struct cli *cli, const struct json *holder)
{
	int is_named = 0;

	for (int i = 0; i < cli->arg_count; i++)
		is_named |= slice_is_nocase(json_string(json_get(holder, "Host")), cli->args[i]) ||
			    slice_has_prefix(json_string(json_get(holder, "NodeID")), cli->args[i]);
	return is_named && slice_is(json_string(json_get(holder, "Standing")), "home") &&
	       slice_is(json_string(json_get(holder, "NodeState")), "removed");
}

void node_volumes_print_removed(struct cli *cli)
{
	struct arena *a = cli->arena;
	const struct json *list = NULL;
	struct errmsg ignored = { "" };

	if (read_volume_list(cli, a, NULL, &list, &ignored) < 0)
		return;
	for (const struct json *v = json_first(list); v; v = json_next(v)) {
		const char *name = json_text(a, v, "Name"), *users = name_bound_users(a, v);
		const struct json *h = json_first(json_get(v, "Holders"));

		while (h && !is_removed_home(cli, h))
			h = json_next(h);
		if (h && *users)
			cli_printf(
				cli, CLI_ERR,
				"warning: volume %s is on %s: %s waits until that host "
				"joins again, or until 'swarmbox volume forget %s' gives the data "
				"up\n",
				name, json_text(a, h, "Host"), users, name);
	}
}
