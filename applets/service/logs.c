/*
 * `service logs`. The API sends the lines of all tasks in one stream. The details of each line name
 * its task ("com.docker.swarm.task.id=..."); they are requested, and removed before printing.
 */
#include <string.h>

#include "applets/cli/absent_logs.h"
#include "applets/cli/log_order.h"
#include "applets/cli/objects.h"
#include "applets/cli/rows.h"
#include "applets/service/service.h"
#include "base/map.h"
#include "base/timefmt.h"
#include "docker/logmux.h"
#include "model/task.h"

enum { LINE_BYTES_MAX = 1 << 20 };	/* longer lines are printed in parts */

#define OWN_DETAILS "com.docker.swarm.node.id="
#define FLAG(letter_, name_, member, help_) \
	{ name_, letter_, OPTION_FLAG, NULL, NULL, help_, \
	  offsetof(struct service_logs_flags, member), NULL }

const struct option service_logs_options[] = {
	FLAG(0, "details", details, "Also print what log options such as labels and env add"),
	FLAG('f', "follow", follow, "Follow the log output"),
	FLAG(0, "no-resolve", no_resolve, "Print IDs instead of names"),
	FLAG(0, "no-task-ids", no_task_ids, "Do not print task IDs"),
	FLAG(0, "no-trunc", no_trunc, "Do not truncate the output"),
	FLAG(0, "raw", raw, "Print only the lines"),
	{ "since", 0, OPTION_STRING, "time", NULL,
	  "Print lines since a time (2026-01-02T13:23:37Z) or duration (42m)",
	  offsetof(struct service_logs_flags, since), NULL },
	{ "tail", 'n', OPTION_STRING, "number", "all",
	  "Number of lines from the end, for each task",
	  offsetof(struct service_logs_flags, tail), NULL },
	FLAG('t', "timestamps", timestamps, "Print the time of each line"),
	{ .name = NULL },
};

struct logs {
	struct cli *cli;
	const struct service_logs_flags *flags;
	const char *service;		/* its name */
	struct logmux mux;
	struct buf lines[LOGMUX_STREAMS];	/* incomplete lines */
	struct map heads;		/* task id -> "web.1.x@node    | " */
	struct log_order order;
	struct buf frame;		/* incomplete */
	int64_t frame_ns;		/* the time of the last frame */
	int has_frames;
	const char *error;
};

/* Returns the object at path, for printing; NULL on any error. */
static const struct json *look_up(struct logs *l, const char *path)
{
	struct cli_request r = { .path = path };
	const struct json *object;
	struct errmsg ignored = { "" };

	return cli_call_shown(l->cli, &r, l->cli->arena, &object, &ignored) < 0 ? NULL : object;
}

/* Returns "web.1.k2j...@node". Requests the names only once for each task. */
static const char *head_of(struct logs *l, const char *task_id, const char *node_id)
{
	struct arena *a = l->cli->arena;
	char *known = map_get(&l->heads, slice_of(task_id));
	const struct json *node;
	const char *where = rows_id(a, node_id, l->flags->no_trunc), *id = "", *dot = "";
	struct task t;
	struct node n;

	if (known)
		return known;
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
		known = arena_printf(a, "%s.%llu%s%s@%s    | ", l->service,
			(unsigned long long)t.slot, dot, id, where);
	else
		known = arena_printf(a, "%s.%s%s%s@%s    | ", l->service, node_id, dot, id,
			where);
	map_set(&l->heads, slice_of(task_id), known);
	return known;
}

/* Returns the value of a key in "k=v,k=v", or "". */
static const char *find_detail(struct arena *a, struct slice details, const char *key)
{
	while (details.len) {
		struct slice value = slice_cut(&details, ',');

		if (slice_is(slice_cut(&value, '='), key))
			return arena_str(a, value);
	}
	return "";
}

