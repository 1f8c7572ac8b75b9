/* Implements drain.h. */
#include "applets/swarm/node/drain.h"
#include <string.h>
#include "applets/lib/cli/moves.h"
#include "applets/lib/cli/node_volumes.h"
#include "applets/lib/cli/waiting.h"
#include "applets/swarm/volume/move_client.h"
#include "applets/lib/model/persistent.h"

/* query: begins with the path's last part. */
static int ask_managers(struct cli *cli, const char *node, const char *query,
			const struct json **answer, struct errmsg *msg)
{
	struct arena *a = cli->arena;
	const struct cli_request r = { .path = arena_printf(
					       a, "%s/%s", cli_path(a, "/nodes/%s", node), query) };
	const int err = cli_call_shown(cli, &r, a, answer, msg);

	return err != ERR_NOT_FOUND ?
		       err :
		       errmsg_set(msg, err,
				  "the managers are older than this command: upgrade them first");
}

static int print_rows(struct cli *cli, const struct rows *rows, const char *format)
{
	const struct rows_options o = { .format = format };
	struct errmsg msg = { "" };
	enum rows_form form;
	struct buf out;

	if (rows_form(&o, &form, &msg) < 0)
		return cli_usage(cli, "%s", msg.text);
	buf_init(&out, CLI_TEXT_MAX);
	rows_write(rows, form, &out);
	const int err = rows_finish(&o, cli->arena, &out, &msg);

	if (err == 0)
		cli_write(cli, CLI_OUT, &out);
	buf_done(&out);
	return err < 0 ? cli_failed(cli, &msg) : 0;
}

/* ---- the forecast ---- */

static const struct {
	const char *name, *in_drain, *in_outage;
} fates[] = {
	{ "stops", "stops", "stops" },
	{ "blocked", "runs on", "stops" },
	{ "moves", "moves to ", "fails over to " },
	{ "elsewhere", "goes on elsewhere", "goes on elsewhere" },
};
enum { FATES = sizeof(fates) / sizeof(*fates) };

static int has_fate(const struct json *fate, const char *name)
{
	return slice_is(json_string(json_get(fate, "Fate")), name);
}

static const char *describe_fate(struct arena *a, const struct json *fate, int is_outage)
{
	for (size_t i = 0; i < FATES; i++) {
		if (has_fate(fate, fates[i].name))
			return arena_printf(a, "%s%s",
					    is_outage ? fates[i].in_outage : fates[i].in_drain,
					    json_text(a, fate, "Host"));
	}
	return json_text(a, fate, "Fate");
}

const struct json *drain_read_forecast(struct cli *cli, const char *node)
{
	struct errmsg ignored = { "" }; /* a drain needs no forecast */
	const struct json *all = NULL;

	return ask_managers(cli, node, "forecast", &all, &ignored) < 0 ? NULL : all;
}

static int is_same_fate(const struct json *a, const struct json *b)
{
	static const char *const members[] = { "Fate", "Host", "Reason" };
	int is_same = 1;

	for (size_t i = 0; i < sizeof(members) / sizeof(*members); i++)
		is_same &= slice_equal(json_string(json_get(json_get(a, "Drain"), members[i])),
				       json_string(json_get(json_get(b, "Drain"), members[i])));
	return is_same;
}

/* Prints one line for all services with the fate of s, if s is the first of them. */
static void tell_fate(struct cli *cli, const struct json *forecast, const struct json *s)
{
	struct arena *a = cli->arena;
	const char *why = json_text(a, json_get(s, "Drain"), "Reason"), *names = "";

	for (const struct json *o = json_first(forecast); o; o = json_next(o)) {
		if (!is_same_fate(o, s))
			continue;
		if (!*names && o != s)
			return;
		names = arena_printf(a, "%s%s%s", names, *names ? ", " : "",
				     json_text(a, o, "Name"));
	}
	cli_printf(cli, CLI_ERR, "%s: %s%s%s%s\n", describe_fate(a, json_get(s, "Drain"), 0), names,
		   *why ? " (" : "", why, *why ? ")" : "");
}

static void advise_moving(struct cli *cli, const struct json *forecast)
{
	const struct json *s = json_first(forecast);

	while (s && !json_is_true(json_get(json_get(s, "Drain"), "Held")))
		s = json_next(s);
	if (s)
		cli_printf(cli, CLI_ERR,
			   "With --move-volumes, a drain takes the data and the pinned services "
			   "along.\n");
}

