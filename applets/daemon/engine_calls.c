/*
 * Calls to the engine: those of the worker, and those for requests that manager and engine answer
 * together (api_adds_engine). For these the engine is asked first, and the manager gets its answer
 * as the body of the request. Implements private.h.
 */
#include "applets/daemon/private.h"
#include "applets/manager/api/api.h"
#include "base/mem.h"
#include "io/log.h"

enum {
	ASK_MS = 2000,		/* a hung engine: then the manager answers alone */
	NEEDED_MS = 50000,	/* for an answer without which the manager has none */
	QUESTIONS_MAX = 512,	/* at once; each takes a connection with the engine */
	LIST_MAX = 8 << 20,	/* some thousand networks or containers */
};

struct engine_question {
	struct engine_question *next;
	uint64_t id;		/* of the request */
	struct arena arena;
	struct slice method, target;	/* of the request; in the arena */
};

static struct engine_question **find_engine_question(struct daemon *d, uint64_t id)
{
	struct engine_question **at = &d->questions;

	while (*at && (*at)->id != id)
		at = &(*at)->next;
	return at;
}

static struct engine_question *unlink_question(struct engine_question **at)
{
	struct engine_question *q = *at;

	*at = q->next;
	return q;
}

static void free_question(struct engine_question *q)
{
	arena_done(&q->arena);
	mem_free(q);
}

/* The engine's part of an answer: the manager's turn. */
static void on_question_reply(void *context, uint64_t id, int status, struct slice body,
			      const char *why)
{
	struct daemon *d = context;
	struct engine_question **at = find_engine_question(d, id), *q;
	struct event ev = { .kind = EVENT_REQUEST };

	(void)why;
	if (!*at)
		return;
	q = unlink_question(at);
	ev.request = (struct event_request){ .id = q->id, .method = q->method,
					     .target = q->target };
	if (status && body.len <= LIST_MAX)
		ev.request.body = body;
	else
		log_printf(LOG_WARNING, "the answer to %.*s lacks the engine's part: %s",
			   SLICE_ARGS(q->target),
			   status ? "it is too long" : "the engine does not answer");
	daemon_request(d, &ev);
	free_question(q);
}

static void on_engine_reply(void *context, uint64_t id, int status, struct slice body,
			    const char *why)
{
	const struct daemon *d = context;
	struct event ev = {
		.kind = EVENT_ENGINE_REPLY,
		.engine_reply = { .id = id, .status = status, .body = body, .why = slice_of(why),
				  .is_timeout = engine_client_is_timeout(&d->engine) }
	};

	log_printf(LOG_DEBUG, "engine call %llu: answered %d %s", (unsigned long long)id, status,
		   status ? "" : why);
	daemon_deliver(context, WORKER, &ev);
}

static void on_engine_data(void *context, uint64_t id, struct slice piece)
{
	struct event ev = { .kind = EVENT_ENGINE_DATA, .engine_data = { id, piece } };

	daemon_deliver(context, WORKER, &ev);
}

void engine_calls_begin(struct daemon *d)
{
	d->engine_handler = (struct engine_client_handler){ d, on_engine_reply, on_engine_data };
	engine_client_init(&d->engine, &d->loop, &d->engine_handler, d->config->engine_path);
	d->questions_handler = (struct engine_client_handler){ d, on_question_reply, NULL };
	engine_client_init(&d->questions_engine, &d->loop, &d->questions_handler,
			   d->config->engine_path);
}

void engine_calls_end(struct daemon *d)
{
	engine_client_done(&d->engine);
	engine_client_done(&d->questions_engine);
	while (d->questions)
		free_question(unlink_question(&d->questions));
}

void engine_calls_start(struct daemon *d, const struct effect_engine_call *x)
{
	struct engine_client_request request = {
		.id = x->id,
		.method = x->method,
		.target = x->target,
		.body = x->body,
		.headers = x->headers,
		.timeout_ms = x->timeout_ms,
		.pieces = x->pieces,
		.hijacks = x->hijacks,
	};
	struct slice query = x->target, path = slice_cut(&query, '?');

	/* Without the query: a client may have put a registry's login into it. */
	log_printf(LOG_DEBUG, "engine call %llu: %.*s %.*s", (unsigned long long)request.id,
		   SLICE_ARGS(request.method), SLICE_ARGS(path));
	engine_client_call(&d->engine, &request);
}

static uint32_t count_questions(const struct daemon *d)
{
	uint32_t count = 0;

	for (const struct engine_question *q = d->questions; q; q = q->next)
		count++;
	return count;
}

int engine_calls_ask(struct daemon *d, uint64_t id, const struct http_head *head)
{
	int changes = !slice_is(head->method, "GET");
	struct engine_client_request call = { .id = id, .method = head->method,
					      .timeout_ms = ASK_MS };
	struct engine_question *q;
	struct arena a;

	arena_init(&a);
	if (d->dir.locked || (changes && !d->manager) ||
	    !api_adds_engine(&a, head->method, head->target, &call.target)) {
		arena_done(&a);
		return 0;
	}
	if (count_questions(d) == QUESTIONS_MAX) {
		arena_done(&a);
		daemon_refuse(d, id, 503, "too many requests wait for the engine: try again");
		return 1;
	}
	if (changes || slice_has_prefix(call.target, "/containers/"))
		call.timeout_ms = NEEDED_MS;
	q = mem_new(sizeof(*q));
	q->id = id;
	q->arena = a;
	q->target = arena_copy(&q->arena, head->target);
	q->method = arena_copy(&q->arena, head->method);
	q->next = d->questions;
	d->questions = q;
	engine_client_call(&d->questions_engine, &call);
	return 1;
}

void engine_calls_gone(struct daemon *d, uint64_t id)
{
	struct engine_question **at = find_engine_question(d, id);

	if (!*at)
		return;
	engine_client_cancel(&d->questions_engine, id);
	free_question(unlink_question(at));
}
