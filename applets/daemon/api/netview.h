/* netview.h - shows the engine's bridges as the networks of the swarm that they stand for. Pure.
 *
 * The engine knows a swarm network as a local bridge with a different id (bridge.h). Clients of
 * swarmbox's socket see only the swarm's id, name, scope and driver: these functions translate the
 * clients' requests for the engine, and the engine's answers for the clients. A text that cannot be
 * parsed stays as it is. Each result is allocated in the arena of the struct netview, or is the
 * unchanged argument.
 *
 * The translation covers `network ls` and `inspect`, a container's NetworkSettings, events, and the
 * filters of all these. A worker lists the networks that it has tasks in. Podman's events are not
 * translated.
 *
 * A reverse proxy may pick any of a container's addresses, but cannot reach the address in the
 * ingress network. So the ingress network is hidden if the container has other networks. A
 * project's container also shows its service's published ports, as under Compose, and has Compose's
 * name (nameview.h).
 */
#ifndef SB_APPLETS_DAEMON_API_NETVIEW_H
#define SB_APPLETS_DAEMON_API_NETVIEW_H
#include "applets/lib/engine/netview.h"

enum netview_kind {
	NETVIEW_NONE, /* the answer says nothing about networks */
	NETVIEW_CONTAINER,
	NETVIEW_CONTAINERS,
	NETVIEW_NETWORK,
	NETVIEW_NETWORKS,
	NETVIEW_EVENTS,
};

/* Returns what a request asks for. */
enum netview_kind netview_kind(struct slice method, struct slice target);
/* Returns the JSON text of the target's filters, or an empty slice. */
struct slice netview_filters(struct arena *a, struct slice target);
/* Returns the target of a GET for the engine. Filters that the engine would get wrong are left to
 * netview_answer and nameview_event. */
struct slice netview_target(const struct netview *v, struct slice target);
/* Prepares a second attempt after the engine has not found a network. If the client gave a prefix
 * of exactly one network's id, returns the target with the whole id; otherwise an empty slice.
 * Names therefore take precedence over ids. */
struct slice netview_whole_id(const struct netview *v, struct slice target);
/* Translates the engine's answer to a GET for the client. `target` is the client's target. *status
 * is the engine's status, and becomes 404 if the network is not in the scope that the client asked
 * for. */
struct slice netview_answer(const struct netview *v, struct slice target, struct slice body,
			    int *status);
/* Returns a line of /events, without its line break, for the client. */
struct slice netview_event(const struct netview *v, struct slice line);

/* Returns the target of a GET that asks the engine for a fact that the manager needs for this
 * request, such as whether a local network already has a name (see engine/netview.h). Returns an
 * empty slice if no fact is needed. */
struct slice netview_question(const struct netview *v, struct slice method, struct slice target,
			      struct slice body);
/* Returns the client's target. If the engine's answer to netview_question confirms the fact, the
 * fact is added as a query parameter. */
struct slice netview_with_fact(const struct netview *v, struct slice target, struct slice question,
			       struct slice answer);
#endif
