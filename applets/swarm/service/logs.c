/* `service logs`: chooses the tasks, and names them before their lines. */
#include "applets/lib/cli/absent_logs.h"
#include "applets/lib/cli/log_reader.h"
#include "applets/lib/cli/objects.h"
#include "applets/lib/cli/request_printer.h"
#include "applets/lib/cli/rows.h"
#include "applets/swarm/service/service.h"
#include "docker/docker.h"
#include "applets/lib/model/task.h"

#define FLAG(letter_, name_, member, help_) \
	{ name_, letter_, OPTION_FLAG, NULL, NULL, help_, \
	  offsetof(struct service_logs_flags, member), NULL }

const struct option service_logs_options[] = {
	FLAG(0, "details", details, "Also print what log options such as labels and env add"),
	FLAG('f', "follow", follow, "Follow the log output"),
	{ "format", 0, OPTION_CHOICE, NULL, NULL, REQUEST_PRINTER_FORMAT_HELP,
	  offsetof(struct service_logs_flags, format), request_printer_formats },
	FLAG(0, "no-resolve", no_resolve, "Print IDs instead of names"),
	FLAG(0, "no-task-ids", no_task_ids, "Do not print task IDs"),
	FLAG(0, "no-trunc", no_trunc, "Do not truncate the output"),
	FLAG(0, "raw", raw, "Print only the lines"),
	FLAG(0, "requests", requests, REQUEST_PRINTER_HELP),
	{ "since", 0, OPTION_STRING, "time", NULL,
	  "Print lines since a time (2026-01-02T13:23:37Z) or duration (42m)",
	  offsetof(struct service_logs_flags, since), NULL },
	{ "tail", 'n', OPTION_STRING, "number", "all",
	  "Number of lines from the end, for each task",
	  offsetof(struct service_logs_flags, tail), NULL },
	FLAG('t', "timestamps", timestamps, "Print the time of each line"),
	{ "until", 0, OPTION_STRING, "time", NULL, "Print lines before such a time",
	  offsetof(struct service_logs_flags, until), NULL },
	{ .name = NULL },
};

struct logs {
	struct cli *cli;
	const struct service_logs_flags *flags;
	const char *service;		/* its name */
	int64_t until_ns;		/* 0: no limit */
};

/* Returns the object at path, for printing; NULL on any error. */
static const struct json *look_up(struct logs *l, const char *path)
{
	struct cli_request r = { .path = path };
	const struct json *object;
	struct errmsg ignored = { "" };

	return cli_call_shown(l->cli, &r, l->cli->arena, &object, &ignored) < 0 ? NULL : object;
}

/* Returns "web.1.k2j...@node    | ". */
static char *head_of(struct logs *l, const char *task_id, const char *node_id)
{
	struct arena *a = l->cli->arena;
	const struct json *node;
	const char *where = rows_id(a, node_id, l->flags->no_trunc), *id = "", *dot = "";
	struct task t;
	struct node n;

	objects_decode(a, &task_table, look_up(l, cli_path(a, "/tasks/%s", task_id)), &t);
	node = l->flags->no_resolve > 0 ? NULL : look_up(l, cli_path(a, "/nodes/%s", node_id));
	objects_decode(a, &node_table, node, &n);
	if (node)
		where = n.description.hostname;
	if (l->flags->no_task_ids <= 0) {
		id = rows_id(a, task_id, l->flags->no_trunc);
		dot = ".";
	}
	if (t.slot)
		return arena_printf(a, "%s.%llu%s%s@%s    | ", l->service,
			(unsigned long long)t.slot, dot, id, where);
	return arena_printf(a, "%s.%s%s%s@%s    | ", l->service, node_id, dot, id, where);
}

static void add_word(struct buf *out, struct slice word)
{
	buf_add_slice(out, word);
	buf_add_char(out, ' ');
}

