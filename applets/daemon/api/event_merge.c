/*
 * Merges the manager's events (applets/manager/api/streams/events.c) with the engine's into one
 * stream for a client. Implements the event_merge part of api.h.
 *
 * Easy to get wrong: many clients parse each HTTP chunk as one event. Writing a chunk may report
 * that the client is gone, which frees the stream.
 */
#include <string.h>
#include "applets/daemon/api/api.h"
#include "applets/daemon/api/nameview.h"
#include "applets/daemon/events/events.h"
#include "applets/daemon/managing/managing.h"
#include "applets/daemon/working/working.h"
#include "base/mem.h"
#include "docker/docker.h"
#include "applets/daemon/api/netview.h"

enum {
	REFUSAL_MS = 20,	/* the answer waits so long for an error of the engine, */
	PAST_MS = 200,		/* and so long for its past events, to sort ours between them */
};

struct event_stream {
	struct event_merge *merge;
	uint64_t id;		/* of the request, and of the call to the engine */
	int has_engine;		/* then the engine's stream decides when this stream ends */
	int has_begun;		/* the client has the answer's head */
	const char *type;	/* of the answer: one of event_types */
	struct lines lines;	/* from the engine */
	struct buf held;	/* lines from the manager */
	struct buf filters;	/* the client's, as JSON */
	struct loop_timer timer;
};

#define SEQUENCE_TYPE "application/json-seq"	/* RFC 7464: each event begins with 0x1e */

/* Returns the type that the client prefers. All others are lines of JSON. */
static const char *accepted_event_type(const struct http_head *head)
{
	static const char *const event_types[] = { "application/jsonl", "application/x-ndjson",
						   SEQUENCE_TYPE };
	const char *best = "application/json";
	int64_t best_weight = 0;

	for (size_t i = 0; i < sizeof(event_types) / sizeof(*event_types); i++) {
		int64_t weight = http_head_accepts(head, event_types[i]);

		if (weight <= best_weight)
			continue;
		best = event_types[i];
		best_weight = weight;
	}
	return best;
}

/* Returns the time of the first event; 0 if it has none. */
static int64_t first_event_ns(struct slice lines)
{
	const struct json *event;
	int64_t ns = 0;
	struct arena a;

	arena_init(&a);
	if (json_parse(&a, slice_cut(&lines, '\n'), &event, NULL) == 0)
		(void)json_to_i64(json_get(event, "timeNano"), &ns);
	arena_done(&a);
	return ns;
}

/* Frees the lines. */
static void send_event_lines(struct event_stream *s, struct buf lines)
{
	struct event_merge *m = s->merge;
	uint64_t id = s->id;
	int is_sequence = slice_is(slice_of(s->type), SEQUENCE_TYPE);
	struct buf record;

	if (!s->has_begun) {
		s->has_begun = 1;
		api_server_reply(m->server, id, &(struct http_reply){
			.status = 200, .content_type = slice_of(s->type), .more = 1 });
	}
	buf_init(&record, SERVER_OUT_MAX);
	for (struct slice rest = buf_slice(&lines); rest.len;) {
		struct slice line = slice_cut(&rest, '\n');

		line.len += rest.data != NULL;
		buf_reset(&record);
		buf_add(&record, "\x1e", is_sequence != 0);
		buf_add_slice(&record, line);
		api_server_piece(m->server, id, buf_slice(&record), 1);
	}
	buf_done(&record);
	buf_done(&lines);
}

static void send_held_events(struct loop_timer *t)
{
	struct event_stream *s = t->context;
	struct buf lines = s->held;

	buf_init(&s->held, SERVER_OUT_MAX);
	send_event_lines(s, lines);
}

static void add_engine_event(const struct event_stream *s, struct slice line, struct buf *out)
{
	struct netview view;
	struct arena a;

	arena_init(&a);
	if (memmem(line.data, line.len, "\"network\"", strlen("\"network\""))) {
		view = engine_calls_view(s->merge->working, &a, 0);
		line = netview_event(&view, line);
	}
	line = nameview_event(&a, buf_slice(&s->filters), line);
	if (line.len) {
		buf_add_slice(out, line);
		buf_add_char(out, '\n');
	}
	arena_done(&a);
}

