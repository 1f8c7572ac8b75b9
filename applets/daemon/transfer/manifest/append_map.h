/* ledger.h - a map that only grows, for millions of keys. Pure.
 *
 * Unlike base/map.h it takes its memory in large pieces, which a job keeps on the disk (spill.h).
 */
#ifndef SB_APPLETS_TRANSFER_LEDGER_H
#define SB_APPLETS_TRANSFER_LEDGER_H
#include "applets/daemon/transfer/format/lookup.h"
#include "base/slice.h"

struct ledger_entry {
	struct slice key;
	union {
		void *value;
		size_t number;
	};
};

/* Zeroed, it is empty. */
struct ledger {
	struct ledger_entry *entries; /* read, like `count`: in the order in which they came */
	uint32_t count;
	struct lookup positions; /* private, as are the following */
	struct ledger_chunk *chunk;
};

/* Frees the memory, and leaves the ledger empty. */
void ledger_done(struct ledger *l);
/* Returns the key's entry, valid until the next ledger_add; or NULL. */
struct ledger_entry *ledger_find(const struct ledger *l, struct slice key);
/* Likewise, but adds a missing entry, with a copy of the key and a value of zero. The caller limits
 * the count to less than 2^29. */
struct ledger_entry *ledger_add(struct ledger *l, struct slice key);
/* Return n bytes that are not zeroed, and a copy with a NUL. Both last until ledger_done. */
void *ledger_reserve(struct ledger *l, size_t n);
char *ledger_copy(struct ledger *l, struct slice bytes);
/* Sorts the entries by their keys. Afterwards, no key can be found or added. */
void ledger_sort(struct ledger *l);
#endif
