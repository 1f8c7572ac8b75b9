/* Forwards the engine's logs to the leader, see streams.h. The managers ask for a check of the
 * network in the same way, and get its result as a log (struct session_logs).
 *
 * The engine's frames wait in a queue until their flow has credit. While a queue has a whole piece,
 * the engine's connection is not read: so a log needs little memory, whatever its size. A
 * request log comes from the disk in pages, at the same pace. */
#include <stdio.h>
#include "applets/worker/streams/streams.h"
#include "base/mem.h"
#include "base/timefmt.h"
#include "codec/base64.h"

enum {
	QUEUE_MAX = 64 << 20,	/* a node's metrics come at once */
	ORDERS_MAX = 4 * WORKER_LOGS_MAX,	/* those beyond WORKER_LOGS_MAX wait for a place */
	CHECK_TASKS_MAX = 200,
};

#define NO_ENGINE "the engine does not answer"
#define NO_PLACE "too many logs are being read there; ask for fewer tasks"
#define NO_FLOW "the leader is too old for that node: upgrade the managers"
#define NO_CONTAINER "the task has no container"

/* The logs that one client reads. */
struct log_flow {
	uint64_t pieces, credit;	/* sent, and allowed */
};

struct log_stream {
	uint64_t id;			/* the manager's id of the stream */
	struct arena arena;		/* for the texts of `order` and `last` */
	struct session_logs order;
	int is_waiting;			/* the engine has not been asked yet */
	int stays;			/* it follows a running container */
	uint64_t call;			/* while the engine sends; else 0 */
	size_t hook_room_bytes;		/* hooks do not wait for a slow reader */
	struct logmux mux;
	struct log_flow *flow;
	struct buf queue;
	uint64_t served;		/* its last piece, as the flow counts */
	int is_paused;
	struct session_log last;	/* with `end`: it follows the queue */
	struct effect_requests page;	/* of a request log: the next; awaited if it has an id */
	bool is_page_due;		/* the log may have further entries */
};

static struct slice log_key(uint64_t id, char out[8])
{
	for (int i = 0; i < 8; i++)
		out[i] = (char)(unsigned char)(id >> (56 - 8 * i) & 255);
	return (struct slice){ out, 8 };
}

static void log_stream_free(struct log_stream *l)
{
	buf_done(&l->queue);
	arena_done(&l->arena);
	mem_free(l);
}

static void stop_reading(struct log_streams *logs, struct log_stream *l)
{
	if (l->call)
		call_cancel(logs->engine, l->call);
	l->call = 0;
	l->is_waiting = 0;
}

static void forget_log(struct log_streams *logs, struct log_stream *l)
{
	char key[8];

	stop_reading(logs, l);
	map_remove(&logs->all, log_key(l->id, key));
	log_stream_free(l);
}

/* last: its `err`, which is copied, and what that means. */
static void end_log(struct log_streams *logs, struct log_stream *l, struct session_log last)
{
	stop_reading(logs, l);
	l->last = last;
	l->last.id = l->id;
	l->last.end = 1;
	l->last.err = last.err ? arena_str(&l->arena, slice_of(last.err)) : NULL;
}

/* The engine may delete a log's file just after it has accepted the request. */
static int is_log_being_removed(struct log_streams *logs, const struct log_stream *l)
{
	const struct worker_task *t = task_get(logs->tasks, slice_of(l->order.task_id));

	return l->order.task_id && (!t || !t->container[0] || t->phase == PHASE_REMOVE);
}

static void break_log(struct log_streams *logs, struct log_stream *l, const char *why)
{
	if (is_log_being_removed(logs, l))
		end_log(logs, l, (struct session_log){ .err = NO_CONTAINER, .is_gone = 1 });
	else
		end_log(logs, l, (struct session_log){ .err = why, .is_broken = 1 });
}

/* Returns the order's flow, which may be new. */
static struct log_flow *take_credit(struct log_streams *logs, const struct session_logs *order)
{
	char key[8];
	struct log_flow *flow = map_get(&logs->flows, log_key(order->flow, key));

	if (!flow) {
		flow = mem_new(sizeof(*flow));
		map_set(&logs->flows, log_key(order->flow, key), flow);
	}
	flow->credit = order->credit;
	return flow;
}

