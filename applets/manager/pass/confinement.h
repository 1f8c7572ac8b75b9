/* confinement.h - the limits that a service's networks and the hosts' firewalls impose. Pure.
 *
 * An upgrade must not block any traffic, so these limits apply only to a service with is_confined,
 * which a deploy sets (services/deploy_routes.h). The netmap passes them to the nodes.
 *
 * docs/reference/networks.md has the rules that users see.
 */
#ifndef SB_APPLETS_MANAGER_PASS_CONFINEMENT_H
#define SB_APPLETS_MANAGER_PASS_CONFINEMENT_H
#include <stdbool.h>
#include "applets/manager/state/state.h"

enum { CONFINEMENT_IPV6_LEVEL = 8 }; /* the level that a swarm needs for obeys_ipv6_firewall */

struct netmap;

/* Returns true if the service's tasks with this spec have no outbound access, even through the
 * ingress network: the service belongs to a project, and all its own networks are internal. */
bool confinement_is_internal(const struct state *s, const struct service *service,
			     const struct task_spec *spec);
/* Returns true if the service limits the network to its project's hosts and the managers: that
 * project has made the network, the service uses it, and the file lacks `attachable: true`. */
bool confinement_limits(const struct service *service, const struct network *n);
/* Returns true if containers outside any service must not attach to the network on that node,
 * because of confinement_limits. */
bool confinement_keeps_out(const struct state *s, const struct network *n, const char *node_id);
/* Returns the names of the nodes whose engines do not manage the firewall. The list is allocated in
 * `a`. */
struct strings confinement_sparing_hosts(const struct state *s, struct arena *a);
/* Marks in the service's netmap record where the kernel must leave IPv6 clients to lb, so that the
 * host's firewall applies to them as it does under Compose. The record must already have its ports
 * and networks. */
void confinement_mark_ipv6_clients(const struct service *service, struct netmap *map);
/* Returns true if IPv6 is enabled in the ingress network, or in a network of the service that is
 * not internal. */
bool confinement_has_ipv6_network(const struct state *s, const struct service *service);
#endif
