/* Forwards log streams from the engine in pieces of complete lines, see streams.h. The managers ask
 * for a check of the network in the same way, and get its result as a log (struct session_logs). */
#include "applets/worker/streams/streams.h"
#include "base/mem.h"
#include "base/timefmt.h"
#include "codec/base64.h"

enum {
	WORKER_LOG_PIECE = 32 * 1024,	/* bytes of log in one message */
	CHECK_TASKS_MAX = 200,
};

struct log_stream {
	uint64_t id;			/* the manager's id of the stream */
	uint64_t call;
	char task_id[WORKER_ID_MAX + 1];
	size_t hook_room_bytes;		/* hooks do not wait for a slow reader */
	int has_details;
	struct logmux mux;
	struct buf lines[LOGMUX_STREAMS];	/* incomplete lines */
};

static struct slice log_key(uint64_t id, char out[8])
{
	for (int i = 0; i < 8; i++)
		out[i] = (char)(unsigned char)(id >> (56 - 8 * i) & 255);
	return (struct slice){ out, 8 };
}

static void refuse_log(struct log_streams *logs, uint64_t id, const char *why)
{
	status_log(logs->session, &(struct session_log){ .id = id, .end = 1, .err = why });
}

static void report_no_container(struct log_streams *logs, uint64_t id)
{
	status_log(logs->session,
		   &(struct session_log){
			   .id = id, .end = 1, .is_gone = 1, .err = "the task has no container" });
}

static void log_stream_free(struct log_stream *l)
{
	for (int i = 0; i < LOGMUX_STREAMS; i++)
		buf_done(&l->lines[i]);
	mem_free(l);
}

static void forget_log(struct log_streams *logs, struct log_stream *l)
{
	char key[8];

	map_remove(&logs->all, log_key(l->id, key));
	log_stream_free(l);
}

static struct log_stream *add_log(struct log_streams *logs, uint64_t id)
{
	struct log_stream *l = mem_new(sizeof(*l));
	char key[8];

	l->id = id;
	for (int i = 0; i < LOGMUX_STREAMS; i++)
		buf_init(&l->lines[i], (size_t)2 * WORKER_LOG_PIECE);
	map_set(&logs->all, log_key(l->id, key), l);
	return l;
}

static void begin_log(struct log_streams *logs, const struct session_logs *order,
		      const struct worker_task *t)
{
	struct docker_request request =
		container_logs_request(logs->step->arena, t->container, order);
	struct log_stream *l = add_log(logs, order->id);

	memcpy(l->task_id, t->id, sizeof(l->task_id));
	l->hook_room_bytes = order->follow && order->stdout_too ? WORKER_LOG_PIECE : 0;
	l->has_details = order->details;
	logmux_init(&l->mux, t->spec->spec.container_spec->tty);
	l->call = call_start(logs->engine, CALL_LOG, l, &request, 1);
}

/* Lists some running containers, from which the network can be checked. */
static void check_network(struct log_streams *logs, uint64_t id)
{
	struct effect_check *x = &effects_add(logs->step->fx, EFFECT_CHECK)->check;
	struct buf lines;
	int left = CHECK_TASKS_MAX;

	buf_init(&lines, CHECK_TASKS_MAX * 2 * WORKER_ID_MAX);
	for (struct map_entry *e = map_first(&logs->tasks->all); e && left; e = map_next(e)) {
		const struct worker_task *t = e->value;

		if (!t->running || t->pid <= 0)
			continue;
		buf_printf(&lines, "%s %lld ", t->id, (long long)t->pid);
		left--;
	}
	x->id = id;
	x->tasks = arena_str(logs->step->arena, buf_slice(&lines));
	buf_done(&lines);
}

static void add_log_bytes(struct log_streams *logs, struct log_stream *l, int stream,
			  struct slice piece);

static void send_metrics(struct log_streams *logs, const struct event_checked *ev)
{
	char key[8];
	struct log_stream *l = map_get(&logs->all, log_key(ev->id, key));

	if (l && !ev->why.len)
		add_log_bytes(logs, l, 0, ev->lines);
	if (l)
		log_stream_end(logs, l, ev->why.len ? arena_str(logs->step->arena, ev->why) : NULL);
}

void log_stream_checked(struct log_streams *logs, const struct event_checked *ev, int is_blocked)
{
	struct buf lines, text;

	if (ev->is_metrics) {
		send_metrics(logs, ev);
		return;
	}
	buf_init(&lines, SESSION_REPORT_MAX);
	buf_init(&text, SESSION_REPORT_MAX);
	buf_add_str(&lines, "checked\n");
	if (logs->engine->why.text[0])
		buf_printf(&lines, "engine %s\n", logs->engine->why.text);
	if (is_blocked)
		buf_add_str(&lines, "iptables \n");
	if (ev->why.len)
		buf_printf(&lines, "failed %.*s\n", SLICE_ARGS(ev->why));
	buf_add_slice(&lines, ev->lines);
	context_problems(logs->step, &lines);
	base64_encode(buf_slice(&lines), &text);
	status_log(logs->session,
		   &(struct session_log){ .id = ev->id, .data = buf_str(&text), .end = 1 });
	buf_done(&lines);
	buf_done(&text);
}

