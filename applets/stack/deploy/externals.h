/* externals.h - checks before a deploy what a stack needs from outside its files. Pure. */
#ifndef SB_APPLETS_STACK_EXTERNALS_H
#define SB_APPLETS_STACK_EXTERNALS_H
#include "applets/lib/cli/cli.h"
#include "applets/stack/load/load.h"

/* Looks for the external volumes that the services mount, on all nodes. Then checks the nodes'
 * engines. 0; ERR_NOT_FOUND for a missing volume, or an error of engine_limits_check; with msg. */
[[nodiscard]] int externals_check(struct cli *cli, const struct stack *stack, struct errmsg *msg);
/* Refuses the binds and devices that lie in the project's folder, or below /host, if the command
 * runs in a container where they are not the host's. 0, or ERR_UNSUPPORTED with msg. */
[[nodiscard]] int externals_check_paths(struct cli *cli, const struct stack *stack,
					const char *folder, struct errmsg *msg);
#endif
