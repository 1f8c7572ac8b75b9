/* `swarmbox network doctor`: every node checks its connections to the others. Says in words what
 * they have found, or what `swarmbox doctor` has, and what to do. */
#include "applets/lib/cli/objects.h"
#include "applets/swarm/network/network.h"
#include "base/map.h"
#include "applets/lib/model/encryption.h"
#include "applets/lib/model/level.h"
#include "applets/lib/model/problem_causes.h"

static const struct column columns[] = {
	{ "NODE", "Node" }, { "PROBLEM", "Problem" }, { "WHAT TO DO", "Advice" },
};

struct findings {
	struct cli *cli;
	struct objects nodes;		/* zeroed: only this host was checked */
	struct rows rows;
	struct map answered;		/* id of a node -> its struct problems, without details */
	struct map shown;		/* a check may find what the node knew already */
};

/* Returns the node with that id, or NULL. */
static const struct node *find_checked_node(const struct findings *c, struct slice id)
{
	return objects_find(&c->nodes, arena_str(c->cli->arena, id));
}

static const char *host_of_id(const struct findings *c, struct slice id)
{
	const struct node *node = find_checked_node(c, id);

	return node ? node->description.hostname : arena_str(c->cli->arena, id);
}

/* rest: of the problem's line, after its kind. */
static void add_finding(struct findings *c, const char *host, struct slice kind, struct slice rest)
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

static void note_problem_kind(struct findings *c, struct slice line)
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

/* Such a finding proves that small packets arrive, and may explain the other node's silence. */
static bool is_about_large_packets(struct slice check)
{
	return slice_is(check, problem_kinds[PROBLEM_MTU].name) ||
	       slice_is(check, problem_kinds[PROBLEM_FULL_UNREACHED].name);
}

static void add_unchecked_node(struct findings *c, const struct node *n)
{
	const enum problem_kind kind =
		n->status.state == NODE_READY ? PROBLEM_UNANSWERED : PROBLEM_DOWN;

	add_finding(c, n->description.hostname, slice_of(problem_kinds[kind].name),
		    slice_of(node_state_names[n->status.state]));
}

/* Reads the lines "NODE-ID CHECK DETAIL". A node that is down sends no packets, so the others'
 * findings about it say nothing new. */
static void read_findings(struct findings *c, struct slice lines)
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
		if (!find_checked_node(c, subject) || map_find(&c->answered, subject) ||
		    is_about_large_packets(check))
			add_finding(c, host_of_id(c, id), check, detail);
	}
	OBJECTS_EACH(node, n, &c->nodes) {
		if (!map_find(&c->answered, slice_of(n->meta.id)))
			add_unchecked_node(c, n);
	}
}

static void read_own_findings(struct findings *c, struct slice lines)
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

static void write_findings(const struct findings *c, struct buf *out)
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
	if (c->nodes.items)
		buf_printf(out, "%zu nodes", c->answered.count);
	else
		buf_add_str(out, "Engine, folders, disk, memory, clock and kernel");
	buf_printf(out, " checked, %u problem%s found\n", c->rows.count,
		   c->rows.count == 1 ? "" : "s");
}

/* Prints what the lines say, and returns the exit status. */
static int print_checkup(struct findings *c, struct slice lines)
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
	(c->nodes.items ? read_findings : read_own_findings)(c, lines);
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
	return print_checkup(&(struct findings){ .cli = cli }, lines);
}

int network_doctor(struct cli *cli)
{
	struct cli_request check = { .path = "/swarm/check" };
	struct findings c = { .cli = cli };
	struct errmsg msg = { "" };
	struct cli_answer answer;

	if (objects_list(cli, cli->arena, "/nodes", &node_table, &c.nodes, &msg) < 0 ||
	    cli_call(cli, &check, cli->arena, &answer, &msg) < 0)
		return cli_failed(cli, &msg);
	return print_checkup(&c, answer.body);
}
