/* route_cache.h - the routes of stored services, converted and parsed once for each version. Pure.
 *
 * Reading gives what labelled_served and route_parse give: it computes what the cache lacks, and
 * stores nothing. So a reader may pass any service, such as a draft's, and NULL as the cache.
 */
#ifndef SB_APPLETS_ROUTES_ROUTE_CACHE_H
#define SB_APPLETS_ROUTES_ROUTE_CACHE_H
#include "applets/lib/routes/labelled.h"
#include "base/map.h"

struct lb_route;

/* Zeroed at first. */
struct route_cache {
	struct map services; /* private: id -> struct cached_routes */
	const struct traefik_shared *shared; /* private: see route_cache_share */
};

/* ---- for its owner ---- */

void route_cache_done(struct route_cache *cache);
/* Sets the swarm's definitions that routes use, and forgets the routes that have used the previous
 * value. The cache borrows `shared`. */
void route_cache_share(struct route_cache *cache, const struct traefik_shared *shared);
/* Stores the service's routes, and borrows the service until route_cache_replace. Returns false if
 * it has them already. */
bool route_cache_add(struct route_cache *cache, const struct service *s);
/* Updates the cache after a stored service has changed. now: NULL if it was removed. */
void route_cache_replace(struct route_cache *cache, const struct service *old,
			 const struct service *now);
/* Returns true if labelled_served gives two versions of a service the same routes. */
bool route_cache_is_same_version(const struct service *a, const struct service *b);

/* ---- for readers: the results are valid until the owner's next call ---- */

/* Returns the same as labelled_served. Routes with Traefik's routers or forward-auth come from the
 * cache only if `shared` is the same pointer that route_cache_share got. */
struct labelled route_cache_served(const struct route_cache *cache, struct arena *a,
				   const struct service *s, const struct traefik_shared *shared);
/* As route_parse, for a text that is probably one of that service's. The route's arena is the
 * caller's, but its lists must not be changed. */
[[nodiscard]] int route_cache_parse(const struct route_cache *cache, const char *service_id,
				    const char *text, struct lb_route **route);
#endif
