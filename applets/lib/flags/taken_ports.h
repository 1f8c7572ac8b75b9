/* taken_ports.h - finds the ports that a deploy would take from other services' routes. Pure.
 *
 * A published port takes precedence over a route at the same port. The managers accept such a
 * deploy from any client, so each command that deploys asks its user first (cli_require_consent).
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
	const char *stack; /* the deployed stack, whose own routes are not checked; or NULL */
	const char *service; /* the deployed service, whose own routes are not checked; or NULL */
	struct list held, wanted, guarded; /* private */
};

/* What taken_ports_warn has found. */
struct taken_routes {
	/* the first loss that needs confirmation, for cli_require_consent; or NULL */
	const char *step;
	bool has_guarded; /* a route added by taken_ports_guard needs confirmation */
};

/* Adds the ports that a service of the deploy already publishes, so that they do not count as
 * new. */
void taken_ports_hold(struct taken_ports *t, const struct service_spec *stored);
/* Adds the ports that the deploy publishes for a service, which messages call `name`. in_host_mode:
 * the deploy gives all of them that mode. */
void taken_ports_want(struct taken_ports *t, const char *name, const struct service_spec *spec,
		      bool in_host_mode);
/* Also checks this service's routes, although they belong to the deploy itself. They need
 * confirmation only if they would lose a port on all nodes. */
void taken_ports_guard(struct taken_ports *t, const struct service_spec *own);
/* Prints a warning for each route that would lose a port. Sends no request unless a port is new.
 * Errors as cli_get. */
[[nodiscard]] int taken_ports_warn(const struct taken_ports *t, struct taken_routes *found,
				   struct errmsg *msg);
#endif
