/* resolver_line.h - adds a network's gateway to a container's resolv.conf, or removes it. I/O. */
#ifndef SB_APPLETS_DAEMON_WORKING_RESOLVER_LINE_H
#define SB_APPLETS_DAEMON_WORKING_RESOLVER_LINE_H
#include "step/step.h"

/* Carries out RESOLVER_ADD or RESOLVER_REMOVE, and logs a failure. After the removal the file is as
 * the engine wrote it, so the engine maintains it again. */
void resolver_line_change(const struct effect_resolver *x);
#endif
