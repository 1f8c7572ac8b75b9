/*
 * /services/{id}/logs and /tasks/{id}/logs. The client gets one stream, merged from one part for
 * each task, which the task's node sends. Implements the logs part of api.h and private.h; Docker's
 * API documentation describes the stream's format (ContainerAttach). log_lines.h turns a part into
 * lines, and log_flow.h paces the nodes.
 *
 * /swarm/check is such a stream, too: its parts are the nodes' results. So are a node's metrics.
 * /swarm/requests has a part for each service on each node, because every node's lb serves it.
 */
#include <stdio.h>
#include <string.h>
#include "applets/manager/api/streams/log_flow.h"
#include "applets/manager/api/streams/log_lines.h"
#include "applets/manager/api/streams/node_stream.h"
#include "applets/manager/api/private.h"
#include "applets/manager/dispatch/request_spaces.h"
#include "base/mem.h"
#include "base/timefmt.h"
#include "codec/base64.h"
#include "codec/metrics.h"
#include "applets/lib/engine/project_labels.h"
#include "applets/lib/routes/labelled.h"
#include "applets/lib/routes/request_log.h"

enum {
	STREAMS_MAX = 96,	/* simultaneous streams: each needs connections to engines */
	PARTS_MAX = 500,	/* tasks in one stream: starting it sends an order for each within
				 * one step */
	/* Bytes that wait for a client. This limits the text that nodes send without credit. */
	UNPACED_MAX = 32 << 20,
};

enum stream_kind { STREAM_LOGS, STREAM_REQUESTS, STREAM_CHECK, STREAM_METRICS };

/* A task in a stream. The engine ends a log with its container, so a followed task needs another
 * part after a restart in place, and after its node's return. */
struct log_source {
	int is_open;		/* it has a part */
	int is_cut;		/* its last part ended with its node's session */
	int64_t started_at;	/* of its container, when its last part began */
	struct log_position position;
};

struct stream {
	enum stream_kind kind;
	struct address request;
	struct asker asker;
	struct log_output output;
	struct client_log_flow flow;
	uint32_t open;		/* number of parts that have not ended */
	struct map seen;	/* task id, or NODE-ID/LOG-ID -> struct log_source */
	int64_t since_ns;	/* the client wants no older lines, */
	char tail[24];		/* and at most so many of each task's past; or "" */
	struct map absent;	/* ids of the tasks whose nodes were away at the start */
	struct map services;	/* ids: their new tasks join the stream */
	char project[NAME_MAX_LEN + 1];	/* its new services join the stream; or "" */
	uint64_t searched;	/* state.applied at the last search for these */
	int stdout_too, stderr_too, follow;
	int is_broken;		/* it lacks lines, so it ends with an error */
	int is_ending;		/* it has no parts, and ends when its queue is sent */
	struct errmsg why;	/* it is broken; else why the first part has no log */
};

struct part {
	struct node_stream way;
	uint64_t id;
	struct stream *stream;
	struct log_source *source;	/* NULL: not a task's log */
	struct log_sender *sender;
	struct log_lines *lines;
	char node_id[ID_LEN + 1];
};

/* Returns the id of a part's node_stream, which sorts like the number. */
static const char *number_key(uint64_t n, char key[ID_LEN + 1])
{
	snprintf(key, ID_LEN + 1, "%016jx", (uintmax_t)n);
	return key;
}

static void send_log_order(struct effects *fx, struct address session, struct session_logs *logs)
{
	order_node(fx, session, &(struct session_order){ .logs = logs });
}

/* ---- the end of parts and streams ---- */

/* fx: NULL if the node cannot be told. */
static void close_part(struct api *api, struct effects *fx, struct part *p)
{
	if (p->source)
		p->source->is_open = 0;
	p->stream->open--;
	log_lines_free(p->lines);
	log_flow_leave(&p->stream->flow, p->sender, fx);
	node_stream_close(&api->log_parts, &p->way);
}

/* Without room in the step, api_log cancels the part when its next piece comes. */
static void cancel_part(struct api *api, struct effects *fx, struct part *p)
{
	if (fx && effects_room(fx) < EFFECTS_MAX / 4)
		fx = NULL;
	if (fx)
		send_log_order(fx, p->way.session,
			       &(struct session_logs){ .id = p->id, .cancel = 1 });
	close_part(api, fx, p);
}

static void cancel_parts(struct api *api, struct effects *fx, const struct stream *s)
{
	struct node_stream_walk w = { map_first(&api->log_parts), .client = &s->request };

	for (struct part *p = s->open ? node_stream_next(&w) : NULL; p; p = node_stream_next(&w))
		cancel_part(api, fx, p);
}

