/* Implements drain.h. */
#include "applets/swarm/node/drain.h"
#include <string.h>
#include "applets/lib/cli/moves.h"
#include "applets/lib/cli/objects.h"
#include "applets/lib/cli/volume_query.h"
#include "applets/lib/cli/volume_ref.h"
#include "applets/lib/cli/waiting.h"
#include "applets/swarm/volume/move_client.h"
#include "applets/lib/model/answer.h"
#include "applets/lib/model/persistent.h"

/* Fetches /nodes/NODE/QUERY into a list of the table's struct. The list is empty after an error. */
static int ask_managers(struct cli *cli, const char *node, const char *query,
			const struct table *table, struct list *all, struct errmsg *msg)
{
	struct arena *a = cli->arena;
	const struct cli_request r = { .path = arena_printf(
					       a, "%s/%s", cli_path(a, "/nodes/%s", node), query) };
	const struct json *array = nullptr;
	const int err = cli_call_shown(cli, &r, a, &array, msg);

	*all = answer_decode_list(a, table, err < 0 ? nullptr : array);
	return err;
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
	const char *in_drain, *in_outage;
} outlook_words[OUTLOOK_KINDS] = {
	[OUTLOOK_STOPS] = { "stops", "stops" },
	[OUTLOOK_BLOCKED] = { "runs on", "stops" },
	[OUTLOOK_MOVES] = { "moves to ", "fails over to " },
	[OUTLOOK_ELSEWHERE] = { "goes on elsewhere", "goes on elsewhere" },
};

static const char *describe_outlook(struct arena *a, const struct outlook *o, bool is_outage)
{
	if (o->kind == OUTLOOK_OTHER)
		return answer_name(a, o->kind_text);
	return arena_printf(a, "%s%s",
			    is_outage ? outlook_words[o->kind].in_outage :
					outlook_words[o->kind].in_drain,
			    o->host);
}

struct list drain_read_forecast(struct cli *cli, const char *node)
{
	struct errmsg ignored = { "" };
	struct list all;

	/* An error is ignored, because a drain works without a forecast. */
	(void)ask_managers(cli, node, "forecast", &move_answer_forecast_table, &all, &ignored);
	return all;
}

/* Returns true if two services are printed on the same line of the forecast. The services of a
 * project share a line, and so do other services with the same outcome and reason. */
static bool shares_line(const struct forecast_answer *a, const struct forecast_answer *b)
{
	if (a->drain.kind != b->drain.kind || strcmp(a->drain.host, b->drain.host) != 0)
		return false;
	if (*a->drain.reason && *b->drain.reason && (*a->project || *b->project))
		return strcmp(a->project, b->project) == 0;
	return strcmp(a->drain.reason, b->drain.reason) == 0;
}

/* Prints one line for all services that share s's line, if s is the first of them. */
static void tell_outlook(struct cli *cli, struct list forecast, const struct forecast_answer *s)
{
	struct arena *a = cli->arena;
	const char *why = "", *names = "";
	struct strings reasons = {};

	OBJECTS_EACH(forecast_answer, other, &forecast) {
		if (!shares_line(other, s))
			continue;
		if (!*names && other != s)
			return;
		names = arena_printf(a, "%s%s%s", names, *names ? ", " : "", other->name);
		if (!strings_have(&reasons, other->drain.reason))
			why = arena_printf(a, "%s%s%s", why, *why ? "; " : "", other->drain.reason);
		reasons = strings_with(a, &reasons, other->drain.reason);
	}
	cli_printf(cli, CLI_ERR, "%s: %s%s%s%s\n", describe_outlook(a, &s->drain, false), names,
		   *why ? " (" : "", why, *why ? ")" : "");
}

static void advise_moving(struct cli *cli, struct list forecast)
{
	bool is_any_held = false;

	OBJECTS_EACH(forecast_answer, s, &forecast)
		is_any_held |= s->drain.is_held != 0;
	if (is_any_held)
		cli_printf(cli, CLI_ERR,
			   "Add --move-volumes to also move the data and the pinned services.\n");
}

