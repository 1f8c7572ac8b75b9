/* script.h - the shell functions that provision a host. Pure. */
#ifndef SB_MACHINE_SCRIPT_H
#define SB_MACHINE_SCRIPT_H
#include "applets/machine/machine.h"

/* Functions in POSIX sh: script_engine installs an engine; script_setup follows it and configures
 * the engine. Variables precede them, and a call follows them. */
extern const char script_engine[], script_setup[];

/* Exists from the script's line "@restart" until the host has started again. */
#define SCRIPT_RESTARTS "/run/machine-new-kernel"

/* Returns the value of the script's variable `addresses`, quoted, in m's arena. */
const char *script_addresses(struct machine *m);
/* Returns a script for cloud-init that installs the engine, in m's arena. It contains no key,
 * because every container of a host can read the host's user data. */
const char *script_for_first_boot(struct machine *m);
#endif
