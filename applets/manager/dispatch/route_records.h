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
	int is_due; /* route_records_renew has work */
	struct route_cache cache; /* read */
	int is_shared_due, are_claims_due;
	const struct state *state; /* that it follows; NULL at first, as are the next three */
	const struct traefik_shared *shared;
	const struct claims *claims;
	const char *defaults;
	struct arena shared_arena, claims_arena;
};

void route_records_init(struct route_records *r);
void route_records_done(struct route_records *r);
void route_records_note(struct route_records *r, const struct change *change);
/* Follows the state, and adds to `due` the ids of the services whose records may change.
 * Parses only some routes at a time, so is_due may stay set. */
void route_records_renew(struct route_records *r, const struct state *s, struct map *due);
/* These return what routing_shared and claims_settle would: borrowed, or in a while r is behind the
 * state, or s is a draft. r may be NULL. */
const struct traefik_shared *route_records_shared(const struct route_records *r, struct arena *a,
						  const struct state *s);
const struct claims *route_records_claims(const struct route_records *r, struct arena *a,
					  const struct state *s);
/* Sets a record's routes, their defaults, is_stopped, and its held, awaited and former ports.
 * They borrow from r, s and a. The record must have its tasks. */
void route_records_fill(const struct route_records *r, const struct state *s, struct arena *a,
			struct netmap *map);
#endif
