/* The table of engine calls in progress, see engine.h. */
#include "applets/worker/engine/engine.h"
#include <assert.h>

struct engine_request *call_add(struct worker_engine *engine, enum call_kind kind, void *owner)
{
	struct engine_request *c = engine->calls;

	while (c->id) {
		c++;
		assert(c < engine->calls + WORKER_CALLS_ALL);
	}
	*c = (struct engine_request){ .id = ++engine->step->last_id, .kind = kind, .owner = owner };
	return c;
}

uint64_t call_start(struct worker_engine *engine, enum call_kind kind, void *owner,
		    const struct docker_request *request, int more)
{
	struct engine_request *c = call_add(engine, kind, owner);
	struct effect_engine_call *x;

	x = &effects_add(engine->step->fx, EFFECT_ENGINE_CALL)->engine_call;
	x->id = c->id;
	x->method = slice_of(request->method);
	x->target = slice_of(request->target);
	x->body = request->body;
	x->headers = request->headers;
	x->timeout_ms = request->timeout_ms;
	x->pieces = more;
	x->hijacks = request->hijacks;
	x->is_fresh = request->is_fresh;
	x->frames_chunks = request->frames_chunks;
	return c->id;
}

struct engine_request *call_find(struct worker_engine *engine, uint64_t id)
{
	for (size_t i = 0; id && i < WORKER_CALLS_ALL; i++) {
		if (engine->calls[i].id == id)
			return &engine->calls[i];
	}
	return NULL;
}

struct engine_request call_end(struct worker_engine *engine, struct engine_request *c)
{
	struct engine_request was = *c;

	if (was.kind == CALL_TASK)
		was.slow ? engine->slow-- : engine->quick--;
	*c = (struct engine_request){ 0 };
	return was;
}

void call_cancel(struct worker_engine *engine, uint64_t id)
{
	struct engine_request *c = call_find(engine, id);

	if (!c)
		return;
	call_end(engine, c);
	effects_add(engine->step->fx, EFFECT_ENGINE_CANCEL)->engine_cancel.id = id;
}

void call_forget(struct worker_engine *engine, const void *owner)
{
	for (size_t i = 0; i < WORKER_CALLS_ALL; i++) {
		if (engine->calls[i].id && engine->calls[i].owner == owner)
			call_cancel(engine, engine->calls[i].id);
	}
}

void call_cancel_all(struct worker_engine *engine)
{
	for (size_t i = 0; i < WORKER_CALLS_ALL; i++) {
		if (engine->calls[i].id)
			call_cancel(engine, engine->calls[i].id);
	}
}

uint64_t call_start_task(struct worker_engine *engine, void *task,
			 const struct docker_request *request, int is_slow)
{
	uint64_t id = call_start(engine, CALL_TASK, task, request, request->hijacks);

	call_find(engine, id)->slow = is_slow;
	is_slow ? engine->slow++ : engine->quick++;
	return id;
}
