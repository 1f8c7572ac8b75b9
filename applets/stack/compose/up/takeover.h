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
/* Gives the containers that Docker's Compose has for the project on the manager. ERR_IN_USE: one of
 * them runs, or another container is in one of its networks; a dry run only warns of the former.
 * ERR_LIMIT: the swarm has no room for their reservations. networks: gets Compose's networks that
 * the swarm's must replace. */
[[nodiscard]] int takeover_find(struct project *p, const struct host *host,
				const struct json **containers, struct labels *networks,
				struct errmsg *msg);
/* Announces the reads of takeover_find (lib/cli/prefetch.h). */
void takeover_announce(const struct project *p);
/* Asks whether the managers would accept the deploy. */
[[nodiscard]] int takeover_rehearse(struct project *p, int prunes, struct errmsg *msg);
/* Remove what Docker's Compose has left: before the deploy its networks, whose names the swarm
 * needs, and after it the chosen services' containers. No volume is removed, and a container's own
 * files stay in an image. */
[[nodiscard]] int takeover_remove_networks(struct project *p, const struct labels *networks,
					   struct errmsg *msg);
void takeover_remove_containers(struct project *p, const struct json *containers);
/* Names the folders to which Compose's containers have written, and in whose place new services
 * would get other folders. Returns that step for cli_require_consent, or NULL. */
const char *takeover_warn_of_left_folders(const struct release_plan *r,
					  const struct json *containers);
#endif
