/* view_health.h - an evaluation of `health` that several views of the web page can share. Pure. */
#ifndef SB_APPLETS_MANAGER_HEALTH_VIEW_HEALTH_H
#define SB_APPLETS_MANAGER_HEALTH_VIEW_HEALTH_H
#include "applets/manager/health/health_run.h"
#include "base/buf.h"

/* Must not move after view_health_init. */
struct view_health {
	/* read, unless is_running: the result, in the format of GET /swarm/health */
	struct buf text;
	bool is_running; /* read; clear it to abandon the evaluation */
	uint64_t began_ms; /* read: when the last evaluation began */
	struct json_writer w; /* private, as the rest */
	struct arena arena;
	struct health_run run;
};

void view_health_init(struct view_health *h);
void view_health_done(struct view_health *h);
/* Begins an evaluation for the call's author, in place of any that is running. */
void view_health_begin(struct view_health *h, struct call *c);
/* Does the next piece of the running evaluation. */
void view_health_continue(struct view_health *h, struct call *c);
#endif
