/* secret.h - the commands `swarmbox secret` and `swarmbox config`, which work in the same way.
 * Pure. */
#ifndef SB_APPLETS_SECRET_SECRET_H
#define SB_APPLETS_SECRET_SECRET_H
#include "applets/lib/cli/cli.h"

extern const struct command secret_commands[], config_commands[];
#endif
