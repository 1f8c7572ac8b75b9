/* standby.h - the process that keeps the API's socket open while no daemon runs. I/O.
 *
 * A container mounts the socket's inode, which is dead for good once its last listener has closed.
 * So the standby holds the listener, too, and gives it to the next daemon. Beside the socket API:
 *
 *	API.kept	a hard link, which stays while the daemon is stopped
 *	API.standby	the standby's own socket: a request of one byte, and an answer of one
 *	API.new		exists until a daemon has replaced the tasks that mount an earlier socket
 *
 * Without a daemon, clients first wait for the next daemon. After an explicit stop, or after
 * STANDBY_WAIT_MS, the name API is removed, so commands see that no daemon runs.
 * The standby then passes containers' requests to the engine, and refuses those about the swarm.
 * A daemon that cannot start changes nothing of this.
 *
 * It holds the read-only socket (server/read_only_api.h) in the same way.
 *
 * It also ends all helpers when swarmbox is uninstalled, and keeps Docker's socket in its place
 * (docker_socket.h). Two versions share these files and bytes: keep them.
 */
#ifndef SB_APPLETS_DAEMON_PROCESSES_STANDBY_H
#define SB_APPLETS_DAEMON_PROCESSES_STANDBY_H
#include "applets/lib/cli/option.h"
#include <stdbool.h>
#include "applets/daemon/host/standby_link.h"

extern const struct command standby_commands[];

/* Returns true if the target's path, without a version, begins with one of these folders, or if it
 * is malformed. NULL ends the list. */
bool standby_is_below(struct slice target, const char *const *folders);
/* Returns 1 for a request that the engine must not get, as only a running node can answer it. */
int standby_needs_daemon(struct slice method, struct slice target);
/* Runs the standby until it has no purpose. Returns the exit status. */
[[nodiscard]] int standby_run(struct daemon_config *c, pid_t daemon, int listener);
#endif
