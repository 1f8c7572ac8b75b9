/* `compose logs`: one stream for all services, with Compose's names before the lines. */
#include <string.h>

#include "applets/lib/cli/absent_logs.h"
#include "applets/lib/cli/log_reader.h"
#include "applets/lib/cli/request_printer.h"
#include "applets/stack/compose/commands.h"
#include "applets/stack/compose/project/project.h"
#include "applets/lib/model/in_place.h"

struct writer {
	const char *name; /* "web-1", or its container_name */
	int is_hidden;
	int64_t printed_ns[LOGMUX_STREAMS]; /* the time of the last printed line of each stream */
};

struct printer {
	struct project *project;
	const struct logs_options *o;
	const struct logs_watch *watch;
	struct list tasks; /* struct task: the project's tasks when the command began */
	int64_t until_ns;
	uint64_t watched_ms;
	size_t width; /* width of the longest name */
	uint32_t hidden_count; /* number of tasks whose log lines are not printed */
	int is_over, is_repeat;
};

static const struct service *find_stored_by_id(const struct project *p, const char *id)
{
	for (uint32_t i = 0; id && i < p->service_count; i++)
		if (strcmp(p->services[i].meta.id, id) == 0)
			return &p->services[i];
	return NULL;
}

/* Returns the name that precedes a task's log lines. s is NULL if the service is gone. */
static const char *name_of_writer(const struct project *p, const struct service *s,
				  const struct task *t)
{
	if (s && labels_get(&s->spec.labels, PROJECT_CONTAINER_LABEL))
		return project_container_name(p, s, t);
	return project_task_name(p->cli->arena, s ? project_key_of(p, s) : "", t);
}

/* Returns true for an ended task whose replica has another container by now. */
static bool is_task_replaced(const struct condition *c, const struct task *t)
{
	return !task_is_active(t) && task_is_dead(t) && in_place_is_set(&t->spec) && c->current &&
	       task_is_active(c->current) && task_has_begun(c->current);
}

static struct writer *name_writer(struct printer *x, const struct log_task *from)
{
	struct cli *cli = x->project->cli;
	struct arena *a = cli->arena;
	struct writer *w = arena_new(a, sizeof(*w));
	const struct task *known = project_find_task(&x->tasks, from->id);
	struct errmsg ignored = { "" };
	struct task t = { .slot = 0 };
	const struct service *s;

	if (!x->watch && !find_stored_by_id(x->project, from->service_id))
		/* if this fails, the log line lacks the service's name */
		(void)project_read_swarm(x->project, &ignored);
	s = find_stored_by_id(x->project, from->service_id);
	if (known)
		t = *known;
	else /* if this fails, the log line lacks the replica's number */
		(void)objects_get(cli, a, cli_path(a, "/tasks/%s", from->id), &task_table, &t,
				  NULL);
	t.node_id = from->node_id;
	const struct condition c = project_slot(&x->tasks, &t);

	w->name = name_of_writer(x->project, s, &t);
	x->width = strlen(w->name) > x->width ? strlen(w->name) : x->width;
	if (known && known == c.replacement && !x->watch)
		w->name = arena_printf(a, "%s (new)", w->name);
	if (known && is_task_replaced(&c, known)) {
		if (cli->out_is_tty)
			w->name = arena_printf(a, "%s (replaced)", w->name);
		w->is_hidden = x->o->tail && strcmp(x->o->tail, "all") != 0;
		if (w->is_hidden && cli->err_is_tty && !x->hidden_count++)
			cli_printf(cli, CLI_ERR,
				   "Omit --tail to see the logs of replaced containers, too\n");
	}
	if (x->o->index.value && (uint64_t)x->o->index.value != t.slot)
		w->is_hidden = 1;
	return w;
}

static int begin_project_line(void *context, const struct log_line *line, struct buf *out)
{
	struct printer *x = context;

	if (!line->task->own)
		line->task->own = name_writer(x, line->task);
	struct writer *w = line->task->own;

	if (w->is_hidden || (x->until_ns && line->time_ns >= x->until_ns))
		return 0;
	if (x->is_repeat && line->time_ns <= w->printed_ns[line->stream])
		return 0;
	w->printed_ns[line->stream] = line->time_ns;
	if (x->o->no_prefix <= 0) {
		buf_add_str(out, w->name);
		while (out->len < x->width)
			buf_add_char(out, ' ');
		buf_add_str(out, "  | ");
	}
	if (x->o->timestamps > 0) {
		buf_add_slice(out, line->stamp);
		buf_add_char(out, ' ');
	}
	return x->watch && line->stream == LOGMUX_STDERR ? CLI_ERR : CLI_OUT;
}

static bool is_watch_over(void *context)
{
	struct printer *x = context;
	struct cli *cli = x->project->cli;

	if (x->watch && cli->now_ms(cli) >= x->watched_ms + LOG_READER_IDLE_MS) {
		x->is_over = x->watch->is_over(x->watch->context);
		x->watched_ms = cli->now_ms(cli);
	}
	return x->is_over;
}

/* Returns the path of the services' stream. Sets the printer's width, and gives the filters that
 * select the services' tasks. */
static const char *choose_stream(struct printer *x, const struct list *services, const char *since,
				 struct strings *filters)
{
	const struct project *p = x->project;
	struct arena *a = p->cli->arena;
	const char *ids = "";