void drain_tell(struct cli *cli, const struct json *forecast)
{
	const struct json *s = json_first(forecast);

	while (s && has_fate(json_get(s, "Drain"), "elsewhere") &&
	       !json_get(json_get(s, "Drain"), "Reason"))
		s = json_next(s);
	if (!s)
		return;
	for (size_t i = 0; i < FATES; i++) {
		for (s = json_first(forecast); s; s = json_next(s)) {
			if (has_fate(json_get(s, "Drain"), fates[i].name))
				tell_fate(cli, forecast, s);
		}
	}
	advise_moving(cli, forecast);
}

void drain_tell_rest(struct cli *cli, const struct json *forecast)
{
	for (const struct json *s = json_first(forecast); s; s = json_next(s)) {
		const struct json *fate = json_get(s, "Drain");

		if (has_fate(fate, "stops") && !json_is_true(json_get(fate, "Held")))
			tell_fate(cli, forecast, s);
	}
}

static const char *join_reasons(struct arena *a, const char *drain, const char *outage)
{
	if (!*drain || !*outage || strcmp(drain, outage) == 0)
		return *drain ? drain : outage;
	return arena_printf(a, "%s. If the host dies: %s", drain, outage);
}

int drain_print_forecast(struct cli *cli, const char *node_id, const char *format)
{
	enum { NAME, DRAIN, OUTAGE, REASON, COLUMNS };
	static const struct column columns[COLUMNS] = { { "SERVICE", "Service" },
							{ "IN A DRAIN", "Drain" },
							{ "IF THE HOST DIES", "Outage" },
							{ "REASON", "Reason" } };
	struct arena *a = cli->arena;
	struct errmsg msg = { "" };
	const struct json *all = NULL;
	struct rows rows;

	if (ask_managers(cli, node_id, "forecast", &all, &msg) < 0)
		return cli_failed(cli, &msg);
	rows_init(&rows, a, columns, COLUMNS);
	for (const struct json *s = json_first(all); s; s = json_next(s)) {
		const struct json *drain = json_get(s, "Drain"), *outage = json_get(s, "Outage");
		const char **row = rows_add(&rows);

		row[NAME] = json_text(a, s, "Name");
		row[DRAIN] = describe_fate(a, drain, 0);
		row[OUTAGE] = describe_fate(a, outage, 1);
		row[REASON] = join_reasons(a, json_text(a, drain, "Reason"),
					   json_text(a, outage, "Reason"));
	}
	const int status = print_rows(cli, &rows, format);

	if (status == 0 && !format)
		advise_moving(cli, all);
	return status;
}

/* ---- the moves ---- */

static int is_in_the_way(const struct json *move)
{
	return json_get(move, "Obstacle") && json_is_true(json_get(move, "InUse"));
}

int drain_print_moves(struct cli *cli, const char *node_id, const char *format)
{
	enum { NAME, KIND, HOST, OBSTACLE, COLUMNS };
	static const struct column columns[COLUMNS] = {
		{ "NAME", "Name" }, { "KIND", "Kind" }, { "TO", "Host" }, { "OBSTACLE", "Obstacle" }
	};
	struct errmsg msg = { "" };
	const struct json *all = NULL;
	struct rows rows;
	int is_blocked = 0;

	if (ask_managers(cli, node_id, "moves", &all, &msg) < 0)
		return cli_failed(cli, &msg);
	rows_init(&rows, cli->arena, columns, COLUMNS);
	for (const struct json *move = json_first(all); move; move = json_next(move)) {
		const char **row = rows_add(&rows);

		for (int i = 0; i < COLUMNS; i++)
			row[i] = json_text(cli->arena, move, columns[i].field);
		is_blocked |= is_in_the_way(move);
	}
	const int status = print_rows(cli, &rows, format);

	return status == 0 && is_blocked ? MOVES_DATA_STAYS : status;
}

static void tell_obstacle(struct cli *cli, const struct json *move, const char *why)
{
	cli_printf(cli, CLI_ERR, "%s: cannot move: %s\n", json_text(cli->arena, move, "Name"), why);
}

int drain_try_moves(struct cli *cli, const char *node_id, struct errmsg *msg)
{
	const struct json *all = NULL;
	int result = ask_managers(cli, node_id, "moves", &all, msg);

	for (const struct json *m = result < 0 ? NULL : json_first(all); m; m = json_next(m)) {
		if (!is_in_the_way(m))
			continue;
		tell_obstacle(cli, m, json_text(cli->arena, m, "Obstacle"));
		result = 1;
	}
	return result;
}

