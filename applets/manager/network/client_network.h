/* client_network.h - chooses the network in which a task's clients arrive. Pure.
 *
 * Every task with a published port or a route has an address in the ingress network. A project's
 * container gets no interface there, so that its interfaces and routes are those of Compose. Its
 * node forwards the clients into the network that has its default route
 * (worker/network/forwarding.h). The task stores that choice, because its container cannot change.
 *
 * docs/reference/networks.md lists the containers that have an interface in the ingress network.
 */
#ifndef SB_APPLETS_MANAGER_NETWORK_CLIENT_NETWORK_H
#define SB_APPLETS_MANAGER_NETWORK_CLIENT_NETWORK_H
#include "applets/manager/state/state.h"

/* Returns true if the service's new tasks can do without an interface in the ingress network,
 * provided that their node's engine allows it. */
bool client_network_suits(const struct state *s, const struct service_spec *spec);
/* Sets takes_clients in one attachment of a task that has just got its addresses, unless its
 * container needs the ingress network, or has no clients. Also raises the task's level, so that its
 * node cannot return to a version that forwards no clients. */
void client_network_choose(const struct state *s, struct task *t, const struct node *node);
/* Returns true if the task's clients arrive through one of its own networks. */
bool client_network_is_own(const struct task *t);
#endif