	for (uint32_t i = 0; i < services->count; i++) {
		const struct service *s = *LIST_AT(services, const struct service *, i);
		size_t width = strlen(name_of_writer(p, s, &(struct task){ .slot = 1 }));

		ids = arena_printf(a, "%s%s%s", ids, i ? "," : "", s->meta.id);
		*filters = strings_with(a, filters, arena_printf(a, "service=%s", s->meta.id));
		x->width = width > x->width ? width : x->width;
	}
	return cli_path(a, "/swarm/logs?services=%s&since=%s&tail=%s", ids, since,
			x->o->tail ? x->o->tail : "");
}

/* Prints the logs for the `logs` command. */
static int print_requested(struct printer *x, struct log_reader *reader, const char *path,
			   const struct strings *filters, struct errmsg *msg)
{
	struct cli *cli = x->project->cli;
	const struct absent_logs_choice choice = { *filters, (uint64_t)x->o->index.value };
	const bool follows = x->o->follow > 0;

	if (choice.slot)
		path = arena_printf(cli->arena, "%s&shown-slot=%ju", path, choice.slot);
	/* If the command names no service, also follow the services that are added to the project
	 * later. */
	if (follows && !cli->arg_count)
		path = arena_printf(cli->arena, "%s&project=%s", path, x->project->name);
	return absent_logs_print(reader, path, follows, &choice, msg);
}

/* Prints the logs for a command in the foreground, such as `up`. It is an error if the stream ends
 * before x->watch says so. */
static int print_watched(struct printer *x, struct log_reader *reader, const char *path,
			 struct errmsg *msg)
{
	struct cli *cli = x->project->cli;
	const int err = log_reader_print(reader, path, x->o->follow > 0, msg);

	if (err < 0)
		return err;
	if (!x->is_over)
		return errmsg_set(msg, ERR_UNAVAILABLE, "%s",
				  cli->has_lost_output ? "the logs cannot be printed" :
							 "the manager has ended the logs");
	/* After Ctrl-C, return at once, without reading the log's last lines. */
	if (cli->wait(cli, 0))
		return 0;
	/* A task's last lines may still be on their way, so the log is read once more. */
	x->is_repeat = 1;
	(void)log_reader_print(reader, path, false, msg); /* may fail: the containers may be gone */
	return 0;
}

int compose_logs_print(struct project *p, const struct list *services, const struct logs_options *o,
		       const struct logs_watch *watch, struct errmsg *msg)
{
	struct printer x = { .project = p, .o = o, .watch = watch };
	struct log_reader reader = { p->cli, &x, begin_project_line, .is_over = is_watch_over };
	struct strings filters = {};
	const char *since = "";

	if (o->since && cli_time(p->cli, o->since, &since, msg) < 0)
		return ERR_INVALID;
	if (o->until && log_reader_parse_until(p->cli, o->until, &x.until_ns, msg) < 0)
		return ERR_INVALID;
	const char *path = choose_stream(&x, services, since, &filters);

	/* If this fails, name_writer requests each task separately. */
	(void)project_tasks(p, p->cli->arena, TASKS_ALL, &x.tasks, msg);
	const int err = watch ? print_watched(&x, &reader, path, msg) :
				print_requested(&x, &reader, path, &filters, msg);

	log_reader_done(&reader);
	return err;
}

static int check_log_index(const struct project *p, const struct list *services, uint64_t index,
			   struct errmsg *msg)
{
	const struct service *const *all = services->items;
	struct list tasks;

	if (project_tasks(p, p->cli->arena, TASKS_ALL, &tasks, msg) < 0)
		return ERR_IO;
	for (uint32_t i = 0; i < services->count; i++)
		for (const struct task *t = NULL; project_next_task(&tasks, all[i], &t);)
			if (t->slot == index)
				return 0;
	return errmsg_set(msg, ERR_NOT_FOUND, "no container #%ju: see 'swarmbox compose ps -a'",
			  index);
}

static int print_project_requests(const struct project *p, const struct list *services)
{
	const struct logs_options *o = p->cli->options;
	struct request_choice choice = { "",
					 p->cli->arg_count ? nullptr : p->name,
					 o->since,
					 o->until,
					 o->tail,
					 o->follow > 0,
					 o->format.value != 0 };

	for (uint32_t i = 0; i < services->count; i++)
		choice.service_ids =
			arena_printf(p->cli->arena, "%s%s%s", choice.service_ids, i ? "," : "",
				     (*LIST_AT(services, const struct service *, i))->meta.id);
	return request_printer_run(p->cli, &choice);
}

int compose_logs_run(struct cli *cli)
{
	const struct logs_options *o = cli->options;
	struct strings keys = project_arguments(cli);
	struct errmsg msg = { "" };
	struct list services;
	struct project p;

	if (log_reader_check_tail(o->tail, &msg) < 0)
		return cli_usage(cli, "%s", msg.text);
	if (o->format.given && o->requests <= 0)
		return cli_usage(cli, "--format needs --requests");
	if (o->index.value && o->requests > 0)
		return cli_usage(cli,
				 "--requests shows the requests of all replicas: omit --index");
	if (project_open_lazily(cli, &keys, &p, &services, &msg) < 0)
		return cli_failed(cli, &msg);
	if (o->requests > 0 && !services.count)
		return cli_fail(cli,
				"%s has no such service in the swarm: if it is down, its "
				"requests are shown again after 'swarmbox compose up'",
				p.name);
	if (o->requests > 0)
		return print_project_requests(&p, &services);
	if ((o->index.value &&
	     check_log_index(&p, &services, (uint64_t)o->index.value, &msg) < 0) ||
	    (services.count && compose_logs_print(&p, &services, o, NULL, &msg) < 0))
		return cli_failed(cli, &msg);
	return 0;
}
