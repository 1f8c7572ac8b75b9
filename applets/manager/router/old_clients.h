/* old_clients.h - refuses the requests of a swarmbox below LEVEL_OLDEST. Pure.
 *
 * Our clients say their level (lib/cli/author.h). A client that does not counts as 0.7's,
 * unless it sends a form that only older clients had. Docker's API and the routes of
 * docs/reference/api.md are open to any client.
 */
#ifndef SB_APPLETS_MANAGER_ROUTER_OLD_CLIENTS_H
#define SB_APPLETS_MANAGER_ROUTER_OLD_CLIENTS_H
#include "applets/manager/api/private.h"

/* Each returns 0, or -1 after replying with the refusal. The call has its author. */

/* Checks the client's level. pattern: of the request's route. */
int old_clients_check_level(struct call *c, const char *pattern);
/* Checks the form of a batch's requests. */
int old_clients_check_batch(struct call *c, const struct json *requests);
#endif
