/* install_command.h - `swarmbox daemon install` and `uninstall`, for the applet table. I/O. */
#ifndef SB_APPLETS_DAEMON_INSTALL_INSTALL_COMMAND_H
#define SB_APPLETS_DAEMON_INSTALL_INSTALL_COMMAND_H
#include "applets/lib/cli/option.h"

extern const struct command daemon_commands[];
#endif
