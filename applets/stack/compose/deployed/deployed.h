/* deployed.h - lets `run`, `scale` and `config` use a deployed project without a checkout. Pure.
 *
 *	files_or_deployed.c	decides whether a command uses the files or the deployed project
 *	deployed.c		makes a project of the stored services, and starts or scales them
 *
 * The services' specs are the only source, so the effects of rollbacks, scaling and `service
 * update` are included. The compose and env files that the swarm keeps for backups never leave the
 * managers, and only `save` reads secrets' contents. Errors are as in project/project.h.
 *
 * docs/reference/projects.md has the rules that users see.
 */
#ifndef SB_COMPOSE_DEPLOYED_DEPLOYED_H
#define SB_COMPOSE_DEPLOYED_DEPLOYED_H
#include "applets/stack/compose/stored/as_compose_file.h"
#include "applets/stack/compose/up/up.h"

/* Returns 1 if the command uses the deployed project: --deployed asks for it, or the command has a
 * project's name and does not run in a checkout of that project (data/own_checkout.h). If the
 * folder has unrelated compose files, it prints that choice. Returns 0 if the command uses the
 * files, or ERR_UNAVAILABLE. */
[[nodiscard]] int deployed_is_meant(struct cli *cli, bool is_asked, struct errmsg *msg);
/* Reads the swarm, and creates a declared service with a copy of the spec for each of the project's
 * stored services. Networks, secrets and configs keep their ids. Returns ERR_NOT_FOUND if there is
 * no such project, or it lacks a service with one of these keys. */
[[nodiscard]] int deployed_load(struct cli *cli, const struct strings *keys, struct project *p,
				struct errmsg *msg);
/* Does the work of up_check, up_deploy and up_wait for a project from deployed_load: applies the
 * scales, and starts the named services and their dependencies if they are stopped. It changes no
 * other setting. Prints its errors, and returns an exit status. */
[[nodiscard]] int deployed_start(struct up *u, const struct strings *keys);
#endif
