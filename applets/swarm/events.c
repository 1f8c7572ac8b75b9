/* `swarmbox events`: prints the stream of GET /events. */
#include "applets/lib/cli/format.h"
#include "applets/swarm/commands.h"
#include "base/timefmt.h"

struct events_options {
	struct rows_options rows;
	const char *times[2];
};

struct event_reader {
	struct cli *cli;
	struct buf in;
	struct errmsg msg;	/* why an event cannot be printed */
};

/* "state.old" and "state.new" become "state=old->new". */
static void write_event_line(struct arena *a, const struct json *event, struct buf *out)
{
	const struct json *actor = json_get(event, "Actor"), *all = json_get(actor, "Attributes");
	const char *name = json_text(a, all, "name");
	char time[TIME_TEXT_MAX];
	int64_t ns = 0;

	(void)json_to_i64(json_get(event, "timeNano"), &ns);	/* else 0 */
	time_format(ns, time);
	buf_printf(out, "%.19sZ  %-8s %-7s %s", time, json_text(a, event, "Type"),
		   json_text(a, event, "Action"), *name ? name : json_text(a, actor, "ID"));
	for (const struct json *e = json_first(all); e; e = json_next(e)) {
		char *key = arena_str(a, json_key(e)), *end = strrchr(key, '.');
		const char *old = "";

		if (strcmp(key, "name") == 0 || (end && strcmp(end, ".old") == 0))
			continue;
		if (end && strcmp(end, ".new") == 0) {
			*end = '\0';
			old = json_text(a, all, arena_printf(a, "%s.old", key));
		}
		buf_printf(out, "  %s=%s%s%s", key, old, *old ? "->" : "",
			   arena_str(a, json_string(e)));
	}
	buf_add_char(out, '\n');
}

static int print_events(void *context, struct slice bytes)
{
	struct event_reader *r = context;
	const char *format = ((const struct rows_options *)r->cli->options)->format;
	struct slice rest;
	struct arena a;
	struct buf out;
	int err;

	buf_add_slice(&r->in, bytes);
	err = r->in.failed;
	arena_init(&a);
	buf_init(&out, CLI_TEXT_MAX);
	for (rest = buf_slice(&r->in); err == 0 && slice_find(rest, '\n') < rest.len;) {
		const struct json *event;

		err = cli_parse_shown(&a, slice_cut(&rest, '\n'), &event, &r->msg);
		if (err == 0 && format && strcmp(format, "table") != 0)
			err = format_object(&a, strcmp(format, "json") == 0 ? "{{json .}}" : format,
					    event, &out, &r->msg);
		else if (err == 0)
			write_event_line(&a, event, &out);
	}
	buf_consume(&r->in, r->in.len - rest.len);
	cli_write(r->cli, CLI_OUT, &out);
	buf_done(&out);
	arena_done(&a);
	return err || r->cli->has_lost_output;
}

/* Without a filter for the type or the scope, takes all events of the swarm, also those of
 * tasks. */
static struct strings event_filters(struct arena *a, struct strings filters)
{
	struct slice all = SLICE("scope=swarm type=node type=service type=task type=network "
				 "type=secret type=config");

	for (uint32_t i = 0; i < filters.count; i++) {
		if (cli_same_key(filters.items[i], "type") ||
		    cli_same_key(filters.items[i], "scope"))
			return filters;
	}
	while (all.len)
		filters = strings_with(a, &filters, arena_str(a, slice_cut(&all, ' ')));
	return filters;
}

static int run_events(struct cli *cli)
{
	const struct events_options *o = cli->options;
	const struct strings filters = event_filters(cli->arena, o->rows.filter);
	struct event_reader r = { .cli = cli };
	const char *times[2] = { "", "" };
	struct errmsg msg = { "" };
	struct cli_answer answer;
	struct buf path;
	int err;

	for (int i = 0; i < 2; i++) {
		if (o->times[i] && cli_time(cli, o->times[i], &times[i], NULL) < 0)
			return cli_usage(cli, "\"%s\" is neither a time nor a duration",
					 o->times[i]);
	}
	buf_init(&path, CLI_TEXT_MAX);
	buf_init(&r.in, CLI_TEXT_MAX);
	buf_printf(&path, "/events?since=%s&until=%s", times[0], times[1]);
	err = cli_filters(&path, &filters, NULL, &msg);
	if (err == 0)
		err = cli_call(cli, &(struct cli_request){ .path = buf_str(&path),
			.piece = print_events, .context = &r }, cli->arena, &answer, &msg);
	buf_done(&path);
	buf_done(&r.in);
	return r.msg.text[0] ? cli_failed(cli, &r.msg) : err < 0 ? cli_failed(cli, &msg) : 0;
}

static const struct option events_options[] = {
	ROWS_FILTER, ROWS_FORMAT,
	{ "since", 0, OPTION_STRING, "TIME", NULL, "Begin at this time, or this long ago (10m)",
	  offsetof(struct events_options, times[0]), NULL },
	{ "until", 0, OPTION_STRING, "TIME", NULL, "End at this time (0s: now)",
	  offsetof(struct events_options, times[1]), NULL },
	{ .name = NULL },
};

const struct command events_commands[] = {
	{ .name = "", .summary = "Print what happens in the swarm", .arguments = "",
	  .example = "--since 1h --filter type=service",
	  .options = events_options, .size = sizeof(struct events_options), .run = run_events },
	{ .name = NULL },
};
