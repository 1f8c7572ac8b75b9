/* `swarmbox top`: shows GET /swarm/view in a terminal. Each refresh turns the objects into rows of
 * text; keys only choose, sort and filter these rows. */
#include <stdlib.h>
#include "applets/lib/model/health_answer.h"
#include "applets/swarm/commands.h"
#include "base/map.h"
#include "base/timefmt.h"

enum { NODES, SERVICES, TASKS, TABS };
enum {
	TOP_COLUMNS = 7,
	TOP_CELL_MAX = 40,	/* characters, except in the last column */
	TOP_MARGIN = 5,		/* lines of the screen that show no row */
	TOP_FILTER_MAX = 80,
	TOP_REFRESH_MS = 2000,
};

/* Parameters of the terminal's SGR (ECMA-48, 8.3.117). */
enum look { PLAIN, BOLD, FAINT, INVERSE = 7, RED = 31, GREEN, YELLOW };

static const char *const headings[TABS] = {
	"NODE\tSTATE\tCPU\tMEMORY\tDISK\tROLE\tAVAILABILITY",
	"SERVICE\tREPLICAS\tMODE\tIMAGE\tPORTS\tCHANGED\tUPDATE",
	"TASK\tSTATE\tNODE\tIMAGE\tID\tCHANGED\tERROR",
};

struct top_row {
	const char *cells[TOP_COLUMNS];
	const char *text;		/* all cells, for the filter */
	const char *parents[TASKS];	/* names of a task's node and service */
	const char *key;		/* what the rows are sorted by */
	int64_t age_s;
	enum look look;
};

struct top {
	struct cli *cli;
	struct arena arena;		/* of one refresh */
	struct top_row *rows[TABS];
	int counts[TABS];
	const char *status;		/* the line about the health */
	enum look status_look;
	int tab, column, is_reversed, cursor, first, is_typing, page;
	const char *chosen;		/* name in the row at the cursor, or NULL */
	const char *parent;		/* show only the tasks of this node or service, or NULL */
	int parent_tab;
	struct buf filter;
};

/* ---- rows ---- */

static int64_t number_in(const struct json *node)
{
	int64_t n = 0;

	(void)json_to_i64(node, &n);	/* else 0 */
	return n;
}

static void split_cells(struct arena *a, struct top_row *row)
{
	struct slice rest = slice_of(row->text);

	for (int i = 0; i < TOP_COLUMNS; i++)
		row->cells[i] = arena_str(a, slice_cut(&rest, '\t'));
}

static void describe_top_node(struct arena *a, const struct json *o, struct top_row *row)
{
	const struct json *last = json_first(json_get(o, "load"));
	const char *load = last ? "" : "\t\t\t", *state = json_text(a, o, "state");

	while (last && json_next(last))
		last = json_next(last);
	for (const struct json *e = json_first(last); e; e = json_next(e))
		load = arena_printf(a, "%s%3jd%%\t", load, number_in(e));
	row->look = strcmp(state, "ready") == 0 ? PLAIN : RED;
	row->text = arena_printf(a, "%s\t%s\t%s%s\t%s", json_text(a, o, "name"), state, load,
				 json_text(a, o, "role"), json_text(a, o, "availability"));
}

static void describe_service(struct arena *a, const struct json *o, const char *ago,
			     struct top_row *row)
{
	int64_t running = number_in(json_get(o, "running"));
	int64_t desired = number_in(json_get(o, "desired"));
	int64_t done = number_in(json_get(o, "completed"));
	int64_t due = desired - (strcmp(json_text(a, o, "mode"), "replicated") == 0 ? done : 0);
	const struct json *port = json_first(json_get(o, "ports"));
	const char *ports = "";

	for (; port && strlen(ports) < TOP_CELL_MAX; port = json_next(port))
		ports = arena_printf(a, "%s%jd ", ports,
				     number_in(json_get(port, "PublishedPort")));
	row->look = running + number_in(json_get(o, "stopped")) >= due ? PLAIN :
		    running ? YELLOW : RED;
	row->text = arena_printf(a, "%s\t%jd/%jd%s\t%s\t%s\t%s\t%s\t%s", json_text(a, o, "name"),
				 running, due, done ? arena_printf(a, ", %jd done", done) : "",
				 json_text(a, o, "mode"),
				 json_text(a, o, "image"), ports, ago, json_text(a, o, "update"));
}

