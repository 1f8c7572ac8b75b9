/* netview.h - shows the engine's bridges as the networks of the swarm that they stand for. Pure.
 *
 * The engine knows such a network as a local bridge with an id of its own (bridge.h). Clients of
 * swarmbox's socket see only the swarm's id, name, scope and driver: these functions translate
 * their requests for the engine, and the engine's answers for them. A text that they do not
 * understand stays as it is. All results are in the view's arena, or are the argument.
 *
 * The view covers `network ls` and `inspect`, a container's NetworkSettings, events, and the
 * filters of all these. A worker lists the networks that it has tasks in. Podman's events keep
 * their own form.
 *
 * A proxy takes any of a container's addresses, and the one in the ingress network is closed to it.
 * So a container with other networks shows only those. A project's container also shows its
 * service's published ports, as under Compose, and has Compose's name (nameview.h).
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
/* For an inspection that the engine has not found: returns the target with the whole id, if the
 * client has named the start of one network's id; else an empty slice. So names come first. */
struct slice netview_whole_id(const struct netview *v, struct slice target);
/* Returns the engine's answer to a GET for the client, whose target this is. *status: the
 * engine's; becomes 404 if the network is not in the scope that the client has asked for. */
struct slice netview_answer(const struct netview *v, struct slice target, struct slice body,
			    int *status);
/* Returns a line of /events, without its line break, for the client. */
struct slice netview_event(const struct netview *v, struct slice line);

/* Returns the target of the GET that finds a fact of engine/netview.h; empty: none is needed. */
struct slice netview_question(const struct netview *v, struct slice method, struct slice target,
			      struct slice body);
/* Returns the client's target with the fact, if the engine's answer shows it, as a parameter. */
struct slice netview_with_fact(const struct netview *v, struct slice target, struct slice question,
			       struct slice answer);
#endif
