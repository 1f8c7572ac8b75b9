/* lego_job.h - runs the ACME client lego from a child process (lib/runner/tool.h). I/O. */
#ifndef SB_APPLETS_LB_EDGE_LEGO_JOB_H
#define SB_APPLETS_LB_EDGE_LEGO_JOB_H
#include <sys/types.h>
#include "applets/lb/acme/lego.h"
#include "base/map.h"

struct lego_job {
	pid_t pid; /* 0: no job runs */
	int result_fd;
	uint64_t deadline_ms;
	uint32_t told_s; /* valid after the job has ended: the authority's Retry-After, or 0 */
};

/* The checks whether container images have a usable lego; one check runs at a time. Zero the
 * struct, and call map_init. */
struct lego_checks {
	struct map verdicts; /* image -> struct lego_verdict, for the life of the process */
	struct lego_job job;
	struct lego_verdict *running; /* the result that `job` will fill in, or NULL */
};

/* Starts the job, which ends when this process does. `name` is the order's name, as passed to
 * lego_prepare. `engine` has the form of $DOCKER_HOST, or is NULL. Returns ERR_UNSUPPORTED, ERR_IO
 * or ERR_LIMIT, with msg. */
[[nodiscard]] int lb_start_lego(struct lego_job *job, struct lego *lego, const char *name,
				const char *engine, struct errmsg *msg);
/* Returns ERR_MORE while the job runs. After success, appends the chain and the key to `pem` and
 * returns 0. After a failure, returns an error with msg, which quotes no secret. */
[[nodiscard]] int lb_poll_lego(struct lego_job *job, struct buf *pem, struct errmsg *msg);
/* Ends the job and its container, if it runs. */
void lb_stop_lego(struct lego_job *job);
/* Checks whether an order could run the image, which the first call pulls if necessary. Returns 0
 * if so, ERR_MORE while the check runs, or ERR_UNAVAILABLE with msg until a later check
 * succeeds. */
[[nodiscard]] int lb_check_lego(struct lego_checks *c, const char *image, const char *engine,
				struct errmsg *msg);
#endif