void log_stream_order(struct log_streams *logs, const struct session_logs *order)
{
	const struct worker_task *t = task_get(logs->tasks, slice_of(order->task_id));
	struct log_stream *l;
	char key[8];

	l = map_get(&logs->all, log_key(order->id, key));
	if (order->cancel && l) {
		call_cancel(logs->engine, l->call);
		forget_log(logs, l);
	}
	if (order->cancel || l)
		return;
	if (order->check) {
		check_network(logs, order->id);
		return;
	}
	if (order->metrics)
		effects_add(logs->step->fx, EFFECT_CHECK)->check =
			(struct effect_check){ .id = add_log(logs, order->id)->id,
					       .is_metrics = 1 };
	else if (logs->engine->state != ENGINE_UP)
		refuse_log(logs, order->id, "the engine does not answer");
	else if (!t || !t->spec || !t->spec->spec.container_spec || !t->container[0])
		report_no_container(logs, order->id);
	else if (logs->all.count >= WORKER_LOGS_MAX)
		refuse_log(logs, order->id, "too many log streams are open on this node");
	else
		begin_log(logs, order, t);
}

static void send_log_piece(struct log_streams *logs, struct log_stream *l, int stream,
			   struct slice bytes)
{
	static const char *const names[] = { "stdout", "stderr" };
	struct buf text;

	buf_init(&text, (size_t)2 * WORKER_LOG_PIECE);
	base64_encode(bytes, &text);
	status_log(logs->session, &(struct session_log){
			      .id = l->id,
			      .stream = names[stream],
			      .data = buf_str(&text),
		      });
	buf_done(&text);
}

/* Sends all complete lines; with `all`, or if a line is too long, sends everything. */
static void send_whole_lines(struct log_streams *logs, struct log_stream *l, int stream, int all)
{
	struct buf *b = &l->lines[stream];
	size_t n = b->len;

	while (!all && b->len < WORKER_LOG_PIECE && n > 0 && b->data[n - 1] != '\n')
		n--;
	if (n == 0)
		return;
	send_log_piece(logs, l, stream, (struct slice){ b->data, n });
	buf_consume(b, n);
}

static void add_log_bytes(struct log_streams *logs, struct log_stream *l, int stream,
			  struct slice piece)
{
	struct buf *b = &l->lines[stream];

	while (piece.len) {
		size_t n = WORKER_LOG_PIECE - b->len;

		if (n > piece.len)
			n = piece.len;
		buf_add(b, piece.data, n);
		piece.data += n;
		piece.len -= n;
		if (b->len == WORKER_LOG_PIECE)
			send_whole_lines(logs, l, stream, 0);
	}
}

void log_stream_data(struct log_streams *logs, struct log_stream *l, struct slice piece)
{
	enum logmux_stream stream;
	struct slice run;
	int got;

	while ((got = logmux_next(&l->mux, &piece, &stream, &run)) > 0)
		add_log_bytes(logs, l, stream, run);
	for (int i = 0; i < LOGMUX_STREAMS; i++)
		send_whole_lines(logs, l, i, 0);
	if (got < 0) {
		call_cancel(logs->engine, l->call);
		log_stream_end(logs, l,
			       logmux_error(&l->mux, "the engine's log stream is damaged"));
	}
}

static void send_hook_lines(struct log_streams *logs, struct log_stream *l, struct logmux mux,
			    struct slice piece)
{
	char time[TIME_TEXT_MAX];
	enum logmux_stream stream;
	struct slice run;
	struct buf lines;
	size_t whole = 0;

	time_format(logs->step->wall_ns, time);
	buf_init(&lines, l->hook_room_bytes);
	while (logmux_next(&mux, &piece, &stream, &run) > 0) {
		while (run.len && !lines.failed) {
			buf_printf(&lines, "%s %s -> ", time, l->has_details ? " " : "");
			buf_add_slice(&lines, slice_cut(&run, '\n'));
			buf_add_char(&lines, '\n');
			whole = lines.failed ? whole : lines.len;
		}
	}
	if (whole)
		send_log_piece(logs, l, 0, (struct slice){ lines.data, whole });
	l->hook_room_bytes = lines.failed ? 0 : l->hook_room_bytes - whole;
	buf_done(&lines);
}

void log_stream_hook(struct log_streams *logs, const struct worker_task *t, struct slice piece)
{
	for (struct map_entry *e = map_first(&logs->all); e; e = map_next(e)) {
		struct log_stream *l = e->value;

		if (l->hook_room_bytes && strcmp(l->task_id, t->id) == 0)
			send_hook_lines(logs, l, t->kept.hook.mux, piece);
	}
}

/* The engine may delete a log's file just after it has accepted the request. */
static int is_log_being_removed(struct log_streams *logs, const struct log_stream *l)
{
	const struct worker_task *t = task_get(logs->tasks, slice_of(l->task_id));

	return *l->task_id && (!t || !t->container[0] || t->phase == PHASE_REMOVE);
}

void log_stream_end(struct log_streams *logs, struct log_stream *l, const char *err)
{
	for (int i = 0; i < LOGMUX_STREAMS; i++)
		send_whole_lines(logs, l, i, 1);
	if (err && is_log_being_removed(logs, l))
		report_no_container(logs, l->id);
	else
		status_log(logs->session,
			   &(struct session_log){ .id = l->id, .end = 1, .err = err });
	forget_log(logs, l);
}

void log_stream_reply(struct log_streams *logs, struct log_stream *l,
		      const struct event_engine_reply *ev)
{
	if (ev->status == 404 || ev->status == 409) {	/* 409: it is being removed */
		report_no_container(logs, l->id);
		forget_log(logs, l);
		return;
	}
	log_stream_end(logs, l, ev->status == 200 ? NULL :
		       docker_error(logs->step->arena, ev->status, ev->body));
}

void log_stream_end_all(struct log_streams *logs, const char *err)
{
	struct map_entry *e;

	while ((e = map_first(&logs->all)) != NULL) {
		struct log_stream *l = e->value;

		call_cancel(logs->engine, l->call);
		log_stream_end(logs, l, err);
	}
}

void log_stream_free_all(struct log_streams *logs)
{
	for (struct map_entry *e = map_first(&logs->all); e; e = map_next(e))
		log_stream_free(e->value);
	map_done(&logs->all);
}