static void on_engine_events(void *context, uint64_t id, struct slice piece)
{
	struct event_merge *m = context;
	struct event_stream *s = map_get(&m->streams, map_id_key(&id));
	struct slice line;
	struct buf out;

	buf_init(&out, SERVER_OUT_MAX);
	lines_feed(&s->lines, piece);
	while (lines_next(&s->lines, &line)) {
		while (s->held.len && first_event_ns(buf_slice(&s->held)) <= first_event_ns(line)) {
			size_t n = slice_find(buf_slice(&s->held), '\n') + 1;

			buf_add(&out, s->held.data, n);
			buf_consume(&s->held, n);
		}
		add_engine_event(s, line, &out);
	}
	send_event_lines(s, out);
}

static void on_events_end(void *context, uint64_t id, int status, struct slice body,
			  const char *why)
{
	struct event_merge *m = context;
	struct event_stream *s = map_get(&m->streams, map_id_key(&id));

	if (status == 200) {
		send_held_events(&s->timer);
		api_server_piece(m->server, id, SLICE(""), 0);
	} else if (s->has_begun) {
		api_server_break(m->server, id);
	} else if (status) {
		api_server_reply(m->server, id, &(struct http_reply){
			.status = 400, .content_type = SLICE("application/json"), .body = body });
	} else {
		daemon_refuse(m->server, id, 502, why);
	}
	event_merge_close(m, id);
	event_queue_gone(m->queue, id);
}

void event_merge_begin(struct event_merge *m)
{
	m->handler = (struct engine_client_handler){ m, on_events_end, on_engine_events };
	engine_client_init(&m->engine, m->loop, &m->handler, m->config->engine_path);
	map_init(&m->streams);
}

void event_merge_close(struct event_merge *m, uint64_t id)
{
	struct event_stream *s = map_remove(&m->streams, map_id_key(&id));

	if (!s)
		return;
	engine_client_cancel(&m->engine, id);
	loop_timer_clear(m->loop, &s->timer);
	lines_done(&s->lines);
	buf_done(&s->held);
	buf_done(&s->filters);
	mem_free(s);
}

void event_merge_end(struct event_merge *m)
{
	while (m->streams.count)
		event_merge_close(m,
				  ((struct event_stream *)map_first(&m->streams)->value)->id);
	engine_client_done(&m->engine);
}

void event_merge_open(struct event_merge *m, const struct effect_reply *x)
{
	struct event_stream *s;
	struct http_head head;
	struct netview view;
	struct buf target;
	struct arena a;

	if (api_server_head(m->server, x->to.id, &head) < 0)
		return;
	arena_init(&a);
	view = engine_calls_view(m->working, &a, 0);
	buf_init(&target, HTTP_SERVE_HIJACK_MAX);
	api_server_fit_target(m->server, head.target, &target);
	s = mem_new(sizeof(*s));
	*s = (struct event_stream){ m, x->to.id, x->status == API_ALL_EVENTS,
				    .type = accepted_event_type(&head),
				    .timer = { .call = send_held_events, .context = s } };
	lines_init(&s->lines);
	buf_init(&s->held, SERVER_OUT_MAX);
	buf_add_slice(&s->held, x->body);
	buf_init(&s->filters, HTTP_SERVE_HIJACK_MAX);
	buf_add_slice(&s->filters, netview_filters(&a, buf_slice(&target)));
	map_set(&m->streams, map_id_key(&s->id), s);
	loop_timer_set(m->loop, &s->timer, !s->has_engine ? 0 :
		       loop_now_ms(m->loop) + (s->held.len ? PAST_MS : REFUSAL_MS));
	if (s->has_engine)
		engine_client_call(&m->engine, &(struct engine_client_request){
			s->id, SLICE("GET"), netview_target(&view, buf_slice(&target)),
			.pieces = 1 });
	buf_done(&target);
	arena_done(&a);
}

int event_merge_take(struct event_merge *m, const struct effect_reply_chunk *x)
{
	struct event_stream *s = map_get(&m->streams, map_id_key(&x->to.id));

	if (!s)
		return 0;
	buf_add_slice(&s->held, x->body);
	if (!x->more && !s->has_engine)
		on_events_end(m, s->id, 200, x->body, NULL);
	else if (!s->timer.place)
		send_held_events(&s->timer);
	return 1;
}