struct awaited_set {
	struct cli *cli;
	const char *name, *path, *node_id;
};

static void print_moved_set(struct cli *cli, const char *name, const struct json *v)
{
	const char *host = json_text(cli->arena, v, "Host");

	cli_printf(cli, CLI_ERR, "%s: is on %s\n", name, host);
	for (const struct json *m = json_first(json_get(v, "Group")); m; m = json_next(m)) {
		const char *other = arena_str(cli->arena, json_string(m));

		if (strcmp(other, name) != 0 && !persistent_is_tie(other))
			cli_printf(cli, CLI_ERR, "%s: is on %s\n", other, host);
	}
}

static int look_at_set(void *context, struct arena *a, struct errmsg *msg)
{
	const struct awaited_set *x = context;
	const struct json *v = NULL;
	const int err = cli_get(x->cli, a, x->path, &v, msg);

	if (err < 0 || json_get(v, "Move") || json_get(v, "Arrival"))
		return err;
	if (!slice_is(json_string(json_get(v, "NodeID")), x->node_id))
		return errmsg_set(msg, ERR_EXISTS, "%s",
				  json_get(v, "Err") ? json_text(a, v, "Err") :
						       "the move was cancelled");
	print_moved_set(x->cli, x->name, v);
	return 1;
}

/* Returns as move_client_run. */
static int move_set(struct cli *cli, const char *name, const char *to, struct errmsg *msg)
{
	struct arena *a = cli->arena;
	struct awaited_set x = { cli, name,
				 cli_path(a, "/swarm/volumes/%s", node_volumes_ref(cli, a, name)),
				 to };
	const struct waiting_loop loop = { cli, look_at_set, &x, .outlasts_elections = 1,
					   .pause_ms = WAITING_PAUSE_MAX_MS };
	const int err = cli_send(cli, "POST", arena_printf(a, "%s/move?node=%s", x.path, to),
				 SLICE(""), msg);

	if (err < 0)
		return err;
	cli_printf(cli, CLI_ERR, "%s: moving\n", name);
	const int result = waiting_run(&loop, msg);

	if (result == 0)
		return errmsg_set(msg, ERR_UNAVAILABLE, "interrupted (the present move continues)");
	return result < 0 ? result : 0;
}

/* Returns as move_client_run. */
static int make_move(struct cli *cli, const struct json *move, struct strings *told,
		     struct errmsg *msg)
{
	struct arena *a = cli->arena;
	struct move_client r = { cli, .project = json_text(a, move, "Name") };
	const char *to = json_text(a, move, "NodeID");

	if (!slice_is(json_string(json_get(move, "Kind")), "project"))
		return move_set(cli, r.project, to, msg);
	const int err = move_client_run(&r, to, msg);
	const struct strings services = move_client_list(&r, "Services");

	for (uint32_t i = 0; i < services.count; i++)
		*told = strings_with(a, told, services.items[i]);
	return err;
}

static const char *key_of_move(struct arena *a, const struct json *move)
{
	return arena_printf(a, "%s %s", json_text(a, move, "Kind"), json_text(a, move, "Name"));
}

/* Each round ends a move's turn, or rules out a node for it. */
int drain_move_all(struct cli *cli, const char *node_id, struct strings *told, struct errmsg *msg)
{
	struct arena *a = cli->arena;
	struct strings done = { 0 };
	const char *avoided = "", *failure = NULL; /* of the present move */

	for (;;) {
		const struct json *move = NULL;
		int err = ask_managers(cli, node_id, arena_printf(a, "moves?avoid=%s", avoided),
				       &move, msg);

		move = err < 0 ? NULL : json_first(move);
		while (move && strings_have(&done, key_of_move(a, move)))
			move = json_next(move);
		if (!move)
			return err;
		if (json_get(move, "Obstacle")) {
			tell_obstacle(cli, move,
				      failure ? failure : json_text(a, move, "Obstacle"));
		} else {
			if (failure)
				cli_printf(cli, CLI_ERR, "%s: trying another node, because %s\n",
					   json_text(a, move, "Name"), failure);
			err = make_move(cli, move, told, msg);
		}
		if (is_in_the_way(move))
			return 1;
		if (err < 0 && err != ERR_EXISTS)
			return err;
		failure = err < 0 ? arena_str(a, slice_of(msg->text)) : NULL;
		avoided = err < 0 ?
				  arena_printf(a, "%s%s,", avoided, json_text(a, move, "NodeID")) :
				  "";
		if (err == 0)
			done = strings_with(a, &done, key_of_move(a, move));
	}
}