static void close_stream(struct api *api, struct effects *fx, struct stream *s)
{
	cancel_parts(api, fx, s);
	map_remove(&api->log_streams, address_key(&s->request));
	log_flow_done(&s->flow);
	map_done_with_values(&s->seen);
	map_done(&s->services);
	map_done(&s->absent);
	mem_free(s);
}

void logs_done(struct api *api)
{
	while (api->log_streams.count)
		close_stream(api, NULL, map_first(&api->log_streams)->value);
}

void logs_gone(struct api *api, struct api_context *turn, struct address request)
{
	struct stream *s = map_get(&api->log_streams, address_key(&request));

	if (s)
		close_stream(api, turn->fx, s);
}

/* Only the first cause counts. */
static void mark_stream_broken(struct stream *s, const char *message)
{
	if (s->is_broken)
		return;
	s->is_broken = 1;
	errmsg_set(&s->why, ERR_UNAVAILABLE, "%s", message);
}

/* A check has no errors: its reader sees which nodes have answered. node_id may be NULL. */
static void break_stream(const struct api_context *turn, struct stream *s, const char *node_id,
			 const char *why)
{
	const struct node *node = node_id ? state_node(turn->state, node_id) : NULL;

	if (s->kind == STREAM_CHECK)
		return;
	mark_stream_broken(s, arena_printf(turn->arena, "the log%s%s is incomplete: %s",
		node ? " from node " : "", node ? monitor_node_name(node) : "", why));
}

/* A task without a log spoils no other task's log: it is an error only if there is no line. */
static int has_error(const struct stream *s)
{
	return s->is_broken || (*s->why.text && !s->output.has_written);
}

static int is_stream_over(const struct stream *s)
{
	if (!s->follow)
		return !s->open;
	/* As in Docker, a followed stream stays open until its client disconnects. */
	if (s->is_broken)
		return 1;
	/* A single task that never started has nothing to follow. */
	return !s->open && !s->services.count && has_error(s);
}

static void queue_error(struct stream *s)
{
	char line[2 * ERRMSG_MAX];

	snprintf(line, sizeof(line), "%s%s\n", s->output.is_brief ? "" : LOGMUX_ERROR_START,
		 s->why.text);
	if (!s->output.is_raw)
		logmux_add_error(&s->flow.queue, slice_of(line));
	else if (!s->output.has_written)
		buf_add_str(&s->flow.queue, line);
}

/* Sends what the windows allow, and frees a stream that has ended. */
static void run_stream(struct api *api, struct effects *fx, struct stream *s, uint64_t now_ms)
{
	if (!s->is_ending && is_stream_over(s)) {
		s->is_ending = 1;
		cancel_parts(api, fx, s);
		if (has_error(s))
			queue_error(s);
	}
	log_flow_run(&s->flow, fx, now_ms);
	/* Without frames, only a broken connection shows the error. It drops unsent bytes. */
	const int breaks = s->is_broken && s->output.is_raw;

	if (!s->is_ending || log_flow_waiting_bytes(&s->flow))
		return;
	if (breaks && !log_flow_is_delivered(&s->flow))
		return;
	reply_piece(fx, s->request, SLICE(""), 0)->broken = breaks;
	close_stream(api, fx, s);
}

void logs_passed(struct api *api, struct effects *fx, struct address request, uint64_t pieces,
		 uint64_t now_ms)
{
	struct stream *s = map_get(&api->log_streams, address_key(&request));

	if (!s)
		return;
	log_flow_passed(&s->flow, pieces, now_ms);
	run_stream(api, fx, s, now_ms);
}

/* Runs the streams whose parts have ended without a report. */
static void run_ended_streams(struct api *api, struct api_context *turn)
{
	for (struct map_entry *e = map_first(&api->log_streams), *next; e; e = next) {
		struct stream *s = e->value;

		next = map_next(e);
		if (!s->is_ending && is_stream_over(s))
			run_stream(api, turn->fx, s, turn->now_ms);
	}
}

void logs_session_down(struct api *api, struct api_context *turn, struct address session)
{
	struct node_stream_walk w = { map_first(&api->log_parts), .session = &session };

	for (struct part *p = node_stream_next(&w); p; p = node_stream_next(&w)) {
		if (p->stream->follow)
			p->source->is_cut = 1;
		else
			break_stream(turn, p->stream, p->node_id,
				     "the connection to that node broke; try again");
		close_part(api, NULL, p);
	}
	run_ended_streams(api, turn);
}

