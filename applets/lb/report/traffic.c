/* Implements traffic.h. Rates are the differences between two answers, a second apart. */
#include "applets/lb/report/traffic.h"
#include "applets/lib/routes/latency.h"
#include "base/map.h"

enum { ROUTE, STATE, ACTIVE, RATE, LATENCY, REQUESTS, REFUSED, FAILED, SLOW, COLUMNS };

static const char *const formats[] = { "table", "json", NULL };

const struct option traffic_options[] = {
	{ "format", 0, OPTION_CHOICE, NULL, NULL, "Output format",
	  offsetof(struct traffic_options, format), formats },
	{ "no-stream", 0, OPTION_FLAG, NULL, NULL, "Print once, as without a terminal",
	  offsetof(struct traffic_options, no_stream), NULL },
	{ .name = NULL },
};

struct screen {
	struct arena arena;
	struct rows rows;
	struct buf text;
	struct map before;	/* a counter's name -> its last value */
	uint64_t elapsed_ms;
	int process;		/* number of the lb that the present line is from */
};

static uint64_t traffic_number(const struct json *node)
{
	uint64_t n = 0;

	(void)json_to_u64(node, &n);	/* or 0 */
	return n;
}

static const char *traffic_cell(struct screen *s, uint64_t n)
{
	return arena_printf(&s->arena, "%ju", n);
}

/* Returns how much a counter of a route, or of one of its backends, has grown. */
static uint64_t growth_of(struct screen *s, const char *route, const char *counter, uint64_t value)
{
	/* With 32 bits, the map keeps the lower half. */
	uintptr_t now = (uintptr_t)value;
	uintptr_t before = (uintptr_t)map_set(&s->before, slice_of(arena_printf(&s->arena,
		"%d %s %s", s->process, route, counter)), (void *)now);

	return now >= before ? now - before : now;
}

/* of: a route, or one of its backends. */
static const char *rate_cell(struct screen *s, const char *route, const struct json *of)
{
	const uint64_t requests = growth_of(s, route, json_text(&s->arena, of, "address"),
					    traffic_number(json_get(of, "requests")));

	return traffic_cell(s, (requests * 1000 + 500) / s->elapsed_ms);
}

/* The average is that of the last second; without a request in it, that since lb's start. */
static void add_latency_cells(struct screen *s, const struct json *route, const char **row)
{
	const struct latency all = latency_parse(json_string(json_get(route, "latency")));
	uint64_t count = growth_of(s, row[ROUTE], "count", latency_count(&all));
	uint64_t sum_ms = growth_of(s, row[ROUTE], "sum", all.sum_ms), slow = 0;

	if (!count) {
		count = latency_count(&all);
		sum_ms = all.sum_ms;
	}
	for (int i = 1; i < LATENCY_BUCKETS; i++)
		slow += latency_bounds_ms[i - 1] >= 1000 ? all.counts[i] : 0;
	row[LATENCY] = count ? traffic_cell(s, sum_ms / count) : "-";
	row[SLOW] = traffic_cell(s, slow);
}

static void add_route_rows(struct screen *s, const struct json *route)
{
	const struct json *backends = json_get(route, "backends"), *b;
	const char *name = json_text(&s->arena, route, "route"), **row = rows_add(&s->rows);
	uint64_t active = 0;
	unsigned up = 0, class = 1;

	for (b = json_first(backends); b; b = json_next(b)) {
		active += traffic_number(json_get(b, "active"));
		up += slice_is(json_string(json_get(b, "state")), "up") ||
		      slice_is(json_string(json_get(b, "state")), "backup");
	}
	row[ROUTE] = name;
	row[STATE] = arena_printf(&s->arena, "%u/%zu up", up, json_count(backends));
	row[ACTIVE] = traffic_cell(s, active);
	row[RATE] = rate_cell(s, name, route);
	add_latency_cells(s, route, row);
	row[REQUESTS] = traffic_cell(s, traffic_number(json_get(route, "requests")));
	for (b = json_first(json_get(route, "responses")); b; b = json_next(b), class++)
		row[class < 5 ? REFUSED : FAILED] = traffic_cell(s, traffic_number(b));
	for (b = json_first(backends); b; b = json_next(b)) {
		row = rows_add(&s->rows);
		row[ROUTE] =
			arena_printf(&s->arena, " \\_ %s %.12s", json_text(&s->arena, b, "address"),
				     json_text(&s->arena, b, "task"));
		row[STATE] = json_text(&s->arena, b, "state");
		row[ACTIVE] = traffic_cell(s, traffic_number(json_get(b, "active")));
		row[RATE] = rate_cell(s, name, b);
		row[REQUESTS] = traffic_cell(s, traffic_number(json_get(b, "requests")));
		row[FAILED] = traffic_cell(s, traffic_number(json_get(b, "failures")));
	}
}

