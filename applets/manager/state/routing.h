/* routing.h - what a service's routes take from the rest of the swarm. Pure. */
#ifndef SB_APPLETS_MANAGER_STATE_ROUTING_H
#define SB_APPLETS_MANAGER_STATE_ROUTING_H
#include "applets/manager/state/state.h"
#include "applets/routes/labelled.h"

struct payload_spec;

/* What a request changes. Each pointer may be NULL. */
struct routing_draft {
	const struct service *service; /* replaces or adds the service with its id */
	const struct cluster_spec *swarm;
	const struct payload_spec *config; /* replaces the config with its name */
	struct strings notes; /* result: the parts of the configs that have no effect */
};

/* Returns the default certificate and what services and configs define, in a; nothing points into
 * the state. changed: replaces or adds the service with its id; may be NULL. */
const struct traefik_shared *routing_shared(struct arena *a, const struct state *s,
					    const struct service *changed);
/* Returns the same for the state as a request would change it. */
const struct traefik_shared *routing_drafted(struct arena *a, const struct state *s,
					     struct routing_draft *draft);
/* Returns 1 if the swarm's setting names the config as a file of Traefik. */
int routing_names_config(const struct state *s, const char *name);
/* Returns 1 if both give every service the same routes. */
int routing_is_same(const struct traefik_shared *a, const struct traefik_shared *b);
/* Returns 1 for a Traefik at the TCP port 80 or 443, or in the host's network. */
int routing_is_front_traefik(const struct service_spec *spec);
/* Returns 1 if lb leaves Traefik's labels to the service: to such a Traefik, or to any
 * possible one without has_new_nodes, since an upgrade must serve no new route. */
int routing_is_traefik(const struct service *service);
/* Returns such a service, a front Traefik if there is one; or NULL. changed: as above. */
const struct service *routing_find_traefik(const struct state *s, const struct service *changed);
/* Returns 1 if lb serves none of Traefik's labels, for such a service or by the swarm's setting. */
int routing_is_left_to_traefik(const struct state *s, const struct service *changed);
/* Returns a sentence about the result of routing_find_traefik, in a. */
const char *routing_explain_traefik(struct arena *a, const struct service *traefik);
#endif
