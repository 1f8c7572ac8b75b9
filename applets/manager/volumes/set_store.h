/* set_store.h - translates between the stored volumes and the sets of set/volume_set.h. Pure.
 *
 * A set is the volumes that are copied and moved together. The Raft log has one record for each
 * volume, and each record repeats what its set shares. Only this file and the migrations write
 * these records: all other code submits events.
 */
#ifndef SB_APPLETS_MANAGER_VOLUMES_SET_STORE_H
#define SB_APPLETS_MANAGER_VOLUMES_SET_STORE_H
#include "applets/manager/volumes/set/volume_set.h"

/* The most volumes that are copied and moved together. A larger set is split, and its parts move
 * separately. */
enum { SET_MEMBERS_MAX = SESSION_STORED_VOLUMES_MAX };

/* The sets of volumes that events have changed, until set_store_write stores them. Zero it at
 * first, except for the pass. */
struct set_store {
	struct pass *pass;
	struct map sets; /* a volume's name -> its set. Read only the count */
};

/* Returns the event's volume with those that are copied and moved with it, or NULL if the pass's
 * transaction has changed one of them. A volume that the state lacks is a set of its own. */
const struct volume_set *set_store_find(struct set_store *store, const struct set_event *event);
/* Applies the event to its volume's set (volume_set_step). The result is all zero if set_store_find
 * finds none. */
struct set_result set_store_submit(struct set_store *store, struct set_event event);
/* Adds the store's changes to the transaction, and frees the store. Returns the number of changes.
 * The transaction must have room for store->sets.count. */
uint32_t set_store_write(struct set_store *store);
/* Frees the store without writing its changes. */
void set_store_done(struct set_store *store);
/* These two return the result of a single event. The first stores nothing, and needs no
 * transaction. */
struct set_result set_store_ask(struct pass *pass, struct set_event event);
struct set_result set_store_command(struct pass *pass, struct set_event event);
#endif
