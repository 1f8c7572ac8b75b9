/* resolver_line.h - adds a network's gateway to a container's resolv.conf, or removes it. I/O.
 *
 * A container that is no task, and is connected to a network after its creation, lacks that
 * network's DNS server. The line does not help a program with musl if the host's server answers
 * faster: such a container must be created with `--network`.
 *
 * docs/reference/networks.md has the rules that users see.
 */
#ifndef SB_APPLETS_DAEMON_WORKING_RESOLVER_LINE_H
#define SB_APPLETS_DAEMON_WORKING_RESOLVER_LINE_H
#include "applets/lib/step/step.h"

/* Carries out the change, and logs a failure. After the removal the file is as the
 * engine wrote it, so the engine maintains it again. */
void resolver_line_change(const struct effect_resolver *x);
#endif