static void end_flow(struct log_streams *logs, uint64_t id)
{
	char key[8];
	struct log_flow *flow = map_remove(&logs->flows, log_key(id, key));

	for (struct map_entry *e = map_first(&logs->all), *next; e && flow; e = next) {
		struct log_stream *l = e->value;

		next = map_next(e);
		if (l->flow == flow)
			forget_log(logs, l);
	}
	mem_free(flow);
}

static struct log_stream *add_log(struct log_streams *logs, const struct session_logs *order)
{
	struct log_stream *l = mem_new(sizeof(*l));
	char key[8];

	l->id = order->id;
	arena_init(&l->arena);
	model_copy_to(&l->arena, &session_logs_table, order, &l->order);
	l->flow = take_credit(logs, order);
	buf_init(&l->queue, QUEUE_MAX);
	logmux_init(&l->mux, 0);
	map_set(&logs->all, log_key(l->id, key), l);
	return l;
}

static void ask_engine(struct log_streams *logs, struct log_stream *l, const struct worker_task *t)
{
	struct docker_request request =
		container_logs_request(logs->step->arena, t->container, &l->order);

	l->is_waiting = 0;
	l->stays = l->order.follow && t->running;
	l->hook_room_bytes = l->order.follow && l->order.stdout_too ? LOG_TEXT_MAX : 0;
	request.frames_chunks = t->spec->spec.container_spec->tty;
	l->call = call_start(logs->engine, CALL_LOG, l, &request, 1);
}

static void refuse_log(struct log_streams *logs, struct log_stream *l, const char *why)
{
	end_log(logs, l, (struct session_log){ .err = why, .is_broken = 1 });
}

/* A daemon that has just started first learns its containers and its tasks. */
static void begin_log(struct log_streams *logs, struct log_stream *l)
{
	const struct worker_task *t = task_get(logs->tasks, slice_of(l->order.task_id));

	if (logs->engine->state != ENGINE_UP) {
		if (logs->engine->why.text[0])
			refuse_log(logs, l, NO_ENGINE);
		return;
	}
	/* The engine ends the followed log of a container that it has yet to start. */
	if (t && l->order.follow && t->phase == PHASE_START && !t->ran)
		return;
	if (t && t->spec && t->spec->spec.container_spec && t->container[0])
		ask_engine(logs, l, t);
	else if (logs->session->settled)
		end_log(logs, l, (struct session_log){ .err = NO_CONTAINER, .is_gone = 1 });
	else if (logs->session->is_unanswered)
		refuse_log(logs, l, "the leader has not sent that node its tasks, as in safe mode; "
				    "use 'docker logs' there");
}

