/* docker_socket.h - puts swarmbox's socket in the place of Docker's, and back. I/O.
 *
 * The engine's settings stay as they are. Its socket is renamed, which does not affect a listener.
 * Docker's path becomes a symbolic link to the name of swarmbox's socket that the standby process
 * preserves (standby.h). When the engine or its socket unit creates a new socket, the standby
 * process replaces it again. The file `docker-socket` in the data folder records that the user has
 * turned this on; `leave` keeps the file.
 *
 * At a boot with systemd, `swarmbox-docker-socket.service` replaces the socket before the engine
 * starts containers.
 *
 * docs/reference/install.md has the rules that users see.
 */
#ifndef SB_APPLETS_DAEMON_HOST_DOCKER_SOCKET_H
#define SB_APPLETS_DAEMON_HOST_DOCKER_SOCKET_H
#include <stdbool.h>
#include "applets/lib/cli/option.h"
#include "applets/daemon/host/config.h"

#define DOCKER_SOCKET_FOLDER "/var/run"
#define DOCKER_SOCKET_MOVED  DOCKER_SOCKET_FOLDER "/swarmbox-engine.sock"
/* A POST to this path plus /on or /off makes the daemon read the setting again, and check that it
 * matches the request. */
#define DOCKER_SOCKET_ROUTE "/v1/docker-socket"

extern const struct command docker_socket_commands[];

bool docker_socket_is_wanted(const struct daemon_config *c);
/* Store the setting durably (errors of file_write), or remove it. */
[[nodiscard]] int docker_socket_want(const struct daemon_config *c, struct errmsg *msg);
void docker_socket_forget(const struct daemon_config *c);
/* Returns true if Docker's path leads to this daemon now. */
bool docker_socket_is_ours(const struct daemon_config *c);
/* If c->engine_path is Docker's socket, sets it to DOCKER_SOCKET_MOVED if is_moved, and otherwise
 * to Docker's usual path. */
void docker_socket_follow(struct daemon_config *c, bool is_moved);
/* Moves the sockets and sets c->engine_path to match the setting. A socket that does not exist yet
 * is not an error. Returns the errors of file_code, or ERR_EXISTS, with msg. */
[[nodiscard]] int docker_socket_apply(struct daemon_config *c, struct errmsg *msg);
/* Moves the engine's socket back to Docker's path, if that path leads to this daemon. The stored
 * `docker-socket` setting is not changed. */
void docker_socket_give_back(const struct daemon_config *c);
#endif
