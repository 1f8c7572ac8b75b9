/* old_clients.h - refuses the requests of a swarmbox below LEVEL_OLDEST. Pure.
 *
 * swarmbox's commands send their level (lib/cli/author.h), so a client without a level is too old.
 * Docker's API and the routes of docs/reference/api.md are open to any client.
 */
#ifndef SB_APPLETS_MANAGER_ROUTER_OLD_CLIENTS_H
#define SB_APPLETS_MANAGER_ROUTER_OLD_CLIENTS_H
#include "applets/manager/api/private.h"

/* Returns 0, or -1 after replying with the refusal. The call's author must be set. pattern: the
 * pattern of the request's route. */
[[nodiscard]] int old_clients_check_level(struct call *c, const char *pattern);
#endif