static void describe_top_task(struct arena *a, const struct json *o, const char *ago,
			      const struct map *names, struct top_row *row)
{
	const char *state = json_text(a, o, "state"), *error = json_text(a, o, "error");
	int64_t slot = number_in(json_get(o, "slot"));

	for (int i = NODES; i < TASKS; i++) {
		const char *name = map_get(names, json_string(json_get(o, i ? "service" : "node")));

		row->parents[i] = name ? name : "-";
	}
	row->look = *error ? RED : !number_in(json_get(o, "active")) ? FAINT :
		    strcmp(state, "running") == 0 ? PLAIN : YELLOW;
	row->text = arena_printf(a, "%s%s%.0jd\t%s\t%s\t%s\t%.12s\t%s\t%s", row->parents[SERVICES],
				 slot ? "." : "", slot, state, row->parents[NODES],
				 json_text(a, o, "image"), json_text(a, o, "id"), ago, error);
}

static void describe_health(struct top *t, const struct json *object)
{
	struct arena *a = &t->arena;
	const struct health_answer health = health_answer_decode(a, object);
	const struct problem_answer *p = health.problems.count ? health.problems.items : NULL;

	t->status_look = !p ? GREEN : health.summary.status != SEVERITY_OK ? RED : YELLOW;
	t->status = !p ? arena_printf(a, "All is well: %s.", health.summary.text) :
		arena_printf(a, "Problem 1 of %u: %s", health.problems.count, p->text);
}

/* names: id -> name of the nodes and services so far. */
static void add_top_row(struct top *t, const struct json *o, struct map *names)
{
	int64_t now_ns = t->cli->wall_ns(t->cli), at_ns = number_in(json_get(o, "changed")) * MS_NS;
	struct arena *a = &t->arena;
	const char *type = json_text(a, o, "type"), *ago = rows_ago(a, at_ns, now_ns);
	int tab = !strcmp(type, "node") ? NODES : !strcmp(type, "service") ? SERVICES : TASKS;
	struct top_row *row;

	if (strcmp(type, "swarm") == 0)
		describe_health(t, json_get(o, "health"));
	if (tab == TASKS && !json_get(o, "slot"))
		return;
	t->rows[tab] = arena_grow(a, t->rows[tab], (size_t)t->counts[tab], sizeof(*row));
	row = &t->rows[tab][t->counts[tab]++];
	row->age_s = (now_ns - at_ns) / SECOND_NS;
	if (tab == NODES)
		describe_top_node(a, o, row);
	else if (tab == SERVICES)
		describe_service(a, o, ago, row);
	else
		describe_top_task(a, o, ago, names, row);
	split_cells(a, row);
	if (tab != TASKS)
		map_set(names, json_string(json_get(o, "id")), (void *)(uintptr_t)row->cells[0]);
}

static int refresh_top(struct top *t, struct errmsg *msg)
{
	struct arena *a = &t->arena;
	struct cli_answer answer;
	int err = ERR_UNAVAILABLE;
	struct map names;

	arena_reset(a);
	memset(t->counts, 0, sizeof(t->counts));
	for (int stale = 0; stale < 2 && err == ERR_UNAVAILABLE; stale++)
		err = cli_call(t->cli, &(struct cli_request){ .timeout_ms = 2 * TOP_REFRESH_MS,
			.path = arena_printf(a, "/swarm/view?tasks=%d%s", t->tab == TASKS,
					     stale ? "&stale" : "") }, a, &answer, msg);
	t->status = msg->text;
	t->status_look = RED;
	map_init(&names);
	while (err == 0 && answer.body.len) {
		const struct json *o;

		err = cli_parse_shown(a, slice_cut(&answer.body, '\n'), &o, msg);
		if (err == 0)
			add_top_row(t, o, &names);
	}
	map_done(&names);
	return err;
}

/* ---- the screen ---- */

static int compare_top_rows(const void *a, const void *b)
{
	const struct top_row *left = a, *right = b;
	int order = rows_compare_names(left->key, right->key);

	if (!order && left->age_s != right->age_s)
		return left->age_s < right->age_s ? -1 : 1;
	return order ? order : strcmp(left->text, right->text);
}

