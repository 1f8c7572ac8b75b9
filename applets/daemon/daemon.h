/* daemon.h - the node's daemon: runs manager, worker and lb. I/O.
 *
 * start.c has init, join, manager and worker; daemon.c wires the parts.
 *
 * - events/: the queue of events for manager and worker.
 * - server/, api/: the API's sockets; whether the manager, the engine or the daemon answers a
 *   request. engine_proxy.c carries one to another node's engine, and authors.c finds who has sent
 * it.
 * - managing/: all calls of the manager: its log on the disk, other managers, backups, the page's
 *   port. releases.c carries out a deploy token's request, and command_runs.c the page's commands
 *   for a project or a node.
 * - working/: carries out the worker's effects: tasks' files, transfers, DNS settings.
 * - cluster/, ports/: joining, sessions and renewal of certificates; TLS at the cluster port.
 * - network/: netlink, the host's firewall, probes between nodes, the netmap's file.
 * - processes/: starts lb, dns and the tunnel; program.c tries a new binary.
 * - requests/: the request log on the disk.
 * - node/, host/, metrics/: the node's identity and autolock; the host's addresses, sockets and
 *   service manager; /metrics.
 */
#ifndef SB_APPLETS_DAEMON_DAEMON_H
#define SB_APPLETS_DAEMON_DAEMON_H
#include "applets/daemon/host/config.h"

/* Runs the node until it is stopped. Returns the exit status; logs errors and writes them to
 * ready_fd. config must live as long. */
int daemon_run(struct daemon_config *config);

int init_main(int argc, char **argv);
int join_main(int argc, char **argv);
int manager_main(int argc, char **argv);
int worker_main(int argc, char **argv);
#endif
