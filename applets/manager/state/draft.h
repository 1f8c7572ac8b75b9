/* draft.h - the state as it would be after some changes that are not in the log yet. Pure.
 *
 * The API checks each request of a batch against a draft that contains the changes of the earlier
 * ones, and then proposes all of them as one transaction. A draft shares the objects of its state,
 * and must not be read or changed after one of them has changed there. Other entries may be applied
 * meanwhile: a draft has no key-value store, no audit log and no recent requests.
 *
 * draft.c and txn.c call each other both ways: a handler fills a transaction in either case, which
 * passes its changes on to the draft if it has one, and the finished draft is written as another.
 */
#ifndef SB_APPLETS_MANAGER_DRAFT_H
#define SB_APPLETS_MANAGER_DRAFT_H
#include "applets/manager/state/state.h"

struct draft {
	struct state state;		/* read */
	const struct state *base;	/* private, as all below */
	struct arena arena;
	struct map changed;		/* id -> struct drafted */
};

void draft_begin(struct draft *d, const struct state *base);
void draft_done(struct draft *d);
/* The same as txn_put and txn_remove, but an object may be changed several times. An object that
 * is in the base keeps its version there. */
void draft_put(struct draft *d, enum object_kind kind, const void *object);
void draft_remove(struct draft *d, enum object_kind kind, const char *id);
/* Writes the difference to the base. */
void draft_write(const struct draft *d, struct txn *txn);
#endif
