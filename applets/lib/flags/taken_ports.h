/* taken_ports.h - finds the ports that a deploy would newly take from the routes of others. Pure.
 *
 * A published port wins over a route at that port. The managers accept such a deploy from any
 * client, so each command that deploys asks its user first (cli_require_consent).
 *
 * docs/reference/load-balancer.md has the rules that users see.
 */
#ifndef SB_SPEC_TAKEN_PORTS_H
#define SB_SPEC_TAKEN_PORTS_H
#include <stdbool.h>
#include "applets/lib/cli/cli.h"
#include "applets/lib/model/service.h"

/* A deploy's ports. The functions below fill the lists in the command's arena, and borrow the
 * specs. */
struct taken_ports {
	struct cli *cli;
	const char *stack; /* whose routes are the deploy's own; NULL: it has no stack */
	const char *service; /* the same for one service; may be NULL */
	struct list held, wanted, guarded; /* private */
};

/* What taken_ports_warn has found. */
struct taken_routes {
	const char *step; /* the first loss that needs a yes, for cli_require_consent; or NULL */
	bool has_guarded; /* a route of taken_ports_guard needs a yes */
};

/* Adds the ports of a stored service of the deploy: these are no new ports. */
void taken_ports_hold(struct taken_ports *t, const struct service_spec *stored);
/* Adds the ports that the deploy publishes for a service, which messages call `name`. in_host_mode:
 * the deploy gives all of them that mode. */
void taken_ports_want(struct taken_ports *t, const char *name, const struct service_spec *spec,
		      bool in_host_mode);
/* Also warns of this service's routes, though they are the deploy's own. They need a yes only if
 * they would lose a port on all nodes. */
void taken_ports_guard(struct taken_ports *t, const struct service_spec *own);
/* Prints a warning for each route that would lose a port. Sends no request unless a port is new.
 * Errors as cli_get. */
[[nodiscard]] int taken_ports_warn(const struct taken_ports *t, struct taken_routes *found,
				   struct errmsg *msg);
#endif
