/* route_records.h - the leader's routes, and what the netmap's records say about them. Pure.
 *
 * This is the one owner of parsed routes (lib/routes/route_cache.h). */
#ifndef SB_APPLETS_MANAGER_DISPATCH_ROUTE_RECORDS_H
#define SB_APPLETS_MANAGER_DISPATCH_ROUTE_RECORDS_H
#include "applets/manager/state/state.h"
#include "applets/lib/routes/route_cache.h"

struct netmap;

/* All members but the first two are private. */
struct route_records {
	int is_due; /* read: route_records_renew has work to do */
	struct route_cache cache; /* read: the parsed routes */
	int is_shared_due, are_claims_due;
	/* the state being tracked; NULL at first, like the next three members */
	const struct state *state;
	const struct traefik_shared *shared;
	const struct claims *claims;
	const char *defaults;
	struct arena shared_arena, claims_arena;
};

void route_records_init(struct route_records *r);
void route_records_done(struct route_records *r);
void route_records_note(struct route_records *r, const struct change *change);
/* Catches up with the state, and adds to `due` the ids of the services whose netmap records may
 * change. Each call parses only some routes, so is_due may stay set. */
void route_records_renew(struct route_records *r, const struct state *s, struct map *due);
/* These two functions return the same as routing_shared and claims_settle. The result is borrowed
 * from r's cache. It is computed in `a` instead if r is NULL or outdated, or if s is a draft. */
const struct traefik_shared *route_records_shared(const struct route_records *r, struct arena *a,
						  const struct state *s);
const struct claims *route_records_claims(const struct route_records *r, struct arena *a,
					  const struct state *s);
/* Sets a record's routes, their defaults, is_stopped, and its held, awaited and former ports.
 * They borrow from r, s and a. The record must have its tasks. */
void route_records_fill(const struct route_records *r, const struct state *s, struct arena *a,
			struct netmap *map);
#endif
