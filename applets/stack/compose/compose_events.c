/* `compose events`: asks the engine of each node that has had a task of the project for its recent
 * events, and prints them in order of time. Each node's periods follow each other without a gap, so
 * a node that was away catches up. */
#include <stdlib.h>
#include <string.h>

#include "applets/lib/cli/resolve.h"
#include "applets/stack/compose/project_containers.h"
#include "base/cron.h"
#include "base/timefmt.h"

enum { PERIOD_MS = 500, SETTLE_MS = 200 }; /* an engine stores an event a little after its time */

struct journal_node {
	int64_t since_ns;
	int is_silent;
};

struct journal_event {
	int64_t ns;
	const struct json *json;
};

struct journal {
	struct containers c;
	struct strings keys;
	const char *zone; /* of this computer */
	struct map nodes; /* id -> struct journal_node */
	int64_t since_ns;
	struct arena look;
	struct list tasks, events; /* in `look` */
};

static int read_journal_time(struct cli *cli, const char *text, int64_t *ns)
{
	if (text &&
	    (cli_time(cli, text, &text, NULL) < 0 || slice_to_fixed(slice_of(text), 9, ns) < 0))
		return cli_usage(cli, "\"%s\" is not a time such as 2026-01-02T13:23:37Z or 42m",
				 text);
	return 0;
}

static void read_nodes_events(struct journal *j, const char *id, struct journal_node *n,
			      int64_t until_ns)
{
	struct cli *cli = j->c.project.cli;
	struct arena *a = &j->look;
	const struct cli_request r = { .path = arena_printf(
					       a, "%s?since=%jd.%09jd&until=%jd.%09jd",
					       cli_path(a, "/nodes/%s/events", id),
					       n->since_ns / SECOND_NS, n->since_ns % SECOND_NS,
					       until_ns / SECOND_NS, until_ns % SECOND_NS) };
	struct cli_answer answer;
	struct journal_event e;

	if (until_ns < n->since_ns)
		return;
	const int err = cli_call(cli, &r, a, &answer, &j->c.msg);

	if (err < 0 && !n->is_silent)
		cli_printf(cli, CLI_ERR, "warning: events are missing: %s\n", j->c.msg.text);
	n->is_silent = err < 0;
	if (err < 0)
		return;
	n->since_ns = until_ns + 1;
	while (answer.body.len) {
		if (cli_parse_shown(a, slice_cut(&answer.body, '\n'), &e.json, NULL) < 0 ||
		    json_to_i64(json_get(e.json, "timeNano"), &e.ns) < 0 ||
		    !slice_is(json_string(json_get(e.json, "Type")), "container"))
			continue;
		j->events.items = arena_grow(a, j->events.items, j->events.count, sizeof(e));
		*LIST_AT(&j->events, struct journal_event, j->events.count++) = e;
	}
}

/* Returns the attributes without our labels, and with Compose's name. */
static struct labels shown_attributes(struct journal *j, const struct json *all)
{
	struct arena *a = &j->look;
	const char *name = json_text(a, all, PROJECT_CONTAINER_LABEL);
	struct labels shown = { NULL, 0 };

	for (const struct json *m = json_first(all); m; m = json_next(m))
		if (!slice_has_prefix(json_key(m), "com.docker.") &&
		    !slice_has_prefix(json_key(m), "swarmbox."))
			shown = labels_with(a, &shown, arena_str(a, json_key(m)),
					    arena_str(a, json_string(m)));
	if (!*name)
		name = arena_printf(a, "%s-%s-%s", j->c.project.name,
				    json_text(a, all, PROJECT_SERVICE_LABEL),
				    json_text(a, all, PROJECT_LABELS "container-number"));
	return labels_with(a, &shown, "name", name);
}

