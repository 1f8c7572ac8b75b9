/* netview.h - shows the engine's bridges as the networks of the swarm that they stand for. Pure.
 *
 * The engine knows such a network as a local bridge with an id of its own (bridge.h). Clients of
 * swarmbox's socket see only the swarm's id, name, scope and driver: these functions translate
 * their requests for the engine, and the engine's answers for them. A text that they do not
 * understand stays as it is. All results are in the view's arena, or are the argument.
 */
#ifndef SB_DOCKER_NETVIEW_H
#define SB_DOCKER_NETVIEW_H
#include "model/node.h"

struct netview_network {
	const char *id; /* in the swarm */
	const char *bridge; /* its name in the engine */
	const struct network *spec; /* NULL: not known */
	int is_gone; /* just removed: only its last events are still to come */
};

/* The aliases of a user's container in a network, which the engine does not know. */
struct netview_aliases {
	const char *container, *network_id;
	struct strings aliases;
};

struct netview {
	struct arena *arena;
	const char *node_id;
	struct list networks; /* struct netview_network: those of this node */
	struct list aliases; /* struct netview_aliases */
};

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
/* Returns the target of a GET for the engine. Filters that the engine would get wrong are left to
 * netview_answer. */
struct slice netview_target(const struct netview *v, struct slice target);
/* Returns the engine's answer to that request for the client, whose target this is. *status: the
 * engine's; becomes 404 if the network is not in the scope that the client has asked for. */
struct slice netview_answer(const struct netview *v, struct slice target, struct slice body,
			    int *status);
/* Returns a line of /events, without its line break, for the client. */
struct slice netview_event(const struct netview *v, struct slice line);

/* Two changes depend on facts that only the engine of the client's host has. */
#define NETVIEW_NAME_TAKEN "localName" /* =1: it has a network with the new network's name */
#define NETVIEW_UNATTACHED "unattached" /* =NODE: none of its containers is in the network */
/* Returns the target of the GET that finds such a fact; empty if the request needs none. */
struct slice netview_question(const struct netview *v, struct slice method, struct slice target,
			      struct slice body);
/* Returns the client's target with the fact, if the engine's answer shows it, as a parameter. */
struct slice netview_with_fact(const struct netview *v, struct slice target, struct slice question,
			       struct slice answer);
#endif
