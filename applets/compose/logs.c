/* `compose logs`: one stream for all services. Each line comes with its time and its task, as in
 * "TIME com.docker.swarm.task.id=ID,... TEXT". */
#include <string.h>

#include "applets/cli/absent_logs.h"
#include "applets/cli/log_order.h"
#include "applets/compose/private.h"
#include "base/timefmt.h"
#include "docker/docker.h"
#include "docker/logmux.h"
#include "model/in_place.h"

enum {
	WATCH_MS = 200,
	LINE_MAX_BYTES = 1 << 20, /* longer lines are printed in parts */
};

struct writer {
	const char *name; /* "web-1", or its container_name */
	uint64_t slot;
	int is_hidden;
	int64_t printed_ns[LOGMUX_STREAMS]; /* the time of the last printed line */
};

struct printer {
	struct project *project;
	const struct logs_options *o;
	const struct logs_watch *watch;
	struct list tasks; /* struct task: the project's at the start */
	struct map writers; /* task id -> struct writer */
	struct logmux mux;
	struct buf lines[LOGMUX_STREAMS], out;
	struct log_order order;
	int64_t until_ns, line_ns;
	uint64_t watched_ms;
	size_t width; /* of the names */
	uint32_t hidden_count; /* of writers */
	int is_over, is_repeat, is_garbled;
};

static const struct service *find_stored_by_id(const struct project *p, const char *id)
{
	for (uint32_t i = 0; id && i < p->service_count; i++)
		if (strcmp(p->services[i].meta.id, id) == 0)
			return &p->services[i];
	return NULL;
}

static struct slice detail_of_line(struct slice details, const char *key)
{
	struct slice found = { NULL, 0 };

	while (details.len) {
		struct slice value = slice_cut(&details, ',');

		if (slice_is(slice_cut(&value, '='), key))
			found = value; /* the swarm's own come last */
	}
	return found;
}

/* s: NULL if the service is gone. */
static const char *name_of_writer(const struct project *p, const struct service *s,
				  const struct task *t)
{
	if (s && labels_get(&s->spec.labels, PROJECT_CONTAINER_LABEL))
		return project_container_name(p, s, t);
	return project_task_name(p->cli->arena, s ? project_key_of(p, s) : "", t);
}

/* Returns 1 for an ended task whose replica has another container by now. */
static int is_task_replaced(const struct condition *c, const struct task *t)
{
	return !task_is_active(t) && task_is_dead(t) && in_place_is_set(&t->spec) && c->current &&
	       task_is_active(c->current) && task_has_begun(c->current);
}

static struct writer *find_writer(struct printer *x, struct slice details)
{
	struct cli *cli = x->project->cli;
	struct arena *a = cli->arena;
	struct slice id = detail_of_line(details, LABEL_TASK_ID);
	struct writer *w = map_get(&x->writers, id);
	struct errmsg ignored = { "" };
	struct task t = { .slot = 0 };
	const struct service *s;

	if (w)
		return w;
	w = arena_new(a, sizeof(*w));
	const char *service_id = arena_str(a, detail_of_line(details, LABEL_SERVICE_ID));

	if (!x->watch && !find_stored_by_id(x->project, service_id))
		(void)project_read_swarm(x->project, &ignored); /* else the line lacks the name */
	s = find_stored_by_id(x->project, service_id);
	const struct task *known = project_find_task(&x->tasks, arena_str(a, id));

	if (known)
		t = *known;
	else /* after an error, the line lacks the slot */
		(void)objects_get(cli, a, cli_path(a, "/tasks/%s", arena_str(a, id)), &task_table,
				  &t, NULL);
	t.node_id = arena_str(a, detail_of_line(details, LABEL_NODE_ID));
	const struct condition c = project_slot(&x->tasks, &t);