/* The nodes stop sending when their sessions end. */
void logs_lost(struct api *api, struct api_context *turn)
{
	while (api->log_streams.count) {
		struct stream *s = map_first(&api->log_streams)->value;
		/* An error's frame cannot follow half a frame, and the rest is not sent in time. */
		const int breaks = s->output.is_raw || log_flow_waiting_bytes(&s->flow);

		break_stream(turn, s, NULL, "the swarm's leader changed; try again");
		buf_reset(&s->flow.queue);
		if (!breaks)
			queue_error(s);
		reply_piece(turn->fx, s->request, buf_slice(&s->flow.queue), 0)->broken = breaks;
		close_stream(api, NULL, s);
	}
}

/* ---- the nodes' reports ---- */

/* Returns NULL, or what is wrong with the piece. */
static const char *take_log_text(struct part *p, const struct session_log *log)
{
	const int is_stderr = slice_is(slice_of(log->stream), "stderr");
	struct buf text;
	int err;

	if (log_flow_waiting_bytes(&p->stream->flow) > UNPACED_MAX)
		return "that node sends more than it may";
	buf_init(&text, SESSION_REPORT_MAX);
	err = base64_decode(slice_of(log->data), &text);
	if (err == 0)
		log_lines_feed_text(p->lines, is_stderr ? LOGMUX_STDERR : LOGMUX_STDOUT,
				    buf_slice(&text));
	buf_done(&text);
	return err < 0 ? "that node sends text that is not base64" : NULL;
}

/* Likewise. */
static const char *take_log_piece(struct part *p, const struct session_log *log)
{
	if (log->data)
		return take_log_text(p, log);
	if (!log->bytes.len)
		return NULL;
	if (!log_flow_count(p->sender, log->bytes.len))
		return "that node sends more than it may";
	if (log->lacks_details)
		log_lines_lack_attributes(p->lines);
	return log_lines_feed(p->lines, log->bytes) < 0 ? "that node sends damaged frames" : NULL;
}

static void end_part(struct api *api, struct api_context *turn, struct part *p,
		     const struct session_log *log)
{
	struct stream *s = p->stream;
	/* For a service, a task without a container only has no lines. */
	const char *why = log->is_gone && s->services.count ? NULL : log->err;

	if (why && (log->is_broken || s->kind == STREAM_METRICS))
		break_stream(turn, s, p->node_id, why);
	else if (why && !*s->why.text)
		errmsg_set(&s->why, ERR_UNAVAILABLE, "%s", why);
	if (!log->is_broken)
		log_lines_finish(p->lines);
	close_part(api, turn->fx, p);
}

void api_log(struct api *api, struct api_context *turn, struct address session,
	     const struct session_log *log)
{
	char key[ID_LEN + 1];
	struct part *p = node_stream_find(&api->log_parts, number_key(log->id, key), session);

	/* The client disconnected while this piece was on its way, or the step had no room to
	 * cancel the part. */
	if (!p && !log->end)
		send_log_order(turn->fx, session,
			       &(struct session_logs){ .id = log->id, .cancel = 1 });
	if (!p)
		return;
	struct stream *s = p->stream;
	const char *fault = take_log_piece(p, log);

	if (fault) {
		break_stream(turn, s, p->node_id, fault);
		cancel_parts(api, turn->fx, s);	/* the count of its credit is lost */
	} else if (log->end) {
		end_part(api, turn, p, log);
	}
	run_stream(api, turn->fx, s, turn->now_ms);
}

/* ---- start ---- */

/* The tasks whose logs the stream merges. */
struct sources {
	const char *project;	/* or NULL */
	const struct task *tasks[PARTS_MAX];
	uint32_t count;
	struct strings services;	/* ids: their new tasks join the stream */
	uint64_t slot;		/* the client shows only this replica's lines; 0: all */
	const struct node *absent;	/* has a log, too, but is not connected */
	struct strings absent_tasks;
};

static int has_had_container(const struct task *t)
{
	const struct container_status *status = t->status.container_status;

	return t->status.state >= TASK_STARTING && status && status->container_id &&
	       *status->container_id && t->node_id;
}

static int has_log(const struct api_context *turn, const struct task *t)
{
	const struct node *node = has_had_container(t) ? state_node(turn->state, t->node_id) : NULL;

	/* Such a node may have a session, but its engine does not answer. */
	if (!node || node->status.state == NODE_DISCONNECTED || node->status.state == NODE_DOWN)
		return 0;
	return assignments_session(turn->dispatch, t->node_id).id != 0;
}

/* t: a task whose log cannot be fetched. */
static void note_absent_node(const struct call *c, struct sources *from, const struct task *t)
{
	const struct node *node =
		has_had_container(t) ? state_node(c->turn->state, t->node_id) : NULL;
	struct strings *ids = &from->absent_tasks;

	if (!node)
		return;
	if (!from->absent && (!from->slot || from->slot == t->slot))
		from->absent = node;
	ids->items = arena_grow(c->turn->arena, ids->items, ids->count, sizeof(*ids->items));
	ids->items[ids->count++] = t->meta.id;
}

