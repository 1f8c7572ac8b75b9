/* compose_offsite.h - `compose backup` and `compose restore`. Pure.
 *
 * They find the project's name, and then run `offsite run --stack NAME` and `offsite restore
 * --stack NAME` with the user's options.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_COMPOSE_OFFSITE_H
#define SB_APPLETS_STACK_COMPOSE_COMPOSE_OFFSITE_H
#include "applets/lib/cli/cli.h"

/* The options must be flags or strings, with the names and meanings that they have in `offsite`. */
struct compose_offsite_options {
	int detach, quiet, force, no_services, skips_shared, agrees;
	const char *at, *run, *from, *as;
};

/* Each returns its exit status. */
[[nodiscard]] int compose_offsite_backup(struct cli *cli);
[[nodiscard]] int compose_offsite_restore(struct cli *cli);
#endif
