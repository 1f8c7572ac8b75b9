/* web.h - the part of the API that serves the web page. Pure.
 *
 *	view.c		GET /swarm/view: a summary of everything, then the differences
 *	activity.c	the tasks' usage and the last changes
 *	acts.c		POST /swarm/act/: the few changes that the page may make
 *	logins.c	/swarm/logins: the page's logins and tokens
 *
 * This folder calls health/, api/ and the folders below them.
 */
#ifndef SB_APPLETS_MANAGER_WEB_WEB_H
#define SB_APPLETS_MANAGER_WEB_WEB_H
#include "applets/manager/health/monitor.h"

/* For the leader's pass: stores new dates for the logins that its clock has gone back behind. The
 * swarm's time, which measures their age until then, stands still while no manager runs. */
void logins_follow_clock(const struct api_context *turn);

/* The client of a view has received all pieces so far, or has disconnected. Both ignore other
 * requests. */
void view_sent(struct monitor *m, struct address request);
void view_gone(struct monitor *m, struct address request);
/* Returns the earlier of deadline_ms and the time when view_run is due; 0 = never. */
uint64_t view_deadline(const struct monitor *m, uint64_t deadline_ms);
/* Sends the pieces that are due, as many as one timer step may. */
void view_run(struct api *api, struct api_context *turn);
#endif
