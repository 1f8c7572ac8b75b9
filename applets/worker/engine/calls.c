/* The table of engine calls in progress, see private.h. */
#include "applets/worker/private.h"
#include <assert.h>

struct call *call_add(struct worker *w, enum call_kind kind, void *owner)
{
	struct call *c = w->calls;

	while (c->id) {
		c++;
		assert(c < w->calls + WORKER_CALLS_ALL);
	}
	*c = (struct call){ .id = ++w->last_call, .kind = kind, .owner = owner };
	return c;
}

uint64_t call_start(struct worker *w, enum call_kind kind, void *owner,
		    const struct docker_request *request, int more)
{
	struct call *c = call_add(w, kind, owner);
	struct effect_engine_call *x;

	c->slow = kind == CALL_TASK && task_is_slow(owner);
	if (kind == CALL_TASK)
		c->slow ? w->slow++ : w->quick++;
	x = &effects_add(w->fx, EFFECT_ENGINE_CALL)->engine_call;
	x->id = c->id;
	x->method = slice_of(request->method);
	x->target = slice_of(request->target);
	x->body = request->body;
	x->headers = request->headers;
	x->timeout_ms = request->timeout_ms;
	x->pieces = more;
	x->hijacks = request->hijacks;
	return c->id;
}

struct call *call_find(struct worker *w, uint64_t id)
{
	for (size_t i = 0; id && i < WORKER_CALLS_ALL; i++) {
		if (w->calls[i].id == id)
			return &w->calls[i];
	}
	return NULL;
}

struct call call_end(struct worker *w, struct call *c)
{
	struct call was = *c;

	if (was.kind == CALL_TASK)
		was.slow ? w->slow-- : w->quick--;
	*c = (struct call){ 0 };
	return was;
}

void call_cancel(struct worker *w, uint64_t id)
{
	struct call *c = call_find(w, id);

	if (!c)
		return;
	call_end(w, c);
	effects_add(w->fx, EFFECT_ENGINE_CANCEL)->engine_cancel.id = id;
}

void call_forget(struct worker *w, const void *owner)
{
	for (size_t i = 0; i < WORKER_CALLS_ALL; i++) {
		if (w->calls[i].id && w->calls[i].owner == owner)
			call_cancel(w, w->calls[i].id);
	}
}

void call_cancel_all(struct worker *w)
{
	for (size_t i = 0; i < WORKER_CALLS_ALL; i++) {
		if (w->calls[i].id)
			call_cancel(w, w->calls[i].id);
	}
}
