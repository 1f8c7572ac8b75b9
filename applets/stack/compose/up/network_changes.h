/* network_changes.h - what `up` does about networks that are too small or have new settings. Pure.
 *
 * Errors are as in project/project.h.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_UP_NETWORK_CHANGES_H
#define SB_APPLETS_STACK_COMPOSE_UP_NETWORK_CHANGES_H
#include "applets/stack/compose/project/project.h"

/* Sets p->replaced to what network_changes_apply will remove, for takeover_rehearse. ERR_NOT_FOUND:
 * no node has a new parent interface. */
[[nodiscard]] int network_changes_prepare(struct project *p, const struct strings *changed,
					  struct errmsg *msg);
/* Refuses if one of these networks would stay, and lacks a restriction of the files. replaces: the
 * command replaces networks at all. 0, or an error with msg. */
[[nodiscard]] int network_changes_check(struct project *p, const struct strings *changed,
					int replaces, struct errmsg *msg);
/* ERR_LIMIT: one of the files' networks surely has too few addresses for the services. */
[[nodiscard]] int network_changes_check_room(const struct project *p, const struct host *host,
					     const struct strings *changed, struct errmsg *msg);
/* The same for the networks as the swarm has them, before `scale` adds replicas. */
[[nodiscard]] int network_changes_check_stored_room(const struct project *p, struct errmsg *msg);
/* Removes these networks with their services, for the deploy to create again; but none with a
 * service that is not chosen. Prints its errors, and returns an exit status. */
[[nodiscard]] int network_changes_apply(struct project *p, const struct strings *changed);
/* Before the deploy: warns of each chosen service that leaves all networks in which a service finds
 * it now, although the two will have another network in common. */
void network_changes_warn_of_partings(const struct project *p);
#endif