/* Sorts the rows that match to the front, and returns their number. */
static int choose_top_rows(struct top *t, const struct top_row *heading)
{
	int count = 0, by_age = strcmp(heading->cells[t->column], "CHANGED") == 0;
	struct top_row *rows = t->rows[t->tab];

	for (int i = 0; i < t->counts[t->tab]; i++) {
		struct top_row row = rows[i];

		if (!strstr(row.text, buf_str(&t->filter)) ||
		    (t->parent && strcmp(row.parents[t->parent_tab], t->parent) != 0))
			continue;
		row.key = by_age ? "" : row.cells[t->column];
		rows[i] = rows[count];
		rows[count++] = row;
	}
	if (count)
		qsort(rows, (size_t)count, sizeof(*rows), compare_top_rows);
	return count;
}

/* Without a terminal (page 0), writes plain text. */
static void write_top_row(const struct top *t, const struct top_row *row, const int *widths,
			  int is_inverse, struct buf *out)
{
	if (t->page)
		buf_printf(out, "\033[%d%sm", row->look, is_inverse ? ";7" : "");
	for (int i = 0; i < TOP_COLUMNS; i++)
		buf_printf(out, "%-*.*s", widths[i] + 3, i < TOP_COLUMNS - 1 ?
			   widths[i] : ERRMSG_MAX,
			   row->cells[i]);
	buf_add_str(out, t->page ? "\033[m\r\n" : "\n");
}

static void write_top_table(struct top *t, struct buf *out)
{
	struct top_row heading = { .text = headings[t->tab], .look = BOLD },
	*rows = t->rows[t->tab];
	int count, widths[TOP_COLUMNS] = { 0 };

	split_cells(&t->arena, &heading);
	count = choose_top_rows(t, &heading);
	if (t->page)
		heading.cells[t->column] = arena_printf(&t->arena, "%s %c",
							heading.cells[t->column],
							t->is_reversed ? 'v' : '^');
	for (int i = 0; i < (count + 1) * TOP_COLUMNS; i++) {
		const struct top_row *row = i / TOP_COLUMNS < count ?
			&rows[i / TOP_COLUMNS] : &heading;
		int width = (int)strnlen(row->cells[i % TOP_COLUMNS], TOP_CELL_MAX);

		if (width > widths[i % TOP_COLUMNS])
			widths[i % TOP_COLUMNS] = width;
	}
	t->cursor = t->cursor < 0 || !count ? 0 : t->cursor >= count ? count - 1 : t->cursor;
	if (t->first <= t->cursor - t->page)
		t->first = t->cursor - t->page + 1;
	if (t->first > t->cursor)
		t->first = t->cursor;
	t->chosen = NULL;
	write_top_row(t, &heading, widths, 0, out);
	for (int i = t->first; i < count && (!t->page || i < t->first + t->page); i++) {
		const struct top_row *row = &rows[t->is_reversed ? count - 1 - i : i];

		if (i == t->cursor)
			t->chosen = row->cells[0];
		write_top_row(t, row, widths, i == t->cursor, out);
	}
}

/* Prints the lines over the former ones, empties `lines`, and goes to the screen's last line. */
static void replace_screen(struct cli *cli, struct buf *lines)
{
	cli_printf(cli, CLI_OUT | CLI_RAW, "\033[H");
	for (struct slice rest = buf_slice(lines); rest.len;) {
		const struct slice line = slice_cut(&rest, '\n');

		cli_printf(cli, CLI_OUT | CLI_RAW, "\033[K");
		cli_printf(cli, CLI_OUT, "%.*s\n", SLICE_ARGS(line));
	}
	cli_printf(cli, CLI_OUT | CLI_RAW, "\033[J\033[999H");
	buf_reset(lines);
}

static void draw_top(struct top *t, struct buf *out)
{
	uint64_t height = 0, width;

	(void)t->cli->window(t->cli, &height, &width);	/* else the usual height */
	t->page = (height > TOP_MARGIN ? (int)height : 24) - TOP_MARGIN;
	buf_reset(out);
	buf_printf(out, "\033[1mswarmbox  \033[0;%dm 1 Nodes \033[0;%dm 2 Services "
		   "\033[0;%dm 3 Tasks \033[m %s\r\n\033[%dm%s\033[m\r\n\r\n",
		   t->tab == NODES ? INVERSE : PLAIN, t->tab == SERVICES ? INVERSE : PLAIN,
		   t->tab == TASKS ? INVERSE : PLAIN, t->parent ? t->parent : "", t->status_look,
		   t->status);
	write_top_table(t, out);
	replace_screen(t->cli, out);
	buf_printf(out, "%s%s%s", t->is_typing || t->filter.len ? "Filter: " :
		   "\033[2mEnter tasks   Esc back   / filter   Left Right sort   r reverse   q quit"
		   "\033[m", buf_str(&t->filter), t->is_typing ? "_" : "");
	cli_write(t->cli, CLI_OUT, out);
}

