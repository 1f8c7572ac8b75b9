/* `swarmbox audit`: lists who has done what, from GET /swarm/audit. */
#include "applets/lib/cli/author.h"
#include "applets/swarm/commands.h"

enum { DAYS_MAX = 10000 };

struct audit_options {
	struct rows_options rows;
	const char *since, *until;
	struct option_number tail;
};

static void add_table_row(struct arena *a, const struct json *e, const char **row)
{
	const char *via = json_text(a, e, "Via"), *name = json_text(a, e, "Author");

	if (strcmp(via, author_via_names[AUTHOR_USER]) != 0 && !author_is_person(name, via))
		name = arena_printf(a, "%s %s", via, name);
	*row++ = arena_printf(a, "%.19sZ", json_text(a, e, "Time"));
	*row++ = author_describe(a, name, json_text(a, e, "Claimed"));
	*row++ = json_text(a, e, "Action");
	*row++ = json_text(a, e, "Object");
	*row = json_text(a, e, "Result");
}

static int write_audit_log(struct cli *cli, const struct json *array, enum rows_form form,
			   struct buf *out, struct errmsg *msg)
{
	enum { IN_TABLE = 5, TEXTS = 8 };
	static const struct column columns[TEXTS + 1] = {
		{ "TIME", "Time" },	  { "AUTHOR", "Author" }, { "ACTION", "Action" },
		{ "OBJECT", "Object" },	  { "RESULT", "Result" }, { "VIA", "Via" },
		{ "CLAIMED", "Claimed" }, { "STACK", "Stack" },	  { "NUMBER", "Number" },
	};
	struct arena *a = cli->arena;
	struct rows rows;

	(void)msg;
	rows_init(&rows, a, columns, form == ROWS_TABLE ? IN_TABLE : TEXTS + 1);
	rows.json_columns = 1U << TEXTS;
	for (const struct json *e = json_first(array); e; e = json_next(e)) {
		const char **row = rows_add(&rows);
		uint64_t number = 0;

		if (form == ROWS_TABLE) {
			add_table_row(a, e, row);
			continue;
		}
		for (int i = 0; i < TEXTS; i++)
			row[i] = json_text(a, e, columns[i].field);
		(void)json_to_u64(json_get(e, "Number"), &number); /* else 0 */
		row[TEXTS] = arena_printf(a, "%ju", number);
	}
	rows_write(&rows, form, out);
	return 0;
}

/* Like cli_time, but also accepts days, as in 7d, and a date. A date begins at midnight UTC,
 * because the table shows UTC. */
static int read_audit_time(struct cli *cli, const char *text, const char **out)
{
	struct slice rest = slice_of(text);
	uint64_t days;

	if (slice_to_u64(slice_cut(&rest, 'd'), DAYS_MAX, &days) == 0 && rest.data && !rest.len)
		text = arena_printf(cli->arena, "%juh", 24 * days);
	else if (strlen(text) == strlen("2026-01-02") && text[4] == '-')
		text = arena_printf(cli->arena, "%sT00:00:00Z", text);
	return cli_time(cli, text, out, NULL);
}

/* Translates filters for Compose commands. The log records the stack requests that those commands
 * send. */
static void translate_actions(const struct strings *filters)
{
	static const char *const actions[][2] = {
		{ "action=down", "action=stack rm" },
		{ "action=compose down", "action=stack rm" },
		{ "action=compose up", "action=stack deploy" },
		{ "action=compose rollback", "action=stack rollback" },
	};

	for (uint32_t i = 0; i < filters->count; i++)
		for (size_t k = 0; k < sizeof(actions) / sizeof(*actions); k++)
			if (strcmp(filters->items[i], actions[k][0]) == 0)
				filters->items[i] = actions[k][1];
}

static int run_audit(struct cli *cli)
{
	static const char *const keys[] = { "action", "author", "object", "stack", "via", NULL };
	const struct audit_options *o = cli->options;
	const char *since = "", *until = "", *tail = "";

	if (o->since && read_audit_time(cli, o->since, &since) < 0)
		return cli_usage(
			cli,
			"--since: \"%s\" must be as in 42m, 7d, 2026-01-02 or 2026-01-02T13:23:37Z",
			o->since);
	if (o->until && read_audit_time(cli, o->until, &until) < 0)
		return cli_usage(
			cli,
			"--until: \"%s\" must be as in 42m, 7d, 2026-01-02 or 2026-01-02T13:23:37Z",
			o->until);
	if (o->tail.given)
		tail = arena_printf(cli->arena, "%jd", o->tail.value);
	translate_actions(&o->rows.filter);
	return cli_list(
		cli,
		cli_path(cli->arena, "/swarm/audit?since=%s&until=%s&tail=%s", since, until, tail),
		keys, write_audit_log);
}

static const struct option audit_options[] = {
	ROWS_OPTION('f', "filter", OPTION_LIST, filter, "filter",
		    "Show only what matches author=, action=, object=, stack= or via="),
	ROWS_FORMAT,
	{ "since", 0, OPTION_STRING, "TIME", NULL, "Begin at this time, or this long ago (10m, 7d)",
	  offsetof(struct audit_options, since), NULL },
	{ "tail", 'n', OPTION_COUNT, NULL, NULL, "Show only this many of the newest entries",
	  offsetof(struct audit_options, tail), NULL },
	{ "until", 0, OPTION_STRING, "TIME", NULL, "End at this time, or this long ago",
	  offsetof(struct audit_options, until), NULL },
	{ .name = NULL },
};

const struct command audit_commands[] = {
	{ .name = "",
	  .summary = "List who has changed the swarm, run a command in a task, exported data or "
		     "read a key",
	  .arguments = "",
	  .example = "--since 24h --filter stack=shop",
	  .options = audit_options,
	  .size = sizeof(struct audit_options),
	  .run = run_audit,
	  .shows = 1 },
	{ .name = NULL },
};
