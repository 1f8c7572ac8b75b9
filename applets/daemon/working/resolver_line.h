/* resolver_line.h - adds a network's gateway to a container's resolv.conf, or removes it. I/O.
 *
 * A container that is not a task may join an attachable network. Such a container keeps its address
 * until it is removed or disconnected. Services and containers on all hosts reach it by its name
 * and aliases, and it reaches them. The container can have its own `mac-address`. When an address
 * passes to or from such a container, others may need a minute to forget its former MAC address.
 *
 * After `docker network connect`, swarmbox adds the network's DNS server to the container's
 * `/etc/resolv.conf`, before the servers that it has. So it resolves services, and still its
 * neighbours in local networks. There are three limits:
 *
 * - That line appears a moment after the container is connected or started, and for at most two
 *   networks. A program that reads the file only once needs a restart.
 * - A program with musl, as in Alpine, asks all servers at once and takes the first answer. If the
 *   host's server is the faster one, create the container with `--network`.
 * - Through the engine's own socket, `docker run` finds no free address in such a network, and
 *   Podman would take a task's address.
 */
#ifndef SB_APPLETS_DAEMON_WORKING_RESOLVER_LINE_H
#define SB_APPLETS_DAEMON_WORKING_RESOLVER_LINE_H
#include "step/step.h"

/* Carries out RESOLVER_ADD or RESOLVER_REMOVE, and logs a failure. After the removal the file is as
 * the engine wrote it, so the engine maintains it again. */
void resolver_line_change(const struct effect_resolver *x);
#endif
