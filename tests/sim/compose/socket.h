/* socket.h - a host's API socket, as a command of a scenario sees it. Pure.
 *
 * It does the daemon's part (applets/daemon/api): it asks the engine where the manager needs that,
 * and leads a request for a container to its node's engine. That request skips the nodes' sessions,
 * and only fails if the way to the node is down.
 */
#ifndef SB_TESTS_SIM_COMPOSE_SOCKET_H
#define SB_TESTS_SIM_COMPOSE_SOCKET_H
#include "../scenario.h"
#include "applets/lib/cli/cli.h"

/* Implements cli->exchange for a host. */
[[nodiscard]] int socket_exchange(struct host *host, const struct cli_request *r, struct arena *a,
				  struct cli_answer *answer, struct errmsg *msg);
#endif
