/* `swarmbox network doctor`: every node checks its connections to the others. Says in words what
 * they have found, or what `swarmbox doctor` has, and what to do. */
#include "applets/network/network.h"
#include "base/map.h"
#include "model/problem_causes.h"

static const struct column columns[] = {
	{ "NODE", "Node" }, { "PROBLEM", "Problem" }, { "WHAT TO DO", "Advice" },
};

struct checkup {
	struct cli *cli;
	const struct json *nodes;	/* NULL: only this host was checked */
	struct rows rows;
	struct map answered;		/* id of a node -> its struct problems, without details */
	struct map shown;		/* a check may find what the node knew already */
};

/* Returns the node with that id, or NULL. */
static const struct json *find_checked_node(const struct checkup *c, struct slice id)
{
	const struct json *node = json_first(c->nodes);

	while (node && !slice_equal(json_string(json_get(node, "ID")), id))
		node = json_next(node);
	return node;
}

static const char *host_of_id(const struct checkup *c, struct slice id)
{
	const struct json *node = find_checked_node(c, id);

	return node ? json_text(c->cli->arena, json_get(node, "Description"), "Hostname") :
		      arena_str(c->cli->arena, id);
}

/* rest: of the problem's line, after its kind. */
static void add_finding(struct checkup *c, const char *host, struct slice kind, struct slice rest)
{
	struct arena *a = c->cli->arena;
	const struct problem_words *words = problem_words(arena_str(a, kind));
	const char *subject = host_of_id(c, slice_cut(&rest, '\t')), *detail = arena_str(a, rest);
	const char *key = arena_printf(a, "%s %s %s", host, words->name, subject);
	const char **row;

	if (!kind.len || slice_is(kind, "checked") || problem_causes_need_all(words->name) ||
	    map_set(&c->shown, slice_of(key), c))
		return;
	row = rows_add(&c->rows);
	row[0] = host;
	row[1] = problem_fill(a, words->cause, subject, detail);
	row[2] = problem_fill(a, words->remedy, subject, detail);
}

static void note_problem_kind(struct checkup *c, struct slice line)
{
	struct slice id = slice_cut(&line, ' '), kind = slice_cut(&line, ' ');
	struct problems *kinds = map_get(&c->answered, id);

	if (!kinds) {
		kinds = arena_new(c->cli->arena, sizeof(*kinds));
		map_set(&c->answered, id, kinds);
	}
	problems_add(kinds, &(struct problem){
		.kind = arena_str(c->cli->arena, kind),
		.subject = arena_str(c->cli->arena, slice_cut(&line, '\t')) });
}

/* Reads the lines "NODE-ID CHECK DETAIL". A node that is down sends no packets, so the others'
 * findings about it say nothing new. */
static void read_findings(struct checkup *c, struct slice lines)
{
	struct slice rest = lines;

	while (rest.len) {
		struct slice line = slice_cut(&rest, '\n');

		if (line.len)
			note_problem_kind(c, line);
	}
	while (lines.len) {
		struct slice detail = slice_cut(&lines, '\n'), id = slice_cut(&detail, ' ');
		struct slice check = slice_cut(&detail, ' ');
		struct slice after = detail, subject = slice_cut(&after, '\t');
		const struct problem symptom = { arena_str(c->cli->arena, check),
						 arena_str(c->cli->arena, subject), NULL };

		if (!check.len || problem_causes_explain(&symptom, map_get(&c->answered, id),
							 map_get(&c->answered, subject)))
			continue;
		if (!find_checked_node(c, subject) || map_find(&c->answered, subject))
			add_finding(c, host_of_id(c, id), check, detail);
	}
	for (const struct json *node = json_first(c->nodes); node; node = json_next(node)) {
		struct slice id = json_string(json_get(node, "ID"));

		if (!map_find(&c->answered, id))
			add_finding(c, host_of_id(c, id), SLICE("down"),
				    json_string(json_get(json_get(node, "Status"), "State")));
	}
}

static void read_own_findings(struct checkup *c, struct slice lines)
{
	struct arena *a = c->cli->arena;
	struct problems own = { .changes = 0 };

	problems_read(&own, lines);
	while (lines.len) {
		struct slice detail = slice_cut(&lines, '\n'), check = slice_cut(&detail, ' ');
		struct slice after = detail, subject = slice_cut(&after, '\t');
		const struct problem symptom = { arena_str(a, check), arena_str(a, subject), NULL };

		if (!problem_causes_explain(&symptom, &own, NULL))
			add_finding(c, "this host", check, detail);
	}
	problems_done(&own);
}

static void write_findings(const struct checkup *c, struct buf *out)
{
	for (uint32_t i = 0; i < c->rows.count; i++) {
		const char **row = &c->rows.cells[i * 3];

		rows_add_text(out, row[0]);
		buf_add_str(out, ": ");
		rows_add_text(out, row[1]);
		buf_add_str(out, "\n    ");
		for (const char *at = row[2]; *at; at++) {
			buf_add_char(out, *at);
			if (at[0] == '.' && at[1] == ' ')
				buf_add_str(out, "\n   ");	/* a line for each sentence */
		}
		buf_add_char(out, '\n');
	}
	if (c->nodes)
		buf_printf(out, "%zu nodes", c->answered.count);
	else
		buf_add_str(out, "Engine, folders, disk, memory, clock and kernel");
	buf_printf(out, " checked, %u problem%s found\n", c->rows.count,
		   c->rows.count == 1 ? "" : "s");
}

/* Prints what the lines say, and returns the exit status. */
static int print_checkup(struct checkup *c, struct slice lines)
{
	struct cli *cli = c->cli;
	struct errmsg msg = { "" };
	enum rows_form form;
	struct buf out;
	int err;

	if (rows_form(cli->options, &form, &msg) < 0)
		return cli_failed(cli, &msg);
	rows_init(&c->rows, cli->arena, columns, sizeof(columns) / sizeof(columns[0]));
	map_init(&c->answered);
	(c->nodes ? read_findings : read_own_findings)(c, lines);
	buf_init(&out, CLI_TEXT_MAX);
	if (form == ROWS_TABLE)
		write_findings(c, &out);
	else
		rows_write(&c->rows, form, &out);
	err = rows_finish(cli->options, cli->arena, &out, &msg);
	if (err == 0)
		cli_write(cli, CLI_OUT, &out);
	buf_done(&out);
	for (struct map_entry *e = map_first(&c->answered); e; e = map_next(e))
		problems_done(e->value);
	map_done(&c->answered);
	map_done(&c->shown);
	return err < 0 ? cli_failed(cli, &msg) : c->rows.count ? NETWORK_UNHEALTHY : 0;
}

int network_doctor_host(struct cli *cli, struct slice lines)
{
	return print_checkup(&(struct checkup){ .cli = cli }, lines);
}

int network_doctor(struct cli *cli)
{
	struct cli_request check = { .path = "/swarm/check" };
	struct checkup c = { .cli = cli };
	struct errmsg msg = { "" };
	struct cli_answer answer;

	if (cli_get(cli, cli->arena, "/nodes", &c.nodes, &msg) < 0 ||
	    cli_call(cli, &check, cli->arena, &answer, &msg) < 0)
		return cli_failed(cli, &msg);
	return print_checkup(&c, answer.body);
}