/* Sends the order with the part's id. The caller sets the part's lines. */
static struct part *add_part(struct api *api, struct api_context *turn, struct stream *s,
			     const char *node_id, struct session_logs *order)
{
	struct node_stream way = { .client = s->request, .asker = s->asker,
				   .session = assignments_session(turn->dispatch, node_id) };
	struct part *p;

	order->id = ++api->log_last;
	number_key(order->id, way.id);
	p = node_stream_open(&api->log_parts, &way, sizeof(*p));
	snprintf(p->node_id, sizeof(p->node_id), "%s", node_id);
	p->id = order->id;
	p->stream = s;
	p->sender = log_flow_join(&s->flow, way.session, order);
	s->open++;
	send_log_order(turn->fx, way.session, order);
	return p;
}

/* Returns 1 if the log driver adds details to each line. Others are not asked for, because not all
 * engines know the parameter. */
static int has_log_details(const struct driver_config *driver)
{
	static const char *const options[] = { "labels", "labels-regex", "env", "env-regex",
					       "tag" };
	int has = 0;

	for (size_t i = 0; driver && i < sizeof(options) / sizeof(options[0]); i++)
		has |= labels_get(&driver->options, options[i]) != NULL;
	return has;
}

/* Continues the source of that name in a new part. */
static void open_part_source(struct api_context *turn, struct part *p, const char *service_id,
			     const char *name, bool has_attributes)
{
	struct stream *s = p->stream;
	const char *details = arena_printf(turn->arena,
		"com.docker.swarm.node.id=%s,com.docker.swarm.service.id=%s,"
		"com.docker.swarm.task.id=%s ", p->node_id, service_id, name);

	p->source = map_get(&s->seen, slice_of(name));
	if (!p->source) {
		p->source = mem_new(sizeof(*p->source));
		for (int i = 0; i < LOGMUX_STREAMS; i++)
			p->source->position.sent[i].time_ns = s->since_ns;
		map_set(&s->seen, slice_of(name), p->source);
	}
	p->lines = log_lines_new(&s->output, &p->source->position, details, has_attributes);
	p->source->is_open = 1;
	p->source->is_cut = 0;
}

/* since, tail: NULL = everything. */
static void begin_part(struct api *api, struct api_context *turn, struct stream *s,
		       const struct task *t, const char *since, const char *tail)
{
	const int has_attributes = s->output.details && has_log_details(task_log_driver(t));
	struct part *p = add_part(api, turn, s, t->node_id, &(struct session_logs){
		.task_id = t->meta.id, .stdout_too = s->stdout_too, .stderr_too = s->stderr_too,
		.follow = s->follow, .details = has_attributes, .since = since, .tail = tail,
	});

	open_part_source(turn, p, t->service_id ? t->service_id : "", t->meta.id, has_attributes);
	p->source->started_at = t->status.run ? t->status.run->started_at : 0;
}

/* Returns 0, or -1 after replying with an error. */
static int admit_stream(struct call *c, uint32_t places)
{
	struct quota share = { .asker = node_stream_asker(query_text(c, "asker")) };

	for (struct map_entry *e = map_first(&c->api->log_streams); e; e = map_next(e))
		quota_count(&share, ((const struct stream *)e->value)->asker);
	if (quota_has_room(&share, places))
		return 0;
	fail(c, 503, "%u log streams are open: end one first", share.taken);
	return -1;
}

/* Likewise for the nodes' places. Only a followed task that is alive keeps its place. */
static int admit_followed_tasks(struct call *c, const struct sources *from)
{
	const struct asker asker = node_stream_asker(query_text(c, "asker"));
	const struct node *full = NULL;

	for (struct map_entry *e = state_first(c->turn->state, OBJECT_NODE); e && !full;
	     e = map_next(e)) {
		const struct node *node = state_entry(e);
		struct address session = assignments_session(c->turn->dispatch, node->meta.id);
		struct node_stream_walk w = { map_first(&c->api->log_parts), .session = &session };
		struct quota share = { .asker = asker };

		for (uint32_t i = 0; i < from->count && asker.group; i++) {
			if (task_is_dead(from->tasks[i]) ||
			    strcmp(from->tasks[i]->node_id, node->meta.id) != 0)
				continue;
			for (struct part *p = node_stream_next(&w); p; p = node_stream_next(&w))
				quota_count(&share, p->way.asker);
			full = quota_has_room(&share, QUOTA_LOGS_MAX) ? full : node;
			quota_count(&share, asker);
		}
	}
	if (full)
		fail(c, 503, "too many logs of node %s would be followed: end a stream, or ask for "
		     "fewer tasks", monitor_node_name(full));
	return full ? -1 : 0;
}