static void print_line(struct logs *l, int to, struct slice line)
{
	struct arena scratch;
	struct slice stamp = { NULL, 0 }, details;
	const char *head;
	struct buf out;

	if (l->flags->raw > 0) {
		log_order_add(&l->order, l->frame_ns, to, line);
		return;
	}
	arena_init(&scratch);
	if (l->flags->timestamps > 0)
		stamp = slice_cut(&line, ' ');
	details = slice_cut(&line, ' ');
	head = head_of(l, find_detail(&scratch, details, "com.docker.swarm.task.id"),
		find_detail(&scratch, details, "com.docker.swarm.node.id"));
	buf_init(&out, LINE_BYTES_MAX * 2);
	if (stamp.len)
		buf_printf(&out, "%.*s ", SLICE_ARGS(stamp));
	buf_add_str(&out, head);
	/* The swarm's own details come last. */
	while (l->flags->details > 0 && details.len && !slice_has_prefix(details, OWN_DETAILS)) {
		buf_add_slice(&out, slice_cut(&details, ','));
		buf_add_char(&out, slice_has_prefix(details, OWN_DETAILS) ? ' ' : ',');
	}
	buf_add_slice(&out, line);
	log_order_add(&l->order, l->frame_ns, to, buf_slice(&out));
	buf_done(&out);
	arena_done(&scratch);
}

/* Prints all complete lines. Keeps an incomplete one, unless it is too long. */
static void print_lines(struct logs *l, enum logmux_stream stream)
{
	struct buf *b = &l->lines[stream];
	int to = stream == LOGMUX_STDERR ? CLI_ERR : CLI_OUT;
	size_t done = 0;

	for (size_t i = 0; i < b->len; i++)
		if (b->data[i] == '\n') {
			print_line(l, to, (struct slice){ b->data + done, i + 1 - done });
			done = i + 1;
		}
	buf_consume(b, done);
}

static void take_bytes(struct logs *l, enum logmux_stream stream, struct slice bytes)
{
	struct buf *b = &l->lines[stream];

	while (bytes.len) {
		size_t room = LINE_BYTES_MAX - 1 - b->len;
		size_t n = bytes.len < room ? bytes.len : room;

		buf_add(b, bytes.data, n);
		bytes.data += n;
		bytes.len -= n;
		if (b->len == LINE_BYTES_MAX - 1)
			buf_add_char(b, '\n');
		print_lines(l, stream);
	}
}

/* A frame is a line, or a part of a long one, and begins with its time. */
static void take_framed_bytes(struct logs *l, enum logmux_stream stream, struct slice part)
{
	struct slice text;

	buf_add_slice(&l->frame, part);
	if (l->mux.left && l->frame.len < LINE_BYTES_MAX)
		return;
	text = buf_slice(&l->frame);
	if (time_parse(slice_cut(&text, ' '), &l->frame_ns) < 0 || l->flags->timestamps > 0)
		text = buf_slice(&l->frame);
	take_bytes(l, stream, text);
	buf_reset(&l->frame);
}

static int take_log_piece(void *context, struct slice bytes)
{
	struct logs *l = context;
	enum logmux_stream stream;
	struct slice part;
	int r;

	while ((r = logmux_next(&l->mux, &bytes, &stream, &part)) > 0) {
		if (l->has_frames)
			take_framed_bytes(l, stream, part);
		else
			take_bytes(l, stream, part);
	}
	if (l->flags->follow > 0)
		log_order_follow(&l->order);
	if (r < 0)
		l->error = logmux_error(&l->mux, "the API's answer is not a log stream");
	return r < 0;
}

static int check_log_flags(struct cli *cli, const struct service_logs_flags *f, const char **since,
			   struct errmsg *msg)
{
	uint64_t lines;

	if (f->tail && strcmp(f->tail, "all") != 0 &&
	    slice_to_u64(slice_of(f->tail), INT64_MAX, &lines) < 0)
		return errmsg_set(msg, ERR_INVALID, "--tail: \"%s\" is not a number or all",
			f->tail);
	return f->since ? cli_time(cli, f->since, since, msg) : 0;
}

/* The service or task that the argument names. */
struct source {
	const char *path;	/* "/services/ID" */
	const char *filter;	/* for its tasks: "service=ID" */
	const char *name;
	int tty;
};

