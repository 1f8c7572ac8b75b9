/* `compose events`: asks the engine of each node that has had a task of the project for its recent
 * events, and prints them in order of time. Each request to a node begins at the time where its
 * last answer ended, so no event is lost while a node is unreachable. */
#include <stdlib.h>
#include <string.h>

#include "applets/lib/cli/resolve.h"
#include "applets/stack/compose/project_containers.h"
#include "base/cron.h"
#include "base/timefmt.h"

/* SETTLE_MS: how far the requests stay behind the clock, because an engine stores an event a little
 * after its timestamp */
enum { PERIOD_MS = 500, SETTLE_MS = 200 };

struct node_position {
	int64_t since_ns;
	int is_silent;
};

struct engine_event {
	int64_t ns;
	const struct json *json;
};

struct event_reader {
	struct containers c;
	struct strings keys;
	const char *zone; /* this computer's time zone */
	struct map nodes; /* id -> struct node_position */
	int64_t since_ns;
	struct arena look;
	struct list tasks, events; /* allocated in the arena `look` */
};

static int read_event_time(struct cli *cli, const char *text, int64_t *ns)
{
	if (text &&
	    (cli_time(cli, text, &text, NULL) < 0 || slice_to_fixed(slice_of(text), 9, ns) < 0))
		return cli_usage(cli, "\"%s\" is not a time such as 2026-01-02T13:23:37Z or 42m",
				 text);
	return 0;
}

static void read_nodes_events(struct event_reader *reader, const char *id, struct node_position *n,
			      int64_t until_ns)
{
	struct cli *cli = reader->c.project.cli;
	struct arena *a = &reader->look;
	const struct cli_request r = { .path = arena_printf(
					       a, "%s?since=%jd.%09jd&until=%jd.%09jd",
					       cli_path(a, "/nodes/%s/events", id),
					       n->since_ns / SECOND_NS, n->since_ns % SECOND_NS,
					       until_ns / SECOND_NS, until_ns % SECOND_NS) };
	struct cli_answer answer;
	struct engine_event e;

	if (until_ns < n->since_ns)
		return;
	const int err = cli_call(cli, &r, a, &answer, &reader->c.msg);

	if (err < 0 && !n->is_silent)
		cli_printf(cli, CLI_ERR, "warning: events are missing: %s\n", reader->c.msg.text);
	n->is_silent = err < 0;
	if (err < 0)
		return;
	n->since_ns = until_ns + 1;
	while (answer.body.len) {
		if (cli_parse_shown(a, slice_cut(&answer.body, '\n'), &e.json, NULL) < 0 ||
		    json_to_i64(json_get(e.json, "timeNano"), &e.ns) < 0 ||
		    !slice_is(json_string(json_get(e.json, "Type")), "container"))
			continue;
		reader->events.items =
			arena_grow(a, reader->events.items, reader->events.count, sizeof(e));
		*LIST_AT(&reader->events, struct engine_event, reader->events.count++) = e;
	}
}

/* Returns an event's attributes without Docker's and swarmbox's labels, and with the container's
 * name as Compose would show it. */
static struct labels shown_attributes(struct event_reader *reader, const struct json *all)
{
	struct arena *a = &reader->look;
	const char *name = json_text(a, all, PROJECT_CONTAINER_LABEL);
	struct labels shown = { NULL, 0 };

	for (const struct json *m = json_first(all); m; m = json_next(m))
		if (!slice_has_prefix(json_key(m), "com.docker.") &&
		    !slice_has_prefix(json_key(m), "swarmbox."))
			shown = labels_with(a, &shown, arena_str(a, json_key(m)),
					    arena_str(a, json_string(m)));
	if (!*name)
		name = arena_printf(a, "%s-%s-%s", reader->c.project.name,
				    json_text(a, all, PROJECT_SERVICE_LABEL),
				    json_text(a, all, PROJECT_LABELS "container-number"));
	return labels_with(a, &shown, "name", name);
}

/* Returns the local time in the form of RFC 3339. */
static const char *format_local_time(struct event_reader *reader, int64_t ns)
{
	const int64_t offset_s = cron_zone_offset(slice_of(reader->zone), ns);
	const int64_t minutes = (offset_s < 0 ? -offset_s : offset_s) / 60;
	char time[TIME_TEXT_MAX];

	time_format(ns + offset_s * SECOND_NS, time);
	if (!offset_s)
		return arena_str(&reader->look, slice_of(time));
	return arena_printf(&reader->look, "%.*s%c%02jd:%02jd", (int)strcspn(time, "Z"), time,
			    offset_s < 0 ? '-' : '+', minutes / 60, minutes % 60);
}