static bool is_uneventful(struct list forecast)
{
	OBJECTS_EACH(forecast_answer, s, &forecast)
		if (s->drain.kind != OUTLOOK_ELSEWHERE || *s->drain.reason)
			return false;
	return true;
}

void drain_tell(struct cli *cli, struct list forecast)
{
	if (is_uneventful(forecast))
		return;
	for (int kind = OUTLOOK_STOPS; kind < OUTLOOK_KINDS; kind++)
		OBJECTS_EACH(forecast_answer, s, &forecast)
			if (s->drain.kind == kind)
				tell_outlook(cli, forecast, s);
	advise_moving(cli, forecast);
}

void drain_tell_rest(struct cli *cli, struct list forecast)
{
	OBJECTS_EACH(forecast_answer, s, &forecast)
		if (s->drain.kind == OUTLOOK_STOPS && !s->drain.is_held)
			tell_outlook(cli, forecast, s);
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
	struct list all;
	struct rows rows;

	if (ask_managers(cli, node_id, "forecast", &move_answer_forecast_table, &all, &msg) < 0)
		return cli_failed(cli, &msg);
	rows_init(&rows, a, columns, COLUMNS);
	OBJECTS_EACH(forecast_answer, s, &all) {
		const char **row = rows_add(&rows);

		row[NAME] = s->name;
		row[DRAIN] = describe_outlook(a, &s->drain, false);
		row[OUTAGE] = describe_outlook(a, &s->outage, true);
		row[REASON] = join_reasons(a, s->drain.reason, s->outage.reason);
	}
	const int status = print_rows(cli, &rows, format);

	if (status == 0 && !format)
		advise_moving(cli, all);
	return status;
}

/* ---- the moves ---- */

static bool has_target(const struct planned_move *move)
{
	return *move->node_id != '\0';
}

/* Returns true if the move blocks the drain. Data that no service uses may stay on the drained
 * node. */
static bool is_in_the_way(const struct planned_move *move)
{
	return !has_target(move) && move->is_in_use;
}

int drain_print_moves(struct cli *cli, const char *node_id, const char *format)
{
	enum { NAME, KIND, HOST, OBSTACLE, COLUMNS };
	static const struct column columns[COLUMNS] = {
		{ "NAME", "Name" }, { "KIND", "Kind" }, { "TO", "Host" }, { "OBSTACLE", "Obstacle" }
	};
	struct errmsg msg = { "" };
	struct list all;
	struct rows rows;
	int is_blocked = 0;

	if (ask_managers(cli, node_id, "moves", &move_answer_planned_table, &all, &msg) < 0)
		return cli_failed(cli, &msg);
	rows_init(&rows, cli->arena, columns, COLUMNS);
	OBJECTS_EACH(planned_move, move, &all) {
		const char **row = rows_add(&rows);

		row[NAME] = format ? move->name : volume_query_title(cli, move->name);
		row[KIND] = answer_name(cli->arena, move->kind_text);
		row[HOST] = move->host;
		row[OBSTACLE] = move->obstacle;
		is_blocked |= is_in_the_way(move);
	}
	const int status = print_rows(cli, &rows, format);

	return status == 0 && is_blocked ? MOVES_DATA_STAYS : status;
}

static void tell_obstacle(struct cli *cli, const struct planned_move *move, const char *why)
{
	cli_printf(cli, CLI_ERR, "%s: cannot move: %s\n", volume_query_title(cli, move->name), why);
}

int drain_try_moves(struct cli *cli, const char *node_id, struct errmsg *msg)
{
	struct list all;
	int result = ask_managers(cli, node_id, "moves", &move_answer_planned_table, &all, msg);

	OBJECTS_EACH(planned_move, m, &all) {
		if (!is_in_the_way(m))
			continue;
		tell_obstacle(cli, m, m->obstacle);
		result = 1;
	}
	return result;
}

struct awaited_set {
	struct cli *cli;
	const char *name, *path, *node_id;
};

static void print_moved_set(struct cli *cli, const char *name, const struct volume_answer *v)
{
	cli_printf(cli, CLI_ERR, "%s: is on %s\n", volume_query_title(cli, name), v->host);
	for (uint32_t i = 0; i < v->stored.set.count; i++) {
		const char *other = v->stored.set.items[i];

		if (strcmp(other, name) != 0 && !persistent_is_tie(other))
			cli_printf(cli, CLI_ERR, "%s: is on %s\n", volume_query_title(cli, other),
				   v->host);
	}
}