static int begin_service_line(void *context, const struct log_line *line, struct buf *out)
{
	struct logs *l = context;
	struct log_task *t = line->task;

	if (l->until_ns && line->time_ns >= l->until_ns)
		return 0;
	if (l->flags->timestamps > 0)
		add_word(out, line->stamp);
	if (l->flags->raw <= 0) {
		t->own = t->own ? t->own : head_of(l, t->id, t->node_id);
		buf_add_str(out, t->own);
	}
	/* As in Docker, --raw keeps the swarm's own details. */
	if (l->flags->details > 0 && l->flags->raw > 0)
		buf_printf(out, "%.*s%s" LABEL_NODE_ID "=%s," LABEL_SERVICE_ID "=%s," LABEL_TASK_ID
			   "=%s ", SLICE_ARGS(line->attributes), line->attributes.len ? "," : "",
			   t->node_id, t->service_id, t->id);
	else if (l->flags->details > 0 && line->attributes.len)
		add_word(out, line->attributes);
	return line->stream == LOGMUX_STDERR ? CLI_ERR : CLI_OUT;
}

/* The service or task that the argument names. */
struct source {
	const char *path;	/* of its logs, before further parameters */
	const char *filter;	/* for its tasks: "service=ID" */
	const char *name;
	const char *service_id;	/* NULL: it is a task */
};

static int find_source(struct cli *cli, struct source *from, struct errmsg *msg)
{
	struct arena *a = cli->arena;
	const char *name = cli->args[0];
	struct service s;
	struct task t;
	int err = objects_get(cli, a, cli_path(a, "/services/%s", name), &service_table, &s, msg);

	if (err == 0) {
		from->path = arena_printf(a, "/swarm/logs?services=%s&", s.meta.id);
		from->filter = arena_printf(a, "service=%s", s.meta.id);
		from->name = s.spec.name;
		from->service_id = s.meta.id;
		return 0;
	}
	/* If it is not a task either, keep the message about the service. */
	if (err != ERR_NOT_FOUND ||
	    objects_get(cli, a, cli_path(a, "/tasks/%s", name), &task_table, &t, NULL) < 0)
		return err;
	from->path = arena_printf(a, "/tasks/%s/logs?", t.meta.id);
	from->filter = arena_printf(a, "id=%s", t.meta.id);
	from->name = t.service_id ? t.service_id : "";
	if (objects_get(cli, a, cli_path(a, "/services/%s", from->name), &service_table, &s,
			NULL) == 0)
		from->name = s.spec.name;
	return 0;
}

int service_logs_run(struct cli *cli)
{
	const struct service_logs_flags *f = cli->options;
	struct logs l = { .cli = cli, .flags = f };
	struct log_reader reader = { .cli = cli, .context = &l, .begin_line = begin_service_line };
	struct source from = {};
	struct errmsg msg = { "" };
	const char *since = "", *path;
	int err;

	if (log_reader_check_tail(f->tail, &msg) < 0 ||
	    (f->since && cli_time(cli, f->since, &since, &msg) < 0) ||
	    (f->until && log_reader_parse_until(cli, f->until, &l.until_ns, &msg) < 0))
		return cli_usage(cli, "%s", msg.text);
	if (f->format.given && f->requests <= 0)
		return cli_usage(cli, "--format needs --requests");
	if (find_source(cli, &from, &msg) < 0)
		return cli_failed(cli, &msg);
	if (f->requests > 0 && !from.service_id)
		return cli_usage(cli, "--requests needs a service, and %s is a task", cli->args[0]);
	if (f->requests > 0)
		return request_printer_run(cli, &(struct request_choice){ from.service_id, NULL,
			f->since, f->until, f->tail, f->follow > 0, f->format.value != 0 });
	l.service = from.name;
	path = arena_printf(cli->arena, "%s%s", from.path,
		cli_path(cli->arena, "since=%s&tail=%s", since, f->tail ? f->tail : ""));
	err = absent_logs_print(&reader, path, f->follow > 0,
		&(struct absent_logs_choice){ .filters = { &from.filter, 1 } }, &msg);
	log_reader_done(&reader);
	return err < 0 ? cli_failed(cli, &msg) : 0;
}
