/* run_flags.h - the flags for the options of model/run.h, and for swap. Pure. */
#ifndef SB_APPLETS_SERVICE_RUN_FLAGS_H
#define SB_APPLETS_SERVICE_RUN_FLAGS_H
#include "applets/lib/cli/cli.h"
#include "applets/swarm/service/flags.h"
#include "applets/lib/model/service.h"

/* Replaces the paths of seccomp profiles with the profiles. 0, or an error with msg. */
[[nodiscard]] int run_flags_read_files(struct cli *cli, struct service_flags *f,
				       struct errmsg *msg);
/* Applies the flags to the task, whose container_spec is the caller's own copy. 0, or ERR_INVALID
 * with msg. */
[[nodiscard]] int run_flags_apply(struct arena *a, const struct service_flags *f,
				  struct task_spec *t, struct errmsg *msg);
/* Writes a line for each option of model/run.h and each swap setting, for `inspect --pretty`. */
void run_flags_print(struct arena *a, const struct task_spec *t, struct buf *out);
#endif
