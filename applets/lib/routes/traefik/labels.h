/* labels.h - Traefik's labels as a tree, and what the swarm defines for routers. Pure.
 *
 * Traefik reads keys and the names in them in any case, so every comparison here does. Lists are
 * in the caller's arena, and borrow the texts of the labels.
 * Source: doc.traefik.io/traefik/reference/routing-configuration/other-providers/swarm/
 *
 * docs/reference/traefik.md has the rules that users see.
 */
#ifndef SB_APPLETS_ROUTES_TRAEFIK_LABELS_H
#define SB_APPLETS_ROUTES_TRAEFIK_LABELS_H
#include "applets/lib/model/service.h"

/* Returns the labels "traefik.*" of the service and of its container, sorted, without that
 * prefix. A key that has two values is there twice. */
struct labels traefik_labels_of(struct arena *a, const struct service_spec *spec);
/* Sorts labels as the other functions need them. */
void traefik_labels_sort(struct labels *labels);
/* Returns the labels below a path such as "http.routers", without the path and its dot. A label
 * whose key is the path itself gets the key "". */
struct labels traefik_labels_under(struct arena *a, const struct labels *labels, const char *path);
/* Returns the distinct first parts of the keys, up to the first dot. The labels must be sorted. */
struct strings traefik_labels_names(struct arena *a, const struct labels *labels);
/* Returns a label's value, or NULL. */
const char *traefik_labels_get(const struct labels *labels, const char *key);
/* Returns a key that has two values, or NULL. */
const char *traefik_labels_find_double(const struct labels *labels);
/* Returns true if both lists have the same keys and values. */
bool traefik_labels_equal(const struct labels *a, const struct labels *b);
/* Reads a value as Go's ParseBool does. Returns 1 or 0; -1 for NULL and for any other text. */
int traefik_labels_bool(const char *value);
/* Returns a name without "@docker" or "@swarm": both providers mean labels. */
const char *traefik_labels_local_name(struct arena *a, struct slice name);

/* Returns true if the labels enable Traefik, and have a router or name a service for forwardAuth.
 * Allocates nothing. */
bool traefik_labels_need_ingress(const struct service_spec *spec);
/* Returns true if the service or its container has a label with this prefix. Allocates nothing. */
bool traefik_labels_has(const struct service_spec *spec, const char *prefix);

#define TRAEFIK_MIDDLEWARES "traefik.http.middlewares."

/* the most options of one definition, such as a middleware; each header that it sets is one
 * option */
enum { TRAEFIK_OPTIONS_MAX = 256 };

enum traefik_kind {
	TRAEFIK_MIDDLEWARE,
	TRAEFIK_TLS_OPTIONS,
	TRAEFIK_TRANSPORT,
	TRAEFIK_FOREIGN_ROUTER, /* forwards to a service that other labels define */
	TRAEFIK_KINDS,
};

/* A service that defines or uses a name. */
struct traefik_party {
	const char *stack; /* its stack, or NULL */
	/* true if the service was deployed by a version of swarmbox in which a stack's own
	 * definitions hide those of other stacks */
	int is_new;
};

/* Returns the service's struct traefik_party, in a. */
struct traefik_party traefik_labels_party(struct arena *a, const struct service *service);

struct traefik_definition {
	enum traefik_kind kind;
	const char *name;
	const char *origin; /* "service NAME" or "config NAME" */
	struct traefik_party party;
	struct labels options; /* as "basicauth.users" */
};

/* The swarm-wide settings and definitions, such as middlewares, that Traefik's routers may use.
 * Begins zeroed. */
struct traefik_shared {
	const char *certificate; /* the default; NULL or "": not set */
	/* the swarm's settings for ordering certificates, as a list for traefik_acme_add */
	const char *acme;
	struct errmsg
		/* why a file could not be read; it may protect any router, so none is served */
		fault;
	struct traefik_definition *definitions;
	uint32_t count;
	struct traefik_party user; /* the service whose routers are being converted */
	struct strings domains; /* the tls.domains of all routers */
	struct strings used; /* the middlewares that routers name */
	/* "SERVICE ADDRESS" -> the address in the form that lb needs, for each forward-auth address
	 * in a service's labels */
	struct labels servers;
};

/* Adds the service's definitions, unless its labels disable Traefik. Copies the texts into a. */
void traefik_labels_share(struct arena *a, const struct service_spec *spec,
			  struct traefik_shared *shared);
/* Adds the definitions in sorted labels that lack the prefix "traefik.". Copies the texts into a,
 * but borrows `origin`. */
void traefik_labels_define(struct arena *a, const struct labels *all, const char *origin,
			   int is_file, struct traefik_shared *shared);
/* Adds the members of used chains to shared->used, once all definitions are there. */
void traefik_labels_follow_chains(struct arena *a, struct traefik_shared *shared);
/* Returns a middleware of the service that turns requests away and is not used, in a; or NULL. */
const char *traefik_labels_find_unused(struct arena *a, const struct service_spec *spec,
				       const struct traefik_shared *shared);
/* Finds the only definition of a name. A definition in the stack of shared->user hides the others,
 * unless the service has not been deployed since an upgrade brought that rule. Returns 0; else
 * ERR_NOT_FOUND, ERR_AMBIGUOUS or ERR_LIMIT, with msg. */
[[nodiscard]] int traefik_labels_find(const struct traefik_shared *shared, enum traefik_kind kind,
				      const char *name, const struct traefik_definition **found,
				      struct errmsg *msg);
#endif
