/* offsite_call.h - lets a command run a job with restic, on a host without a node, too. I/O. */
#ifndef SB_APPLETS_TRANSFER_OFFSITE_CALL_H
#define SB_APPLETS_TRANSFER_OFFSITE_CALL_H
#include "applets/lib/model/restic.h"

struct offsite_call {
	const struct restic_order *order; /* a file that it fetches needs an absolute path */
	const char *engine_path;
	const char *folder; /* for the job's files; the caller removes it */
};

/* Runs the job and waits for it. Returns 0 and sets *report, in a. Otherwise returns ERR_NOT_FOUND
 * for a missing repository or part, ERR_DENIED for a wrong key, ERR_LOCKED, ERR_TIMEOUT, ERR_FULL
 * or another error, with msg. */
[[nodiscard]] int offsite_call(const struct offsite_call *call, struct arena *a,
			       struct restic_report *report, struct errmsg *msg);
#endif