static void begin_waiting_logs(struct log_streams *logs)
{
	unsigned reading = 0, staying = 0;

	for (struct map_entry *e = map_first(&logs->all); e; e = map_next(e)) {
		const struct log_stream *l = e->value;

		reading += l->call || l->queue.len;
		staying += l->call && l->stays;
	}
	for (struct map_entry *e = map_first(&logs->all); e; e = map_next(e)) {
		struct log_stream *l = e->value;

		if (!l->is_waiting)
			continue;
		if (staying >= WORKER_LOGS_MAX)
			refuse_log(logs, l, NO_PLACE);
		else if (reading < WORKER_LOGS_MAX)
			begin_log(logs, l);
		reading += l->call != 0;
		staying += l->call && l->stays;
	}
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

static void send_metrics(struct log_streams *logs, const struct event_checked *ev)
{
	char key[8];
	struct log_stream *l = map_get(&logs->all, log_key(ev->id, key));
	struct buf frame;

	if (!l)
		return;
	if (ev->why.len) {
		break_log(logs, l, arena_str(logs->step->arena, ev->why));
		return;
	}
	buf_init(&frame, QUEUE_MAX);
	logmux_add_head(&frame, LOGMUX_STDOUT, (uint32_t)ev->lines.len);
	buf_add_slice(&frame, ev->lines);
	log_stream_data(logs, l, buf_slice(&frame));
	buf_done(&frame);
	end_log(logs, l, (struct session_log){ .err = NULL });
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
	step_context_problems(logs->step, &lines);
	base64_encode(buf_slice(&lines), &text);
	status_log(logs->session,
		   &(struct session_log){ .id = ev->id, .data = buf_str(&text), .end = 1 });
	buf_done(&lines);
	buf_done(&text);
}

static void begin_request_log(struct log_stream *l)
{
	struct effect_requests *page = &l->page;

	snprintf(page->log_id, sizeof(page->log_id), "%s", l->order.requests_of);
	page->has_tail = slice_to_u64(slice_of(l->order.tail), UINT64_MAX, &page->tail) == 0;
	(void)slice_to_fixed(slice_of(l->order.since), 9, &page->since_ns);	/* else all */
	page->is_past = true;
	l->is_page_due = true;
}

static void ask_for_page(struct log_streams *logs, struct log_stream *l)
{
	if (!l->is_page_due || l->page.id || l->last.end || l->queue.len >= LOG_PIECE_MAX)
		return;
	l->is_page_due = false;
	l->page.id = ++logs->pages;
	effects_add(logs->step->fx, EFFECT_REQUESTS)->requests = l->page;
}

static void take_page(struct log_streams *logs, struct log_stream *l,
		      const struct event_requests *ev)
{
	l->page.id = 0;
	l->page.at = ev->next;
	l->page.has_tail = false;
	l->page.is_past &= !ev->is_end;
	l->is_page_due |= !ev->is_end;
	buf_add_slice(&l->queue, ev->frames);
	if (ev->why.len)
		refuse_log(logs, l, arena_str(logs->step->arena, ev->why));
	else if (ev->is_end && !l->order.follow)
		end_log(logs, l, (struct session_log){ .err = NULL });
}

void log_stream_requests(struct log_streams *logs, const struct event_requests *ev)
{
	for (struct map_entry *e = map_first(&logs->all); e; e = map_next(e)) {
		struct log_stream *l = e->value;

		if (!ev->id)
			l->is_page_due |= l->order.requests_of != NULL;
		else if (l->page.id == ev->id)
			take_page(logs, l, ev);
	}
}

static void steer_flow(struct log_streams *logs, const struct session_logs *order)
{
	if (order->cancel)
		end_flow(logs, order->flow);
	else
		(void)take_credit(logs, order);	/* log_stream_pump uses it */
}

void log_stream_order(struct log_streams *logs, const struct session_logs *order)
{
	struct log_stream *l;
	char key[8];

	if (!order->id) {
		steer_flow(logs, order);
		return;
	}
	l = map_get(&logs->all, log_key(order->id, key));
	if (order->cancel && l)
		forget_log(logs, l);
	if (order->cancel || l)
		return;
	if (order->check) {
		check_network(logs, order->id);
		return;
	}
	if (!order->flow)	/* it would never get credit */
		status_log(logs->session, &(struct session_log){
			.id = order->id, .end = 1, .is_broken = 1, .err = NO_FLOW });
	else if (order->metrics)
		effects_add(logs->step->fx, EFFECT_CHECK)->check =
			(struct effect_check){ .id = add_log(logs, order)->id, .is_metrics = 1 };
	else if (logs->all.count >= ORDERS_MAX)
		status_log(logs->session, &(struct session_log){
			.id = order->id, .end = 1, .is_broken = 1, .err = NO_PLACE });
	else if (order->requests_of)
		begin_request_log(add_log(logs, order));
	else
		add_log(logs, order)->is_waiting = 1;
}

void log_stream_data(struct log_streams *logs, struct log_stream *l, struct slice piece)
{
	struct slice rest = piece, run;
	enum logmux_stream stream;
	size_t good_bytes = 0;	/* before the frame of an error */
	int got;

	while ((got = logmux_next(&l->mux, &rest, &stream, &run)) > 0)
		good_bytes = piece.len - rest.len;
	buf_add(&l->queue, piece.data, got < 0 ? good_bytes : piece.len);
	if (got < 0)
		break_log(logs, l, logmux_error(&l->mux, "the engine's log stream is damaged"));
	else if (l->queue.failed)
		break_log(logs, l, "the engine sends a log that was paused");
}

/* Returns the log that may send a piece and has waited longest, or NULL. */
static struct log_stream *find_next_sender(const struct log_streams *logs)
{
	struct log_stream *best = NULL;

	for (struct map_entry *e = map_first(&logs->all); e; e = map_next(e)) {
		struct log_stream *l = e->value;

		if (!l->queue.len || l->flow->pieces >= l->flow->credit)
			continue;
		if (!best || l->served < best->served)
			best = l;
	}
	return best;
}

static void send_queued_piece(struct log_streams *logs, struct log_stream *l)
{
	const size_t n = l->queue.len < LOG_PIECE_MAX ? l->queue.len : LOG_PIECE_MAX;
	const int lacks_details = l->order.details && logs->engine->versions.is_podman;

	status_log(logs->session, &(struct session_log){ .id = l->id,
							 .bytes = { l->queue.data, n },
							 .lacks_details = lacks_details });
	l->served = ++l->flow->pieces;
	buf_consume(&l->queue, n);
	if (!l->queue.len)
		buf_done(&l->queue);
}

static void pace_engine(struct log_streams *logs, struct log_stream *l)
{
	const int pauses = l->queue.len >= LOG_PIECE_MAX;

	if (!l->call || pauses == l->is_paused)
		return;
	l->is_paused = pauses;
	effects_add(logs->step->fx, EFFECT_ENGINE_FLOW)->engine_flow =
		(struct effect_engine_flow){ .id = l->call, .pauses = pauses };
}

void log_stream_pump(struct log_streams *logs)
{
	for (struct log_stream *l = find_next_sender(logs); l; l = find_next_sender(logs))
		send_queued_piece(logs, l);
	begin_waiting_logs(logs);
	for (struct map_entry *e = map_first(&logs->all), *next; e; e = next) {
		struct log_stream *l = e->value;

		next = map_next(e);
		pace_engine(logs, l);
		ask_for_page(logs, l);
		if (l->last.end && !l->queue.len) {
			status_log(logs->session, &l->last);
			forget_log(logs, l);
		}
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
			buf_printf(&lines, "%s %s -> ", time, l->order.details ? " " : "");
			buf_add_slice(&lines, slice_cut(&run, '\n'));
			buf_add_char(&lines, '\n');
			whole = lines.failed ? whole : lines.len;
		}
	}
	if (whole)
		status_log_text(logs->session, l->id, LOGMUX_STDOUT,
				(struct slice){ lines.data, whole });
	l->hook_room_bytes = lines.failed ? 0 : l->hook_room_bytes - whole;
	buf_done(&lines);
}