static struct stream *begin_stream(struct call *c, enum stream_kind kind, int raw)
{
	struct stream *s = mem_new(sizeof(*s));
	struct effect_reply *x;

	s->kind = kind;
	s->request = c->from;
	s->asker = node_stream_asker(query_text(c, "asker"));
	map_init(&s->seen);
	map_init(&s->services);
	map_init(&s->absent);
	log_flow_init(&s->flow, c->from);
	s->output = (struct log_output){ .out = &s->flow.queue, .is_raw = raw };
	map_set(&c->api->log_streams, address_key(&s->request), s);
	x = &effects_add(c->turn->fx, EFFECT_REPLY)->reply;
	x->to = c->from;
	x->status = 200;
	/* Before API version 1.42 both kinds of stream had one name. */
	x->type = kind == STREAM_METRICS ? SLICE(METRICS_TYPE) :
		raw || (c->version && c->version < 142) ?
		SLICE("application/vnd.docker.raw-stream") :
		SLICE("application/vnd.docker.multiplexed-stream");
	x->more = 1;
	return s;
}

/* Docker's clients send an empty value for an option that was not given. */
static const char *query_or_null(struct call *c, const char *name)
{
	const char *text = query_text(c, name);

	return *text ? text : NULL;
}

/* The other nodes' lines are still sent, so the new tasks' logs can be read after a failover. */
static void miss_absent_node(const struct api_context *turn, struct stream *s,
			     const struct node *node)
{
	break_stream(turn, s, node->meta.id, node->status.state == NODE_DOWN ?
		     "that node is down; start it, or remove it with 'swarmbox node rm'" :
		     "that node or its engine does not answer; see 'swarmbox health'");
}

/* Begins a stream with the options of the query, and still without parts. */
static struct stream *begin_log_stream(struct call *c, enum stream_kind kind,
				       const struct sources *from, int is_tty)
{
	const char *since = query_or_null(c, "since"), *tail = query_or_null(c, "tail");
	const int is_brief = http_query_bool(c->query, "lines");
	struct stream *s = begin_stream(c, kind, is_tty && !is_brief);

	s->stdout_too = http_query_bool(c->query, "stdout");
	s->stderr_too = http_query_bool(c->query, "stderr");
	s->follow = http_query_bool(c->query, "follow");
	s->output.timestamps = http_query_bool(c->query, "timestamps");
	s->output.details = http_query_bool(c->query, "details");
	s->output.is_brief = is_brief;
	snprintf(s->project, sizeof(s->project), "%s", from->project ? from->project : "");
	(void)slice_to_fixed(slice_of(since), 9, &s->since_ns);	/* the engine checks it */
	if (slice_is(slice_of(tail), "0"))
		s->since_ns = c->turn->clock_ns;
	else
		snprintf(s->tail, sizeof(s->tail), "%s", tail ? tail : "");
	for (uint32_t i = 0; i < from->absent_tasks.count; i++)
		map_set(&s->absent, slice_of(from->absent_tasks.items[i]), NULL);
	for (uint32_t i = 0; i < from->services.count; i++)
		map_set(&s->services, slice_of(from->services.items[i]), NULL);
	return s;
}

static enum api_outcome start_stream(struct call *c, const struct sources *from, int is_tty)
{
	const char *since = query_or_null(c, "since"), *tail = query_or_null(c, "tail");

	if (!http_query_bool(c->query, "stdout") && !http_query_bool(c->query, "stderr"))
		return fail(c, 500, "Bad parameters: you must choose at least one stream");
	if (admit_stream(c, STREAMS_MAX) < 0 ||
	    (http_query_bool(c->query, "follow") && admit_followed_tasks(c, from) < 0))
		return API_REPLIED;
	struct stream *s = begin_log_stream(c, STREAM_LOGS, from, is_tty);

	for (uint32_t i = 0; i < from->count; i++)
		begin_part(c->api, c->turn, s, from->tasks[i], since, tail);
	if (from->absent && !s->follow)
		miss_absent_node(c->turn, s, from->absent);
	run_stream(c->api, c->turn->fx, s, c->turn->now_ms);
	return API_REPLIED;
}

static int has_tty(const struct task_spec *t)
{
	return t->container_spec && t->container_spec->tty;
}