static void add_totals_line(struct screen *s, const struct json *totals)
{
	const char *before = "; errors:";

	s->process++;
	buf_printf(&s->text, "connections: %ju open, %ju accepted; retries: %ju",
		   traffic_number(json_get(totals, "connections")),
		   traffic_number(json_get(totals, "accepted")),
		   traffic_number(json_get(totals, "retries")));
	for (const struct json *e = json_first(json_get(totals, "errors")); e; e = json_next(e)) {
		buf_printf(&s->text, "%s %ju %.*s", before, traffic_number(e),
			   SLICE_SHOWN(json_key(e)));
		before = ",";
	}
	buf_add_str(&s->text, "\n\n");
}

static void draw_traffic(struct screen *s, struct slice lines, int as_json)
{
	static const struct column columns[COLUMNS] = { { "ROUTE", "" },  { "STATE", "" },
							{ "ACTIVE", "" }, { "REQ/S", "" },
							{ "AVG MS", "" }, { "REQUESTS", "" },
							{ "4XX", "" },	  { "FAILED", "" },
							{ "OVER 1S", "" } };
	const struct json *root;

	rows_init(&s->rows, &s->arena, columns, COLUMNS);
	s->process = 0;
	while (lines.len) {
		struct slice line = json_shown(&s->arena, slice_cut(&lines, '\n'), 0);

		if (json_parse(&s->arena, line, &root, NULL) < 0)
			continue;
		if (as_json) {
			buf_add_slice(&s->text, line);
			buf_add_char(&s->text, '\n');
		} else if (json_get(root, "route")) {
			add_route_rows(s, root);
		} else {
			add_totals_line(s, root);
		}
	}
	if (!as_json)
		rows_write(&s->rows, ROWS_TABLE, &s->text);
	arena_done(&s->arena);
}

int traffic_show(struct cli *cli, int (*ask)(struct buf *out))
{
	const struct traffic_options *o = cli->options;
	int as_json = o->format.value != 0, answers, is_shown;
	int streams = cli->out_is_tty && o->no_stream <= 0 && !as_json;
	struct screen s = { .process = 0 };
	uint64_t last_ms = 0;
	struct buf lines;

	arena_init(&s.arena);
	map_init(&s.before);
	buf_init(&s.text, CLI_TEXT_MAX);
	buf_init(&lines, CLI_TEXT_MAX);
	do {
		answers = ask(&lines);
		is_shown = answers && (last_ms || as_json);
		s.elapsed_ms = (cli->now_ms(cli) - last_ms) | 1;
		last_ms += s.elapsed_ms;
		draw_traffic(&s, buf_slice(&lines), as_json);
		if (is_shown && streams)
			cli_printf(cli, CLI_OUT | CLI_RAW, "\033[H\033[J");
		if (is_shown)
			cli_write(cli, CLI_OUT, &s.text);
		buf_done(&s.text);
		buf_done(&lines);
	} while (answers && (streams || !is_shown) && !cli->wait(cli, 1000));
	map_done(&s.before);
	return answers ? 0 : cli_fail(cli, "no lb answers on this host: start one, or ask as root");
}