static int look_at_set(void *context, struct arena *a, struct errmsg *msg)
{
	const struct awaited_set *x = context;
	struct volume_answer v;
	const int err = volume_query_get(x->cli, a, x->path, &v, msg);

	if (err < 0 || v.stored.move || v.stored.arrival)
		return err;
	if (strcmp(v.node_id, x->node_id) != 0)
		return errmsg_set(msg, ERR_EXISTS, "%s",
				  v.stored.err ? v.stored.err : "the move was cancelled");
	print_moved_set(x->cli, x->name, &v);
	return 1;
}

/* Moves a volume, and the volumes that are always moved together with it. Returns the same values
 * as move_client_run. */
static int move_set(struct cli *cli, const char *name, const char *to, struct errmsg *msg)
{
	struct arena *a = cli->arena;
	struct awaited_set x = { cli, name, volume_ref_path(cli, a, name), to };
	const struct waiting_loop loop = { cli, look_at_set, &x, .outlasts_elections = 1,
					   .pause_ms = WAITING_PAUSE_MAX_MS };
	const int err = cli_send(cli, "POST", arena_printf(a, "%s/move?node=%s", x.path, to),
				 SLICE(""), msg);

	if (err < 0)
		return err;
	cli_printf(cli, CLI_ERR, "%s: moving\n", volume_query_title(cli, name));
	const int result = waiting_run(&loop, msg);

	if (result == 0)
		return errmsg_set(msg, ERR_UNAVAILABLE, "interrupted (the present move continues)");
	return result < 0 ? result : 0;
}

/* Returns the same values as move_client_run. */
static int make_move(struct cli *cli, const struct planned_move *move, struct strings *told,
		     struct errmsg *msg)
{
	struct move_client r = { cli, .project = move->name };

	if (move->kind != PLANNED_PROJECT)
		return move_set(cli, move->name, move->node_id, msg);
	const int err = move_client_run(&r, move->node_id, msg);

	for (uint32_t i = 0; i < r.answer.services.count; i++)
		*told = strings_with(cli->arena, told, r.answer.services.items[i]);
	return err;
}

static const char *key_of_move(struct arena *a, const struct planned_move *move)
{
	return arena_printf(a, "%d %s", move->kind, move->name);
}

static const struct planned_move *find_next_move(struct arena *a, const struct list *all,
						 const struct strings *done)
{
	OBJECTS_EACH(planned_move, move, all)
		if (!strings_have(done, key_of_move(a, move)))
			return move;
	return nullptr;
}

/* Each round either finishes one move, or rules out one target node for it. The later targets
 * depend on the earlier moves, so each round asks the managers again. */
int drain_move_all(struct cli *cli, const char *node_id, struct strings *told, struct errmsg *msg)
{
	struct arena *a = cli->arena;
	struct strings done = {};
	/* the current move's refused targets, and its last error */
	const char *avoided = "", *failure = nullptr;

	for (;;) {
		struct list all;
		int err = ask_managers(cli, node_id, arena_printf(a, "moves?avoid=%s", avoided),
				       &move_answer_planned_table, &all, msg);
		const struct planned_move *move = find_next_move(a, &all, &done);

		if (!move)
			return err;
		if (!has_target(move)) {
			tell_obstacle(cli, move, failure ? failure : move->obstacle);
		} else {
			if (failure)
				cli_printf(cli, CLI_ERR, "%s: trying another node, because %s\n",
					   volume_query_title(cli, move->name), failure);
			err = make_move(cli, move, told, msg);
		}
		if (is_in_the_way(move))
			return 1;
		/* The target has refused the move, or the move was undone. */
		if (err == ERR_EXISTS) {
			failure = arena_str(a, slice_of(msg->text));
			avoided = arena_printf(a, "%s%s,", avoided, move->node_id);
			continue;
		}
		if (err < 0)
			return err;
		done = strings_with(a, &done, key_of_move(a, move));
		avoided = "";
		failure = nullptr;
	}
}