static int is_tty(const struct task_spec *spec)
{
	return spec->container_spec && spec->container_spec->tty;
}

static int find_source(struct cli *cli, struct source *from, struct errmsg *msg)
{
	struct arena *a = cli->arena;
	const char *name = cli->args[0];
	struct service s;
	struct task t;
	int err = objects_get(cli, a, cli_path(a, "/services/%s", name), &service_table, &s, msg);

	if (err == 0) {
		from->path = arena_printf(a, "/services/%s", s.meta.id);
		from->filter = arena_printf(a, "service=%s", s.meta.id);
		from->name = s.spec.name;
		from->tty = is_tty(&s.spec.task_template);
		return 0;
	}
	/* If it is not a task either, keep the message about the service. */
	if (err != ERR_NOT_FOUND ||
	    objects_get(cli, a, cli_path(a, "/tasks/%s", name), &task_table, &t, NULL) < 0)
		return err;
	from->path = arena_printf(a, "/tasks/%s", t.meta.id);
	from->filter = arena_printf(a, "id=%s", t.meta.id);
	from->tty = is_tty(&t.spec);
	from->name = t.service_id ? t.service_id : "";
	if (objects_get(cli, a, cli_path(a, "/services/%s", from->name), &service_table, &s,
			NULL) == 0)
		from->name = s.spec.name;
	return 0;
}

static int stream_logs(struct cli *cli, struct logs *l, const char *path, struct errmsg *msg)
{
	struct cli_request r = { .path = path, .piece = take_log_piece, .context = l,
				 .idle_ms = l->flags->follow > 0 ? LOG_ORDER_IDLE_MS : 0 };
	struct cli_answer answer;
	int err;

	map_init(&l->heads);
	log_order_init(&l->order, cli);
	buf_init(&l->frame, CLI_TEXT_MAX);
	for (int i = 0; i < LOGMUX_STREAMS; i++)
		buf_init(&l->lines[i], LINE_BYTES_MAX);
	err = cli_call(cli, &r, cli->arena, &answer, msg);
	for (int i = 0; i < LOGMUX_STREAMS; i++) {
		/* Complete a last line that has no line break. */
		if (l->lines[i].len)
			take_bytes(l, (enum logmux_stream)i, SLICE("\n"));
		buf_done(&l->lines[i]);
	}
	log_order_done(&l->order);
	buf_done(&l->frame);
	map_done(&l->heads);
	return err;
}

int service_logs_run(struct cli *cli)
{
	const struct service_logs_flags *f = cli->options;
	struct logs l = { .cli = cli, .flags = f };
	struct source from = { NULL, NULL, NULL, 0 };
	struct errmsg msg = { "" };
	const char *since = NULL, *path;

	if (check_log_flags(cli, f, &since, &msg) < 0)
		return cli_usage(cli, "%s", msg.text);
	if (find_source(cli, &from, &msg) < 0)
		return cli_failed(cli, &msg);
	if (from.tty && f->raw <= 0)
		return cli_fail(cli, "the service has a terminal: use --raw");
	l.service = from.name;
	l.has_frames = !from.tty;
	logmux_init(&l.mux, from.tty);
	path = arena_printf(cli->arena, "%s/logs?stdout=1&stderr=1%s%s%s%s%s%s%s", from.path,
		f->follow > 0 ? "&follow=1" : "",
		f->timestamps > 0 || l.has_frames ? "&timestamps=1" : "",
		f->raw > 0 && f->details <= 0 ? "" : "&details=1", since ? "&since=" : "",
		since ? cli_path(cli->arena, "%s", since) : "", f->tail ? "&tail=" : "",
		f->tail ? f->tail : "");
	if (f->follow > 0)
		absent_logs_warn(cli, &(struct strings){ &from.filter, 1 });
	if (stream_logs(cli, &l, path, &msg) < 0)
		return cli_failed(cli, &msg);
	if (f->follow <= 0 && !l.error)		/* last, where the user looks */
		absent_logs_warn(cli, &(struct strings){ &from.filter, 1 });
	return l.error ? cli_fail(cli, "%s", l.error) : 0;
}
