/* flag_checks.h - refuses flags that restrict and would be dropped (flags/key_class.h). Pure. */
#ifndef SB_APPLETS_SERVICE_FLAG_CHECKS_H
#define SB_APPLETS_SERVICE_FLAG_CHECKS_H
#include "applets/lib/cli/cli.h"
#include "applets/swarm/service/flags.h"
#include "applets/lib/model/service.h"

/* Judges only what the flags have added to `before`, which gave `spec`. 0, ERR_UNSUPPORTED or an
 * error of cli_get, with msg. */
[[nodiscard]] int flag_checks_run(struct cli *cli, const struct service_flags *f,
				  const struct task_spec *spec, const struct task_spec *before,
				  struct errmsg *msg);
#endif
