/* engine_socket.h - finds the container engine's socket, and keeps a node with its engine. I/O.
 *
 * A node's containers and volumes are in one engine. So a node keeps the engine that it had at
 * `init` or `join`, or else the first engine that answers afterwards. The file `engine` in its data
 * folder has the path of that engine's socket, and is empty until an engine has answered. A node
 * without the file uses Docker's socket.
 *
 * docs/reference/install.md has the rules that users see.
 */
#ifndef SB_APPLETS_DAEMON_HOST_ENGINE_SOCKET_H
#define SB_APPLETS_DAEMON_HOST_ENGINE_SOCKET_H
#include <stdbool.h>
#include "applets/daemon/host/config.h"

struct datadir;

/* Sets engine_path and engine_origin to the node's stored engine, or else by engine_socket_search.
 * Does nothing if --engine has set them. Returns the errors of file_read, or ERR_CORRUPT. */
[[nodiscard]] int engine_socket_choose(struct daemon_config *c, struct errmsg *msg);
/* Sets engine_path and engine_origin to the first socket of Docker, Podman and balenaEngine that
 * accepts a connection. If none does, sets Docker's path and ORIGIN_NONE. */
void engine_socket_search(struct daemon_config *c);
/* Stores the engine as the node's own, durably. Errors of file_write. */
[[nodiscard]] int engine_socket_save(const struct daemon_config *c, const struct datadir *dir,
				     struct errmsg *msg);
/* Returns the path, with the working directory in front if it is relative. In a. */
const char *engine_socket_absolute(struct arena *a, const char *path);
/* Returns the engine's socket as the daemon at api_path names it, in a. NULL: no daemon answers. */
const char *engine_socket_of_daemon(const char *api_path, struct arena *a);
/* Returns 0 if an engine answers at the path, else ERR_UNAVAILABLE with the address and why. */
[[nodiscard]] int engine_socket_ping(const char *path, struct arena *a, struct errmsg *msg);
/* Returns true if an engine's answer to /info shows Docker's own swarm mode, even a locked or
 * broken swarm. */
bool engine_socket_is_in_swarm(struct arena *a, struct slice info);
/* Tells the user of `init` or `join` if the new node's engine is not Docker's, is not the one of
 * --engine, or does not answer. */
void engine_socket_tell(const struct daemon_config *c, struct arena *a);
#endif