/* Adds the tasks of the service c->ref. Returns it, or NULL after replying with an error. */
static const struct service *add_log_service(struct call *c, struct sources *from)
{
	const struct service *s = find_object(c, OBJECT_SERVICE);
	struct state_tasks it;

	if (!s || strings_have(&from->services, s->meta.id))
		return s;
	from->services = strings_with(c->turn->arena, &from->services, s->meta.id);
	for (const struct task *t = state_service_tasks(c->turn->state, s->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (!has_log(c->turn, t)) {
			note_absent_node(c, from, t);
			continue;
		}
		if (from->count == PARTS_MAX) {
			fail(c, 503, "service %s has more than %d tasks with logs: ask for "
			     "those of a task", s->spec.name, PARTS_MAX);
			return NULL;
		}
		from->tasks[from->count++] = t;
	}
	return s;
}

enum api_outcome service_logs(struct call *c)
{
	struct sources from = { .count = 0 };
	const struct service *s = add_log_service(c, &from);

	return s ? start_stream(c, &from, has_tty(&s->spec.task_template)) : API_REPLIED;
}

/* Not in Docker's API: ?services=a,b. The stream has frames, also for tasks with a terminal. */
enum api_outcome swarm_logs(struct call *c)
{
	struct slice rest = slice_of(query_text(c, "services"));
	struct sources from = { .project = query_text(c, "project") };

	/* Without a number, all slots count. */
	(void)slice_to_u64(slice_of(query_text(c, "shown-slot")), UINT32_MAX, &from.slot);
	while (rest.len) {
		if (from.services.count == PARTS_MAX)
			return fail(c, 400, INVALID_ARGUMENT "more than %d services", PARTS_MAX);
		c->ref = arena_str(c->turn->arena, slice_cut(&rest, ','));
		if (!add_log_service(c, &from))
			return API_REPLIED;
	}
	return start_stream(c, &from, 0);
}

enum api_outcome task_logs(struct call *c)
{
	const struct task *t = find_object(c, OBJECT_TASK);
	struct sources from = { .count = 0 };

	if (!t)
		return API_REPLIED;
	if (has_log(c->turn, t))
		from.tasks[from.count++] = t;
	else
		note_absent_node(c, &from, t);
	return start_stream(c, &from, has_tty(&t->spec));
}

enum api_outcome swarm_check(struct call *c)
{
	struct stream *s;

	if (admit_stream(c, STREAMS_MAX) < 0)
		return API_REPLIED;
	s = begin_stream(c, STREAM_CHECK, 1);
	s->output.details = 1;
	for (struct map_entry *e = state_first(c->turn->state, OBJECT_NODE);
	     e && s->open < PARTS_MAX; e = map_next(e)) {
		const struct node *node = state_entry(e);

		if (!assignments_session(c->turn->dispatch, node->meta.id).id)
			continue;
		/* The id begins each line, so that a node cannot report in another node's name. */
		const char *head = arena_printf(c->turn->arena, "\n%s ", node->meta.id);

		add_part(c->api, c->turn, s, node->meta.id, &(struct session_logs){ .check = 1 })
			->lines = log_lines_new(&s->output, NULL, head, false);
	}
	run_stream(c->api, c->turn->fx, s, c->turn->now_ms);
	return API_REPLIED;
}

enum api_outcome node_metrics(struct call *c)
{
	const struct node *node = find_object(c, OBJECT_NODE);

	if (!node)
		return API_REPLIED;
	if (!assignments_session(c->turn->dispatch, node->meta.id).id)
		return fail(c, 503, "node %s is not connected", c->ref);
	/* Readers of logs must not stop the scrapes. */
	if (admit_stream(c, 2 * STREAMS_MAX) < 0)
		return API_REPLIED;
	c->query.len = 0;	/* scrapes count for no client's ration */
	struct stream *s = begin_stream(c, STREAM_METRICS, 1);

	add_part(c->api, c->turn, s, node->meta.id, &(struct session_logs){ .metrics = 1 })
		->lines = log_lines_new(&s->output, NULL, "", false);
	return API_REPLIED;
}

/* ---- the request log ---- */

enum request_reach { REQUESTS_READABLE, REQUESTS_AWAY, REQUESTS_NOT_KEPT };

static enum request_reach classify_request_node(const struct api_context *turn,
						const struct node *node)
{
	/* Only the description of the present session tells the node's level. */
	if (!assignments_is_described(turn->dispatch, node->meta.id))
		return REQUESTS_AWAY;
	return node_level(node) < REQUEST_LOG_LEVEL ? REQUESTS_NOT_KEPT : REQUESTS_READABLE;
}

/* Begins the part of a service on a node, or continues it after the node's return. */
static void read_node_requests(struct api *api, struct api_context *turn, struct stream *s,
			       const struct node *node, const char *service_id, const char *log_id)
{
	const char *name = arena_printf(turn->arena, "%s/%s", node->meta.id, log_id);
	const struct log_source *from = map_get(&s->seen, slice_of(name));

	if (from && from->is_cut && node->status.state == NODE_DOWN)
		break_stream(turn, s, node->meta.id, "that node is down; see 'swarmbox health'");
	if ((from && !from->is_cut) || classify_request_node(turn, node) != REQUESTS_READABLE)
		return;
	if (s->open >= PARTS_MAX) {
		break_stream(turn, s, NULL, "it has too many services and nodes; name a service");
		return;
	}
	const int64_t since_ns =
		from ? log_lines_resume_s(&from->position) * SECOND_NS : s->since_ns;
	struct session_logs order = {
		.requests_of = log_id, .follow = s->follow, .tail = from ? NULL : s->tail,
		.since = arena_printf(turn->arena, "%jd.%09jd", since_ns / SECOND_NS,
				      since_ns % SECOND_NS),
	};

	open_part_source(turn, add_part(api, turn, s, node->meta.id, &order), service_id, name,
			 false);
}

static void read_all_requests(struct api *api, struct api_context *turn, struct stream *s)
{
	for (struct map_entry *id = map_first(&s->services); id; id = map_next(id)) {
		const struct service *service = state_service(turn->state, id->key.data);

		if (!service || !labelled_needs_ingress(service))
			continue;
		const char *log_id = request_spaces_log_of(turn->arena, turn->state, service);

		for (struct map_entry *e = state_first(turn->state, OBJECT_NODE); e;
		     e = map_next(e)) {
			if (s->follow && effects_room(turn->fx) < EFFECTS_MAX / 4)
				return;
			read_node_requests(api, turn, s, state_entry(e), id->key.data, log_id);
		}
	}
}

/* Returns a message that names the nodes whose requests are missing; "" without any. */
static const char *name_missing_requests(const struct api_context *turn)
{
	static const char *const causes[] = {
		[REQUESTS_AWAY] = "no connection; see 'swarmbox health'",
		[REQUESTS_NOT_KEPT] = "an older swarmbox keeps none; run 'swarmbox upgrade'",
	};
	const char *text = "";

	for (enum request_reach why = REQUESTS_AWAY; why <= REQUESTS_NOT_KEPT; why++) {
		const char *names = "";

		for (struct map_entry *e = state_first(turn->state, OBJECT_NODE);
		     e && strlen(names) < ERRMSG_MAX; e = map_next(e)) {
			if (classify_request_node(turn, state_entry(e)) == why)
				names = arena_printf(turn->arena, "%s%s%s", names,
						     *names ? ", " : "",
						     monitor_node_name(state_entry(e)));
		}
		if (*names)
			text = arena_printf(turn->arena, "%s%sthe requests on %s are missing: %s",
					    text, *text ? "; " : "", names, causes[why]);
	}
	return text;
}

/* A followed stream waits for such nodes, and begins with a warning on its stderr. */
static void tell_missing_requests(const struct api_context *turn, struct stream *s)
{
	const char *text = name_missing_requests(turn);
	struct log_position at = { .has_begun = false };

	if (!*text)
		return;
	if (!s->follow) {
		mark_stream_broken(s, text);
		return;
	}
	struct log_lines *lines =
		log_lines_new(&s->output, &at, "com.docker.swarm.task.id= ", false);

	log_lines_feed_text(lines, LOGMUX_STDERR,
			    slice_of(arena_printf(turn->arena, "warning: %s\n", text)));
	log_lines_free(lines);
}

/* Not in Docker's API: ?services=a,b, and the other parameters of /swarm/logs. */
enum api_outcome swarm_requests(struct call *c)
{
	struct slice rest = slice_of(query_text(c, "services"));
	/* No check of a login's stacks would apply to the services that join later. */
	struct sources from = {
		.project = c->author.stacks.count ? NULL : query_text(c, "project"),
	};
	size_t routed = 0;

	while (rest.len) {
		if (from.services.count == PARTS_MAX)
			return fail(c, 400, INVALID_ARGUMENT "more than %d services", PARTS_MAX);
		c->ref = arena_str(c->turn->arena, slice_cut(&rest, ','));
		const struct service *service = find_object(c, OBJECT_SERVICE);

		if (!service)
			return API_REPLIED;
		from.services = strings_with(c->turn->arena, &from.services, service->meta.id);
		routed += labelled_needs_ingress(service) != 0;
	}
	if (!routed)
		return fail(c, 400, "only requests to routes are logged, and %s no route: add the "
			    "label swarmbox.http.host",
			    from.services.count == 1 ? "this service has" : "these services have");
	if (admit_stream(c, STREAMS_MAX) < 0)
		return API_REPLIED;
	struct stream *s = begin_log_stream(c, STREAM_REQUESTS, &from, 0);

	tell_missing_requests(c->turn, s);
	read_all_requests(c->api, c->turn, s);
	run_stream(c->api, c->turn->fx, s, c->turn->now_ms);
	return API_REPLIED;
}

/* ---- new tasks of followed services ---- */

/* Forgets tasks that no longer exist, so that a stream can follow a service forever. */
static void forget_removed(const struct state *state, struct stream *s)
{
	struct map_entry *next;

	for (struct map_entry *e = map_first(&s->seen); e; e = next) {
		next = map_next(e);
		if (!state_task(state, e->key.data) && !((struct log_source *)e->value)->is_open)
			mem_free(map_remove(&s->seen, e->key));
	}
}

/* The client wants all lines of a new task, but not the whole past of one whose node was away. */
static void follow_task(struct api *api, struct api_context *turn, struct stream *s,
			const struct task *t)
{
	const char *since = arena_printf(turn->arena, "%jd.%09jd", s->since_ns / SECOND_NS,
					 s->since_ns % SECOND_NS);

	if (map_find(&s->absent, slice_of(t->meta.id)))
		begin_part(api, turn, s, t, s->since_ns > 0 ? since : NULL, s->tail);
	else
		begin_part(api, turn, s, t, NULL, NULL);
}

static void follow_service(struct api *api, struct api_context *turn, struct stream *s,
			   const char *id)
{
	struct state_tasks it;

	for (const struct task *t = state_service_tasks(turn->state, id, &it); t;
	     t = state_tasks_next(&it)) {
		if (s->seen.count >= PARTS_MAX)
			forget_removed(turn->state, s);
		if (s->seen.count >= PARTS_MAX || effects_room(turn->fx) < EFFECTS_MAX / 4)
			return;
		if (has_log(turn, t) && !map_find(&s->seen, slice_of(t->meta.id)))
			follow_task(api, turn, s, t);
	}
}

static int is_node_lost(const struct state *state, const char *node_id)
{
	const struct node *node = state_node(state, node_id);

	return !node || node->status.state == NODE_DOWN;
}

static void resume_source(struct api *api, struct api_context *turn, struct stream *s,
			  const struct task *t, const struct log_source *from)
{
	const int has_restarted = t->status.run && t->status.run->started_at != from->started_at;

	if (from->is_cut && is_node_lost(turn->state, t->node_id))
		break_stream(turn, s, t->node_id, "that node is down; see 'swarmbox health'");
	else if ((from->is_cut || has_restarted) && has_log(turn, t))
		begin_part(api, turn, s, t,
			   arena_printf(turn->arena, "%jd", log_lines_resume_s(&from->position)),
			   NULL);
}

static void resume_sources(struct api *api, struct api_context *turn, struct stream *s)
{
	for (struct map_entry *e = map_first(&s->seen);
	     e && effects_room(turn->fx) >= EFFECTS_MAX / 4; e = map_next(e)) {
		const struct log_source *from = e->value;
		const struct task *t = from->is_open ? NULL : state_task(turn->state, e->key.data);

		if (t)
			resume_source(api, turn, s, t, from);
	}
}

static void follow_project(const struct state *state, struct stream *s)
{
	struct map_entry *next;

	s->searched = state->applied;
	for (struct map_entry *e = map_first(&s->services); e; e = next) {
		next = map_next(e);
		if (!state_service(state, e->key.data))
			map_remove(&s->services, e->key);
	}
	for (struct map_entry *e = state_first(state, OBJECT_SERVICE); e; e = map_next(e)) {
		const struct service *service = state_entry(e);
		const struct labels *labels = &service->spec.labels;

		if (slice_is(slice_of(labels_get(labels, PROJECT_NAME_LABEL)), s->project) &&
		    !slice_is(slice_of(labels_get(labels, PROJECT_ONE_OFF_LABEL)), "True"))
			map_set(&s->services, e->key, NULL);
	}
}

void api_follow(struct api *api, struct api_context *turn)
{
	for (struct map_entry *e = map_first(&api->log_streams); e; e = map_next(e)) {
		struct stream *s = e->value;

		if (!s->follow || s->is_ending)
			continue;
		if (*s->project && s->searched != turn->state->applied)
			follow_project(turn->state, s);
		if (s->kind == STREAM_REQUESTS) {
			read_all_requests(api, turn, s);
			continue;
		}
		resume_sources(api, turn, s);
		for (struct map_entry *id = map_first(&s->services); id; id = map_next(id))
			follow_service(api, turn, s, id->key.data);
	}
	if (effects_room(turn->fx) >= EFFECTS_MAX / 2)
		run_ended_streams(api, turn);
}
