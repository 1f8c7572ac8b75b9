/* Implements view_health.h. */
#include "applets/manager/health/view_health.h"
#include <assert.h>
#include "applets/manager/api/private.h"

void view_health_init(struct view_health *h)
{
	*h = (struct view_health){};
	buf_init(&h->text, API_BODY_MAX);
}

void view_health_done(struct view_health *h)
{
	buf_done(&h->text);
	arena_done(&h->arena);
}

void view_health_begin(struct view_health *h, struct call *c)
{
	h->is_running = true;
	h->began_ms = c->turn->now_ms;
	arena_done(&h->arena);
	health_run_begin(&h->run, &h->arena, c);
	buf_reset(&h->text);
	json_begin(&h->w, &h->text);
	json_open_object(&h->w);
	json_put_array(&h->w, "problems");
}

void view_health_continue(struct view_health *h, struct call *c)
{
	assert(h->is_running);
	if (!health_run_continue(&h->run, c, &h->w))
		return;
	json_close_array(&h->w);
	health_run_end(&h->run, c, &h->w);
	json_close_object(&h->w);
	arena_done(&h->arena);
	h->is_running = false;
}