	w->name = name_of_writer(x->project, s, &t);
	w->slot = t.slot;
	x->width = strlen(w->name) > x->width ? strlen(w->name) : x->width;
	if (known && known == c.successor && !x->watch)
		w->name = arena_printf(a, "%s (new)", w->name);
	if (known && is_task_replaced(&c, known)) {
		if (cli->out_is_tty)
			w->name = arena_printf(a, "%s (replaced)", w->name);
		w->is_hidden = x->o->tail && strcmp(x->o->tail, "all") != 0;
		if (w->is_hidden && cli->err_is_tty && !x->hidden_count++)
			cli_printf(cli, CLI_ERR,
				   "Without --tail, the log also has replaced containers\n");
	}
	map_set(&x->writers, id, w);
	return w;
}

static void print_task_line(struct printer *x, enum logmux_stream stream, struct slice line)
{
	struct slice text = line, stamp = slice_cut(&text, ' '), details = slice_cut(&text, ' ');
	const int to = x->watch && stream == LOGMUX_STDERR ? CLI_ERR : CLI_OUT;
	struct writer *w;
	int64_t ns;

	if (time_parse(stamp, &ns) < 0) {
		log_order_add(&x->order, x->line_ns, to, line); /* the rest of a long line */
		return;
	}
	w = find_writer(x, details);
	if ((x->is_repeat && ns <= w->printed_ns[stream]) || (x->until_ns && ns >= x->until_ns) ||
	    w->is_hidden || (x->o->index.value && (uint64_t)x->o->index.value != w->slot))
		return;
	w->printed_ns[stream] = x->line_ns = ns;
	buf_reset(&x->out);
	if (x->o->no_prefix <= 0)
		buf_printf(&x->out, "%-*s  | ", (int)x->width, w->name);
	if (x->o->timestamps > 0)
		buf_printf(&x->out, "%.*s ", SLICE_ARGS(stamp));
	buf_add_slice(&x->out, text);
	log_order_add(&x->order, ns, to, buf_slice(&x->out));
}

/* A frame is one line, with or without its line break. */
static void take_frame_part(struct printer *x, enum logmux_stream stream, struct slice part)
{
	struct buf *line = &x->lines[stream];

	buf_add_slice(line, part);
	if (x->mux.left && line->len < LINE_MAX_BYTES)
		return;
	if (!x->mux.left && line->len && line->data[line->len - 1] != '\n')
		buf_add_char(line, '\n');
	print_task_line(x, stream, buf_slice(line));
	buf_reset(line);
}

static int take_stream_piece(void *context, struct slice bytes)
{
	struct printer *x = context;
	struct cli *cli = x->project->cli;
	enum logmux_stream stream;
	struct slice part;

	for (;;) {
		int more = logmux_next(&x->mux, &bytes, &stream, &part);

		x->is_garbled = more < 0;
		if (more <= 0)
			break;
		take_frame_part(x, stream, part);
	}
	if (x->o->follow > 0)
		log_order_follow(&x->order);
	if (x->watch && !x->is_repeat && cli->now_ms(cli) >= x->watched_ms + WATCH_MS) {
		x->is_over = x->watch->is_over(x->watch->context);
		x->watched_ms = cli->now_ms(cli);
	}
	return x->is_garbled || x->is_over;
}

static int request_logs(struct printer *x, const char *path, struct errmsg *msg)
{
	const struct cli_request r = {
		.path = path,
		.piece = take_stream_piece,
		.context = x,
		.idle_ms = x->watch || x->o->follow > 0 ? WATCH_MS : 0,
	};
	struct cli_answer answer;
	int err;

	logmux_init(&x->mux, 0);
	for (int i = 0; i < LOGMUX_STREAMS; i++)
		buf_init(&x->lines[i], 2 * (size_t)LINE_MAX_BYTES);
	log_order_init(&x->order, x->project->cli);
	err = cli_call(x->project->cli, &r, x->project->cli->arena, &answer, msg);
	log_order_done(&x->order);
	for (int i = 0; i < LOGMUX_STREAMS; i++)
		buf_done(&x->lines[i]);
	if (err == 0 && x->is_garbled)
		return errmsg_set(msg, ERR_IO, "%s",
				  logmux_error(&x->mux, "the API's answer is not a log stream"));
	return err;
}

