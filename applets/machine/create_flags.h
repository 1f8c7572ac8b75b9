/* create_flags.h - stores the flags of `create`, or their variables, in the config. Pure. */
#ifndef SB_MACHINE_CREATE_FLAGS_H
#define SB_MACHINE_CREATE_FLAGS_H
#include "applets/machine/commands.h"

/* Returns a copy of the command table's entry for `create`, in a, with a flag added for each
 * setting. driver may be NULL. */
const struct command *create_flags_command(struct arena *a, const struct command *row,
					   const struct driver *driver);
/* Stores the settings that are the same for all machines that the command creates. */
void create_flags_take(struct cli *cli, struct machine *m);
/* Stores the per-host settings for the command's machine name at `index`. Errors are those of
 * host_values_take. */
[[nodiscard]] int create_flags_take_own(struct cli *cli, struct machine *m, uint32_t index,
					struct errmsg *msg);
/* Refuses a flag that would make --resume look for the existing server in another place. In that
 * case it prints the reason and returns CLI_FAILED. */
[[nodiscard]] int create_flags_check_fixed(struct cli *cli, struct machine *m);
#endif
