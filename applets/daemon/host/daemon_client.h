/* daemon_client.h - requests to a daemon or an engine, for commands that run on its host. I/O. */
#ifndef SB_APPLETS_DAEMON_HOST_DAEMON_CLIENT_H
#define SB_APPLETS_DAEMON_HOST_DAEMON_CLIENT_H
#include "base/arena.h"
#include "base/err.h"

/* Returns true if a program answers at this unix socket, unless it is only the standby process that
 * keeps the socket open while no daemon runs. */
bool daemon_client_is_served(const char *path);
/* The daemon locks (file_hold) this file in its runtime folder while it runs, wherever its socket
 * is. Daemons of version 0.6 and earlier do not. */
#define DAEMON_ALIVE_PATH "%s/daemon.alive"
struct http_request;
struct json;
/* Send a request, or a GET, to a unix socket. Return the HTTP status with *answer in a, or an error
 * of api_client_exchange with msg. */
[[nodiscard]] int daemon_client_ask(const char *path, struct arena *a,
				    const struct http_request *request, uint64_t timeout_ms,
				    struct slice *answer, struct errmsg *msg);
[[nodiscard]] int daemon_client_get(const char *path, struct arena *a, const char *target,
				    struct slice *answer, struct errmsg *msg);
/* Returns the answer to a GET, in a; NULL after any failure. */
const struct json *daemon_client_json(const char *path, struct arena *a, const char *target);
/* Returns true if the daemon answers, and is in a swarm. */
bool daemon_client_has_node(const char *path, struct arena *a);
/* Returns true if the daemon answers but reports no level (the version of the formats that it
 * supports), so its binary is older than LEVEL_OLDEST. */
bool daemon_client_is_older(const char *path, struct arena *a);
/* Waits until the daemon's node has a leader. ERR_UNAVAILABLE with the node's error, ERR_TIMEOUT,
 * or an error of daemon_client_get. */
[[nodiscard]] int daemon_client_await_leader(const char *path, struct arena *a, struct errmsg *msg);
#endif