/* Returns the local time in the form of RFC 3339. */
static const char *format_local_time(struct journal *j, int64_t ns)
{
	const int64_t offset_s = cron_zone_offset(slice_of(j->zone), ns);
	const int64_t minutes = (offset_s < 0 ? -offset_s : offset_s) / 60;
	char time[TIME_TEXT_MAX];

	time_format(ns + offset_s * SECOND_NS, time);
	if (!offset_s)
		return arena_str(&j->look, slice_of(time));
	return arena_printf(&j->look, "%.*s%c%02jd:%02jd", (int)strcspn(time, "Z"), time,
			    offset_s < 0 ? '-' : '+', minutes / 60, minutes % 60);
}

static void write_journal_event(struct journal *j, const struct journal_event *e, struct buf *out)
{
	const struct containers_options *o = j->c.project.cli->options;
	const struct json *actor = json_get(e->json, "Actor"), *all = json_get(actor, "Attributes");
	const struct labels shown = shown_attributes(j, all);
	const char *key = json_text(&j->look, all, PROJECT_SERVICE_LABEL);
	const char *action = json_text(&j->look, e->json, "Action"),
		   *id = json_text(&j->look, actor, "ID");
	const char *time = format_local_time(j, e->ns);
	struct json_writer w;

	if (slice_is(json_string(json_get(all, PROJECT_ONE_OFF_LABEL)), "True") ||
	    !slice_is(json_string(json_get(all, PROJECT_NAME_LABEL)), j->c.project.name) ||
	    (j->keys.count && !strings_have(&j->keys, key)))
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

static int compare_journal_events(const void *a, const void *b)
{
	const struct journal_event *x = a, *y = b;

	return (x->ns > y->ns) - (x->ns < y->ns);
}

static int print_journal_period(struct journal *j, int64_t until_ns)
{
	struct cli *cli = j->c.project.cli;
	struct buf out;

	arena_reset(&j->look);
	j->events = (struct list){ NULL, 0 };
	if (project_tasks(&j->c.project, &j->look, TASKS_ALL, &j->tasks, &j->c.msg) < 0)
		return cli_failed(cli, &j->c.msg);
	for (uint32_t i = 0; i < j->tasks.count; i++) {
		const struct slice id = slice_of(LIST_AT(&j->tasks, struct task, i)->node_id);

		if (!id.len || map_get(&j->nodes, id))
			continue;
		struct journal_node *n = arena_new(cli->arena, sizeof(*n));

		n->since_ns = j->since_ns;
		map_set(&j->nodes, id, n);
	}
	for (struct map_entry *e = map_first(&j->nodes); e; e = map_next(e))
		read_nodes_events(j, arena_str(&j->look, e->key), e->value, until_ns);
	if (j->events.count)
		qsort(j->events.items, j->events.count, sizeof(struct journal_event),
		      compare_journal_events);
	buf_init(&out, CLI_TEXT_MAX);
	for (uint32_t i = 0; i < j->events.count; i++)
		write_journal_event(j, LIST_AT(&j->events, struct journal_event, i), &out);
	cli_write(cli, CLI_OUT, &out);
	buf_done(&out);
	return 0;
}

int compose_events_run(struct cli *cli)
{
	const struct containers_options *o = cli->options;
	struct journal j = { .keys = project_arguments(cli),
			     .zone = resolve_local_zone(cli),
			     .since_ns = o->until ? SECOND_NS : cli->wall_ns(cli) };
	int64_t end_ns = INT64_MAX, ns;
	int status;

	if (read_journal_time(cli, o->since, &j.since_ns) ||
	    read_journal_time(cli, o->until, &end_ns))
		return CLI_USAGE;
	if (project_containers_find(cli, &j.keys, 0, &j.c) < 0)
		return cli_failed(cli, &j.c.msg);
	arena_init(&j.look);
	map_init(&j.nodes);
	do {
		ns = cli->wall_ns(cli) - SETTLE_MS * MS_NS;
		status = print_journal_period(&j, ns < end_ns ? ns : end_ns);
		if (status == 0 && ns < end_ns && cli->wait(cli, PERIOD_MS))
			status = PROJECT_INTERRUPTED;
	} while (status == 0 && ns < end_ns);
	map_done(&j.nodes);
	arena_done(&j.look);
	return status;
}
