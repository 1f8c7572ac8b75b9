/* main_lego.h - runs lego as a job (applets/runner/outside.h), beside the caller. I/O. */
#ifndef SB_APPLETS_LB_EDGE_MAIN_LEGO_H
#define SB_APPLETS_LB_EDGE_MAIN_LEGO_H
#include <sys/types.h>
#include "applets/lb/acme/lego.h"

struct lego_job {
	pid_t pid; /* 0: no job runs */
	int result_fd;
	uint64_t deadline_ms;
	uint32_t told_s; /* read after its end: the authority's Retry-After, or 0 */
};

/* Starts the job, which ends with this process. engine: as in $DOCKER_HOST, or NULL.
 * ERR_UNSUPPORTED, ERR_IO or ERR_LIMIT, with msg. */
int lb_start_lego(struct lego_job *job, const struct acme *a, struct lego_order order,
		  const char *engine, struct errmsg *msg);
/* ERR_MORE: the job still runs. Else it has ended: 0, and appends chain and key; or an error with
 * msg, which quotes no secret. */
int lb_poll_lego(struct lego_job *job, struct buf *pem, struct errmsg *msg);
/* Ends the job and its container, if it runs. */
void lb_stop_lego(struct lego_job *job);
#endif
