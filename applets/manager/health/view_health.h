/* view_health.h - the health that views show, which several of them may share. Pure. */
#ifndef SB_APPLETS_MANAGER_HEALTH_VIEW_HEALTH_H
#define SB_APPLETS_MANAGER_HEALTH_VIEW_HEALTH_H
#include "applets/manager/health/health_run.h"
#include "base/buf.h"

/* Must not move after view_health_init. */
struct view_health {
	struct buf text; /* read, unless it is running: as of GET /swarm/health */
	bool is_running; /* read; clear it to give the evaluation up */
	uint64_t began_ms; /* read: of the last evaluation */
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
