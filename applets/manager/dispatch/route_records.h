/* route_records.h - what the netmap's records say about routes. Pure. */
#ifndef SB_APPLETS_MANAGER_DISPATCH_ROUTE_RECORDS_H
#define SB_APPLETS_MANAGER_DISPATCH_ROUTE_RECORDS_H
#include "applets/manager/state/state.h"

struct netmap;

/* All members but the first are private. */
struct route_records {
	int is_due; /* route_records_renew has work */
	int are_claims_due;
	const struct traefik_shared *shared; /* NULL at first, as are the next two */
	const struct claims *claims;
	const char *defaults;
	struct arena shared_arena, claims_arena;
};

void route_records_init(struct route_records *r);
void route_records_done(struct route_records *r);
void route_records_note(struct route_records *r, const struct change *change);
/* Follows the state, and adds to `due` the ids of the services whose records may change. */
void route_records_renew(struct route_records *r, const struct state *s, struct map *due);
/* Returns what claims_settle would return for the state; NULL while route_records_renew has work.
 */
const struct claims *route_records_claims(const struct route_records *r);
/* Sets a record's routes, their defaults and its held, awaited and former ports. They borrow
 * from r, s and a. The record must have its tasks. */
void route_records_fill(const struct route_records *r, const struct state *s, struct arena *a,
			struct netmap *map);
#endif