static void write_event(struct event_reader *reader, const struct engine_event *e, struct buf *out)
{
	const struct containers_options *o = reader->c.project.cli->options;
	const struct json *actor = json_get(e->json, "Actor"), *all = json_get(actor, "Attributes");
	const struct labels shown = shown_attributes(reader, all);
	const char *key = json_text(&reader->look, all, PROJECT_SERVICE_LABEL);
	const char *action = json_text(&reader->look, e->json, "Action"),
		   *id = json_text(&reader->look, actor, "ID");
	const char *time = format_local_time(reader, e->ns);
	struct json_writer w;

	if (slice_is(json_string(json_get(all, PROJECT_ONE_OFF_LABEL)), "True") ||
	    !slice_is(json_string(json_get(all, PROJECT_NAME_LABEL)), reader->c.project.name) ||
	    (reader->keys.count && !strings_have(&reader->keys, key)))
		return;
	if (o->json > 0) {
		json_begin(&w, out);
		json_open_object(&w);
		json_put_str(&w, "action", action);
		model_write_labels(&w, "attributes", &shown);
		json_printf(&w, "'id':%s,'service':%s,'time':%s,'type':'container'", id, key, time);
		json_close_object(&w);
	} else {
		buf_printf(out, "%.10s %.8s.%06jd container %s %s (", time,
			   time + strlen("2026-01-02T"), e->ns % SECOND_NS / 1000, action, id);
		for (uint32_t i = 0; i < shown.count; i++)
			buf_printf(out, "%s%s=%s", i ? ", " : "", shown.items[i].key,
				   shown.items[i].value);
		buf_add_char(out, ')');
	}
	buf_add_char(out, '\n');
}

static int compare_events(const void *a, const void *b)
{
	const struct engine_event *x = a, *y = b;

	return (x->ns > y->ns) - (x->ns < y->ns);
}

static int print_period(struct event_reader *reader, int64_t until_ns)
{
	struct cli *cli = reader->c.project.cli;
	struct buf out;

	arena_reset(&reader->look);
	reader->events = (struct list){ NULL, 0 };
	if (project_tasks(&reader->c.project, &reader->look, TASKS_ALL, &reader->tasks,
			  &reader->c.msg) < 0)
		return cli_failed(cli, &reader->c.msg);
	for (uint32_t i = 0; i < reader->tasks.count; i++) {
		const struct slice id = slice_of(LIST_AT(&reader->tasks, struct task, i)->node_id);

		if (!id.len || map_get(&reader->nodes, id))
			continue;
		struct node_position *n = arena_new(cli->arena, sizeof(*n));

		n->since_ns = reader->since_ns;
		map_set(&reader->nodes, id, n);
	}
	for (struct map_entry *e = map_first(&reader->nodes); e; e = map_next(e))
		read_nodes_events(reader, arena_str(&reader->look, e->key), e->value, until_ns);
	if (reader->events.count)
		qsort(reader->events.items, reader->events.count, sizeof(struct engine_event),
		      compare_events);
	buf_init(&out, CLI_TEXT_MAX);
	for (uint32_t i = 0; i < reader->events.count; i++)
		write_event(reader, LIST_AT(&reader->events, struct engine_event, i), &out);
	cli_write(cli, CLI_OUT, &out);
	buf_done(&out);
	return 0;
}

int compose_events_run(struct cli *cli)
{
	const struct containers_options *o = cli->options;
	struct event_reader reader = { .keys = project_arguments(cli),
				       .zone = resolve_local_zone(cli),
				       .since_ns = o->until ? SECOND_NS : cli->wall_ns(cli) };
	int64_t end_ns = INT64_MAX, ns;
	int status;

	if (read_event_time(cli, o->since, &reader.since_ns) ||
	    read_event_time(cli, o->until, &end_ns))
		return CLI_USAGE;
	if (project_containers_find(cli, &reader.keys, 0, &reader.c) < 0)
		return cli_failed(cli, &reader.c.msg);
	arena_init(&reader.look);
	map_init(&reader.nodes);
	do {
		ns = cli->wall_ns(cli) - SETTLE_MS * MS_NS;
		status = print_period(&reader, ns < end_ns ? ns : end_ns);
		if (status == 0 && ns < end_ns && cli->wait(cli, PERIOD_MS))
			status = PROJECT_INTERRUPTED;
	} while (status == 0 && ns < end_ns);
	map_done(&reader.nodes);
	arena_done(&reader.look);
	return status;
}
