/* confinement.h - what a service's networks and the hosts' firewalls keep closed. Pure.
 *
 * An upgrade must close nothing, so these limits hold only for a service with is_confined, which a
 * deploy sets (services/deploy_routes.h). The netmap tells the nodes of them.
 *
 * docs/reference/networks.md has the rules that users see.
 */
#ifndef SB_APPLETS_MANAGER_PASS_CONFINEMENT_H
#define SB_APPLETS_MANAGER_PASS_CONFINEMENT_H
#include <stdbool.h>
#include "applets/manager/state/state.h"

enum { CONFINEMENT_IPV6_LEVEL = 8 }; /* that a swarm needs for obeys_ipv6_firewall */

struct netmap;

/* Returns true if the service's tasks with this spec have no way out, even in the ingress network:
 * the service is a project's, and all their own networks are internal. */
bool confinement_is_internal(const struct state *s, const struct service *service,
			     const struct task_spec *spec);
/* Returns true if the service limits the network to its project's hosts and the managers: that
 * project has made the network, the service uses it, and the file lacks `attachable: true`. */
bool confinement_limits(const struct service *service, const struct network *n);
/* Returns true if such a limit keeps the containers of that node's users out of the network. */
bool confinement_keeps_out(const struct state *s, const struct network *n, const char *node_id);
/* Returns the names of the nodes whose engines stay out of the firewall. The list is in a. */
struct strings confinement_sparing_hosts(const struct state *s, struct arena *a);
/* Notes in the service's record, which already has its ports and networks, where the kernel must
 * leave IPv6 clients to lb, so that they meet the host's firewall as they do under Compose. */
void confinement_mark_ipv6_clients(const struct service *service, struct netmap *map);
/* Returns true if the ingress network has IPv6, or one of the service's that is not internal. */
bool confinement_has_ipv6_network(const struct state *s, const struct service *service);
#endif
