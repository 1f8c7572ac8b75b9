/* destroy.h - `compose destroy`: removes a project completely. Pure.
 *
 * The command keeps no state. It reads what the swarm has of the project (destroy_plan.h), asks,
 * and then removes these, in order:
 *
 *	logins and tokens	first, so that no CI job deploys the project again meanwhile
 *	services		as `down` does
 *	volumes and folders	as `volume rm` does
 *	backups			as `offsite forget` does, and only with --backups
 *	history and record	in one transaction, which also marks the images for deletion
 *	networks, secrets and configs that the history has kept
 *	uploaded data		of a load or import that was interrupted
 *
 * Each step stores its decision in the swarm, and the record is removed only after all data is
 * marked for deletion. So a host that is down deletes its part when it returns, and a second
 * command finishes the work of an interrupted command.
 *
 * docs/reference/projects.md has the rules that users see.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_DESTROY_DESTROY_H
#define SB_APPLETS_STACK_COMPOSE_DESTROY_DESTROY_H
#include "applets/lib/cli/cli.h"

struct destroy_options {
	struct rows_options rows;
	int agrees, has_backups;
	struct option_number timeout;
};

/* Returns the exit status. */
[[nodiscard]] int destroy_run(struct cli *cli);
#endif
