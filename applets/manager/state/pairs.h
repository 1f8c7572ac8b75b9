/* pairs.h - keys and values sorted by key, with one allocation for each pair. Pure.
 *
 * A skip list (Pugh 1990). base/map.h would need two allocations for a pair: the key,
 * and the value with its numbers. A pair needs 32 bytes in addition to its key and value, and 11
 * for its links.
 *
 *	for (p = pairs_from(m, prefix); pair_is_below(p, prefix); p = pair_next(p))
 */
#ifndef SB_APPLETS_MANAGER_STATE_PAIRS_H
#define SB_APPLETS_MANAGER_STATE_PAIRS_H
#include <stddef.h>
#include <stdint.h>
#include "base/slice.h"

enum { PAIRS_LEVELS = 12 };	/* enough for 4^12 pairs */

struct pair {
	uint64_t create, modify;	/* read: index of the entry that created it, and that
					 * changed it last */
	uint64_t flags;			/* read */
	uint32_t value_len;		/* private: see pair_value */
	uint16_t key_len;		/* private */
	uint8_t levels;			/* private */
	struct pair *next[];		/* private: then the key, then the value */
};

struct pairs {
	struct pair *head[PAIRS_LEVELS];	/* private */
	uint64_t random;			/* private */
	size_t count;				/* read */
};

/* The content of a new pair. */
struct pair_content {
	struct slice key;		/* at most UINT16_MAX bytes */
	struct slice value;		/* at most UINT32_MAX bytes */
	uint64_t create, modify, flags;
};

void pairs_init(struct pairs *m);
void pairs_done(struct pairs *m);

/* All are borrowed until the pair is replaced or removed. */
struct slice pair_key(const struct pair *p);
struct slice pair_value(const struct pair *p);
const struct pair *pair_next(const struct pair *p);
/* Returns 1 if p is not NULL and its key begins with prefix. */
int pair_is_below(const struct pair *p, struct slice prefix);
/* Returns the pair with that key, or NULL. */
const struct pair *pairs_find(const struct pairs *m, struct slice key);
/* Returns the first pair whose key is >= key, or NULL. */
const struct pair *pairs_from(const struct pairs *m, struct slice key);

/* Adds or replaces the pair. Copies key and value, which may belong to a pair in m. */
void pairs_put(struct pairs *m, const struct pair_content *c);
/* Overwrites the pair in place if the new value has the same length: needs no search and no
 * allocation. The key must be the same. Returns 1 if it did. */
int pair_overwrite(const struct pair *p, const struct pair_content *c);
/* Returns 1 if the pair existed. */
int pairs_remove(struct pairs *m, struct slice key);
/* Removes all pairs whose key begins with prefix; calls gone for each before freeing it. */
void pairs_remove_below(struct pairs *m, struct slice prefix,
			void (*gone)(void *context, const struct pair *p), void *context);

/* For adding pairs in sorted order, in constant time each. */
struct pairs_end {
	struct pair **links[PAIRS_LEVELS];	/* private */
	const struct pair *last;		/* read: NULL = no pair yet */
};

/* m must be empty; until the last pair is added, only pairs_append may change it. */
void pairs_begin(struct pairs *m, struct pairs_end *end);
/* Adds a pair. Asserts that its key is greater than the last one. */
void pairs_append(struct pairs *m, struct pairs_end *end, const struct pair_content *c);
#endif
