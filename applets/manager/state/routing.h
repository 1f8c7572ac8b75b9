/* routing.h - finds the swarm-wide settings and Traefik definitions that routes use. Pure. */
#ifndef SB_APPLETS_MANAGER_STATE_ROUTING_H
#define SB_APPLETS_MANAGER_STATE_ROUTING_H
#include "applets/manager/state/state.h"
#include "applets/lib/routes/labelled.h"

struct payload_spec;

/* What a request changes. Each pointer may be NULL. */
struct routing_draft {
	const struct service *service; /* replaces or adds the service with its id */
	const struct cluster_spec *swarm;
	const struct payload_spec *config; /* replaces the config with its name */
	struct strings notes; /* result: the parts of the configs that have no effect */
};

/* Returns the default certificate, and the Traefik definitions, such as middlewares, from all
 * services and configs. The result is in a, and nothing points into the state. `changed` replaces
 * or adds the service with its id, and may be NULL. */
const struct traefik_shared *routing_shared(struct arena *a, const struct state *s,
					    const struct service *changed);
/* Works like routing_shared, for the state as a request would change it. */
const struct traefik_shared *routing_drafted(struct arena *a, const struct state *s,
					     struct routing_draft *draft);
/* Returns true if the swarm's setting names the config as a file of Traefik. */
bool routing_names_config(const struct state *s, const char *name);
/* Returns true if both are equal, and so give every service the same routes. */
bool routing_is_same(const struct traefik_shared *a, const struct traefik_shared *b);
/* Returns true if lb serves Traefik's labels. Only the swarm's setting decides that: a Traefik may
 * add access rules that no label shows, so its absence says nothing about what may be public. */
bool routing_follows_traefik(const struct state *s);
/* Returns true if the swarm has the setting --traefik-labels, with either value. */
bool routing_has_traefik_choice(const struct cluster_spec *swarm);
/* Returns true if labelled_runs_traefik holds for any service. */
bool routing_runs_traefik(const struct state *s);
/* Returns advice to set --traefik-labels, in `a`, if the spec has Traefik routers and the swarm has
 * neither that setting nor a Traefik. Otherwise returns NULL. */
const char *routing_advise_following(struct arena *a, const struct state *s,
				     const struct service_spec *spec);
#endif