/* ---- keys ---- */

static void open_tab(struct top *t, int tab, const char *parent)
{
	t->parent = parent ? arena_str(t->cli->arena, slice_of(parent)) : NULL;
	t->parent_tab = t->tab;
	t->tab = tab;
	t->cursor = t->column = t->is_reversed = t->is_typing = 0;
	buf_reset(&t->filter);
}

static void take_top_key(struct top *t, int key)
{
	if (key == '\033')
		open_tab(t, t->parent && !t->filter.len ? t->parent_tab : t->tab, NULL);
	else if (t->is_typing && (key == '\177' || key == '\b'))
		t->filter.len -= t->filter.len > 0;
	else if (t->is_typing && key >= ' ' && key <= '~')
		buf_add(&t->filter, &(char){ (char)key }, t->filter.len < TOP_FILTER_MAX);
	else if (key == '/' || (t->is_typing && key == '\r'))
		t->is_typing = key == '/';
	else if (key == '\r' && t->tab != TASKS && t->chosen)
		open_tab(t, TASKS, t->chosen);
	else if (key == '\t' || (key >= '1' && key < '1' + TABS))
		open_tab(t, key == '\t' ? (t->tab + 1) % TABS : key - '1', NULL);
	else if (key == CLI_KEY_LEFT || key == CLI_KEY_RIGHT)
		t->column = (t->column + (key == CLI_KEY_LEFT ? TOP_COLUMNS - 1 : 1)) % TOP_COLUMNS;
	else if (key == 'r')
		t->is_reversed ^= 1;
	else
		t->cursor += (key == CLI_KEY_DOWN || key == 'j') -
			(key == CLI_KEY_UP || key == 'k') +
			     ((key == CLI_KEY_PAGE_DOWN) - (key == CLI_KEY_PAGE_UP)) * t->page;
}

static void interact_top(struct top *t, struct buf *out, struct errmsg *msg)
{
	struct cli *cli = t->cli;
	uint64_t refreshed_ms = cli->now_ms(cli);
	int key = cli->read_key(cli, 0);

	while (key >= 0 && (key != 'q' || t->is_typing)) {
		int tab = t->tab;

		take_top_key(t, key);
		if (!key || tab != t->tab || cli->now_ms(cli) >= refreshed_ms + TOP_REFRESH_MS) {
			(void)refresh_top(t, msg);	/* the status shows an error */
			refreshed_ms = cli->now_ms(cli);
		}
		draw_top(t, out);
		key = cli->read_key(cli, TOP_REFRESH_MS);
	}
	(void)cli->pass_input(cli, NULL, NULL);		/* cannot fail */
}

static int run_top(struct cli *cli)
{
	uint64_t height, width;
	int is_live = cli->out_is_tty && cli->window(cli, &height, &width), err;
	struct top t = { .cli = cli, .tab = is_live ? SERVICES : TASKS };
	struct errmsg msg = { "" };
	struct buf out;

	buf_init(&out, CLI_TEXT_MAX);
	buf_init(&t.filter, CLI_TEXT_MAX);
	err = refresh_top(&t, &msg);
	if (err == 0 && is_live) {
		interact_top(&t, &out, &msg);
	} else if (err == 0) {
		buf_printf(&out, "%s\n", t.status);
		for (t.tab = NODES; t.tab < TABS; t.tab++) {
			buf_add_char(&out, '\n');
			write_top_table(&t, &out);
		}
		cli_write(cli, CLI_OUT, &out);
	}
	buf_done(&out);
	buf_done(&t.filter);
	arena_done(&t.arena);
	return err < 0 ? cli_failed(cli, &msg) : 0;
}

const struct command top_commands[] = {
	{ .name = "", .summary = "Show nodes, services and tasks, live", .arguments = "",
	  .run = run_top },
	{ .name = NULL },
};
