/* takeover.h - takes a project over from Docker's Compose. Pure.
 *
 * Errors are as in project/project.h.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_UP_TAKEOVER_H
#define SB_APPLETS_STACK_COMPOSE_UP_TAKEOVER_H
#include "applets/stack/compose/data/release_plan.h"

/* Returns the chosen service for a container of Docker's Compose, or NULL. */
struct declared_service *takeover_find_service(const struct project *p,
					       const struct json *container);
/* Sets *containers to those that Docker's Compose has for the project on the manager, and *networks
 * to Compose's networks that the swarm must replace. Returns ERR_IN_USE if one of the containers
 * runs (a dry run only warns), or if another container is in one of the networks. Returns ERR_LIMIT
 * if the swarm has no room for their reservations. */
[[nodiscard]] int takeover_find(struct project *p, const struct host *host,
				const struct json **containers, struct labels *networks,
				struct errmsg *msg);
/* Sends the requests of takeover_find in advance (lib/cli/prefetch.h). */
void takeover_announce(const struct project *p);
/* Asks whether the managers would accept the deploy. */
[[nodiscard]] int takeover_rehearse(struct project *p, int prunes, struct errmsg *msg);
/* These two remove what Docker's Compose has left: before the deploy its networks, whose names the
 * swarm needs, and after it the chosen services' containers. No volume is removed, and files that a
 * container has written outside of volumes are saved in an image. */
[[nodiscard]] int takeover_remove_networks(struct project *p, const struct labels *networks,
					   struct errmsg *msg);
void takeover_remove_containers(struct project *p, const struct json *containers);
/* Warns of folders to which Compose's containers have written, if the new services would get other
 * folders instead. Returns a description of that step for cli_require_consent, or NULL. */
const char *takeover_warn_of_left_folders(const struct release_plan *r,
					  const struct json *containers);
#endif
