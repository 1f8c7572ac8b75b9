/* flag_checks.h - refuses flags that should restrict a service but would have no effect. Pure.
 *
 * flags/key_class.h says which settings are restrictions. */
#ifndef SB_APPLETS_SERVICE_FLAG_CHECKS_H
#define SB_APPLETS_SERVICE_FLAG_CHECKS_H
#include "applets/lib/cli/cli.h"
#include "applets/swarm/service/flags.h"
#include "applets/lib/model/service.h"

/* Checks only the settings that the flags have added: `before` is the spec without them, and `spec`
 * the result. Returns 0, or with msg ERR_UNSUPPORTED or an error of cli_get. */
[[nodiscard]] int flag_checks_run(struct cli *cli, const struct service_flags *f,
				  const struct task_spec *spec, const struct task_spec *before,
				  struct errmsg *msg);
#endif
