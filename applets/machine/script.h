/* script.h - the shell functions that provision a host. Pure. */
#ifndef SB_MACHINE_SCRIPT_H
#define SB_MACHINE_SCRIPT_H
#include "applets/machine/machine.h"

/* Functions in POSIX sh, from install_engine.sh, configure_engine.sh and swarm_node.sh. Each needs
 * those before it. Variables precede them, and a call follows them. So the shell reads all of a
 * script before it starts: a broken connection cannot leave an incomplete line to execute.
 *
 * Lines for the user begin with "== ", values for us with "@". */
extern const char script_engine[], script_setup[], script_node[];

/* Returns the value of the script's variable `addresses`, quoted, in m's arena. */
const char *script_addresses(struct machine *m);
/* Returns a script for cloud-init that installs the engine, in m's arena. It contains no key,
 * because every container of a host can read the host's user data. */
const char *script_for_first_boot(struct machine *m);
#endif
