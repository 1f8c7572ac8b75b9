/* lego_job.h - runs lego as a job (lib/runner/tool.h), beside the caller. I/O. */
#ifndef SB_APPLETS_LB_EDGE_LEGO_JOB_H
#define SB_APPLETS_LB_EDGE_LEGO_JOB_H
#include <sys/types.h>
#include "applets/lb/acme/lego.h"
#include "base/map.h"

struct lego_job {
	pid_t pid; /* 0: no job runs */
	int result_fd;
	uint64_t deadline_ms;
	uint32_t told_s; /* read after its end: the authority's Retry-After, or 0 */
};

/* The checks of images, one at a time. Begin with zeros and map_init. */
struct lego_checks {
	struct map verdicts; /* image -> struct lego_verdict, for the life of the process */
	struct lego_job job;
	struct lego_verdict *running; /* which that job gives, or NULL */
};

/* Starts the job, which ends with this process. name: of the order that lego_prepare has got.
 * engine: as in $DOCKER_HOST, or NULL. ERR_UNSUPPORTED, ERR_IO or ERR_LIMIT, with msg. */
[[nodiscard]] int lb_start_lego(struct lego_job *job, struct lego *lego, const char *name,
				const char *engine, struct errmsg *msg);
/* ERR_MORE: the job still runs. Else it has ended: 0, and appends chain and key; or an error with
 * msg, which quotes no secret. */
[[nodiscard]] int lb_poll_lego(struct lego_job *job, struct buf *pem, struct errmsg *msg);
/* Ends the job and its container, if it runs. */
void lb_stop_lego(struct lego_job *job);
/* Tells whether an order could run the image, which the first call pulls if necessary. 0; ERR_MORE:
 * ask again soon; ERR_UNAVAILABLE with msg, until a later check succeeds. */
[[nodiscard]] int lb_check_lego(struct lego_checks *c, const char *image, const char *engine,
				struct errmsg *msg);
#endif
