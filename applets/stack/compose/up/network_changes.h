/* network_changes.h - what `up` does about networks that are too small or have new settings. Pure.
 *
 * Errors are as in project/project.h.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_UP_NETWORK_CHANGES_H
#define SB_APPLETS_STACK_COMPOSE_UP_NETWORK_CHANGES_H
#include "applets/stack/compose/project/project.h"

/* Sets p->replaced to what network_changes_apply will remove, for takeover_rehearse. Returns
 * ERR_NOT_FOUND if no node has a network's new parent interface. */
[[nodiscard]] int network_changes_prepare(struct project *p, const struct strings *changed,
					  struct errmsg *msg);
/* Refuses if one of these networks would be kept although it lacks a restriction that the files
 * require. `replaces` is true if the command replaces networks at all. Returns 0, or an error with
 * msg. */
[[nodiscard]] int network_changes_check(struct project *p, const struct strings *changed,
					int replaces, struct errmsg *msg);
/* Returns ERR_LIMIT if one of the files' networks surely has too few addresses for the services. */
[[nodiscard]] int network_changes_check_room(const struct project *p, const struct host *host,
					     const struct strings *changed, struct errmsg *msg);
/* Like network_changes_check_room, for the stored networks, before `scale` adds replicas. */
[[nodiscard]] int network_changes_check_stored_room(const struct project *p, struct errmsg *msg);
/* Removes these networks with their services, so that the deploy creates them again. A network that
 * an unchosen service uses is kept. Prints its errors, and returns an exit status. */
[[nodiscard]] int network_changes_apply(struct project *p, const struct strings *changed);
/* Warns before the deploy if a chosen service leaves all networks that it now shares with another
 * service, although the two will share a different network afterwards. */
void network_changes_warn_of_partings(const struct project *p);
#endif