static int read_log_time(struct cli *cli, const char *text, int64_t *ns, struct errmsg *msg)
{
	const char *seconds;

	if (cli_time(cli, text, &seconds, msg) < 0)
		return ERR_INVALID;
	return slice_to_fixed(slice_of(seconds), 9, ns) < 0 ?
		       errmsg_set(msg, ERR_INVALID, "--until: \"%s\" is out of range", text) :
		       0;
}

int logs_print(struct project *p, const struct list *services, const struct logs_options *o,
	       const struct logs_watch *watch, struct errmsg *msg)
{
	struct printer x = { .project = p, .o = o, .watch = watch };
	struct arena *a = p->cli->arena;
	struct strings filters = { NULL, 0 };
	const char *ids = "", *since = "", *path;
	int err;

	if ((o->since && cli_time(p->cli, o->since, &since, msg) < 0) ||
	    (o->until && read_log_time(p->cli, o->until, &x.until_ns, msg) < 0))
		return ERR_INVALID;
	for (uint32_t i = 0; i < services->count; i++) {
		const struct service *s = *LIST_AT(services, const struct service *, i);
		size_t width = strlen(name_of_writer(p, s, &(struct task){ .slot = 1 }));

		ids = arena_printf(a, "%s%s%s", ids, i ? "," : "", s->meta.id);
		filters = strings_with(a, &filters, arena_printf(a, "service=%s", s->meta.id));
		x.width = width > x.width ? width : x.width;
	}
	(void)project_tasks(p, a, TASKS_ALL, &x.tasks,
			    msg); /* find_writer asks for a missing task */
	if (o->follow > 0 && !watch)
		absent_logs_warn(p->cli, &filters);
	path = cli_path(a,
			"/swarm/logs?stdout=1&stderr=1&timestamps=1&details=1&services=%s&since=%s"
			"&tail=%s",
			ids, since, o->tail ? o->tail : "");
	if (o->follow > 0 && !watch && !p->cli->arg_count)
		path = arena_printf(a, "%s&project=%s", path, p->name);
	map_init(&x.writers);
	buf_init(&x.out, 3 * (size_t)LINE_MAX_BYTES);
	err = request_logs(&x, o->follow > 0 ? arena_printf(a, "%s&follow=1", path) : path, msg);
	if (err == 0 && o->follow <= 0 && !watch)
		absent_logs_warn(p->cli, &filters);
	if (err == 0 && watch && !x.is_over)
		err = errmsg_set(msg, ERR_UNAVAILABLE, "the manager has ended the logs");
	/* A task's last lines may still be on their way. */
	if (err == 0 && watch && !p->cli->wait(p->cli, 0)) {
		x.is_repeat = 1;
		x.is_over = 0;
		(void)request_logs(&x, path, msg); /* the containers may be gone */
	}
	buf_done(&x.out);
	map_done(&x.writers);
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

int logs_run_compose(struct cli *cli)
{
	const struct logs_options *o = cli->options;
	struct strings keys = project_arguments(cli);
	struct errmsg msg = { "" };
	struct list services;
	struct project p;
	uint64_t lines;

	if (o->tail && strcmp(o->tail, "all") != 0 &&
	    slice_to_u64(slice_of(o->tail), INT64_MAX, &lines) < 0)
		return cli_usage(cli, "--tail: \"%s\" is not a number or all", o->tail);
	if (project_open_lazily(cli, &keys, &p, &services, &msg) < 0 ||
	    (o->index.value &&
	     check_log_index(&p, &services, (uint64_t)o->index.value, &msg) < 0) ||
	    (services.count && logs_print(&p, &services, o, NULL, &msg) < 0))
		return cli_failed(cli, &msg);
	return 0;
}
