/* guards.h - refuses a password or another guard that would protect no route. Pure.
 *
 * Its writer takes the service's routes for protected, and they would be open. A service that runs
 * with such a label already may go on, and `health` names it.
 *
 * docs/reference/middlewares.md has the rules that users see.
 */
#ifndef SB_APPLETS_MANAGER_API_SERVICES_GUARDS_H
#define SB_APPLETS_MANAGER_API_SERVICES_GUARDS_H
#include "applets/manager/api/private.h"

/* Returns 0, or -1 after replying with an error. stored: NULL for a new service. */
[[nodiscard]] int guards_check(struct call *c, const struct service *stored,
			       const struct service_spec *spec);
#endif