void log_stream_hook(struct log_streams *logs, const struct worker_task *t, struct slice piece)
{
	for (struct map_entry *e = map_first(&logs->all); e; e = map_next(e)) {
		struct log_stream *l = e->value;

		if (l->hook_room_bytes && strcmp(l->order.task_id, t->id) == 0)
			send_hook_lines(logs, l, t->restart.hook.mux, piece);
	}
}

/* Docker answers 501 for each driver that it cannot read, and Podman 500. */
static int keeps_no_log(struct log_streams *logs, const struct log_stream *l, int status)
{
	const struct worker_task *t = task_get(logs->tasks, slice_of(l->order.task_id));
	const struct driver_config *driver = t && t->spec ? task_log_driver(t->spec) : NULL;
	const struct slice name = slice_of(driver ? driver->name : NULL);

	return status == 501 || slice_is(name.len ? name : slice_of(logs->engine->log_driver),
					 "none");
}

void log_stream_reply(struct log_streams *logs, struct log_stream *l,
		      const struct event_engine_reply *ev)
{
	struct arena *a = logs->step->arena;

	l->call = 0;
	if (ev->status == 0)
		break_log(logs, l, NO_ENGINE);
	else if (ev->status == 200)
		end_log(logs, l, (struct session_log){ .err = NULL });
	else if (ev->status == 404 || ev->status == 409)	/* 409: it is being removed */
		end_log(logs, l, (struct session_log){ .err = NO_CONTAINER, .is_gone = 1 });
	else if (keeps_no_log(logs, l, ev->status))
		end_log(logs, l,
			(struct session_log){ .err = docker_error(a, ev->status, ev->body) });
	else
		break_log(logs, l, docker_error(a, ev->status, ev->body));
}

void log_stream_lose_engine(struct log_streams *logs)
{
	for (struct map_entry *e = map_first(&logs->all); e; e = map_next(e)) {
		struct log_stream *l = e->value;

		if (l->call)
			break_log(logs, l, NO_ENGINE);
	}
}

void log_stream_lose_session(struct log_streams *logs)
{
	while (logs->all.count)
		forget_log(logs, map_first(&logs->all)->value);
	map_done_with_values(&logs->flows);
}

void log_stream_free_all(struct log_streams *logs)
{
	for (struct map_entry *e = map_first(&logs->all); e; e = map_next(e))
		log_stream_free(e->value);
	map_done(&logs->all);
	map_done_with_values(&logs->flows);
}
