/* standby.h - the process that keeps the API's socket open while no daemon runs. I/O.
 *
 * A container mounts the socket's inode, which never works again once its last listener has closed.
 * So the standby process also holds the listener, and passes it to the next daemon. These files
 * exist beside the socket, whose path is API:
 *
 *	API.kept	a hard link, which stays while the daemon is stopped
 *	API.standby	the standby's own socket: requests and answers are one byte each
 *	API.new		exists until a daemon has replaced the tasks that mount an earlier socket
 *
 * While no daemon runs, clients first wait for the next one. After an explicit stop, or after
 * STANDBY_WAIT_MS, the name API is removed, so commands see that no daemon runs. The standby then
 * forwards containers' requests to the engine, and refuses those about the swarm. A daemon that
 * fails to start does not change this state.
 *
 * The standby holds the read-only socket (server/read_only_api.h) in the same way.
 *
 * It also stops all helpers when swarmbox is uninstalled, and keeps Docker's socket replaced
 * (docker_socket.h). Different versions share these files and bytes, so do not change them.
 */
#ifndef SB_APPLETS_DAEMON_PROCESSES_STANDBY_H
#define SB_APPLETS_DAEMON_PROCESSES_STANDBY_H
#include "applets/lib/cli/option.h"
#include <stdbool.h>
#include "applets/daemon/host/standby_link.h"

extern const struct command standby_commands[];

/* Returns true if the target's path, without the API version, begins with one of the prefixes in
 * `folders`, or if it is malformed. NULL ends the list. */
bool standby_is_below(struct slice target, const char *const *folders);
/* Returns 1 for a request that the engine must not get, as only a running node can answer it. */
int standby_needs_daemon(struct slice method, struct slice target);
/* Runs the standby process until it is no longer needed. Returns the exit status. */
[[nodiscard]] int standby_run(struct daemon_config *c, pid_t daemon, int listener);
#endif
