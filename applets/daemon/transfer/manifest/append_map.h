/* append_map.h - a map that only grows, for millions of keys. Pure.
 *
 * Unlike base/map.h it takes its memory in large pieces, which a job keeps on the disk (spill.h).
 */
#ifndef SB_APPLETS_DAEMON_TRANSFER_MANIFEST_APPEND_MAP_H
#define SB_APPLETS_DAEMON_TRANSFER_MANIFEST_APPEND_MAP_H
#include "applets/daemon/transfer/manifest/hash_index.h"
#include "base/slice.h"

struct append_map_entry {
	struct slice key;
	union {
		void *value;
		size_t number;
	};
};

/* Zeroed, it is empty. */
struct append_map {
	/* the entries in the order of insertion; callers may read this field and `count` */
	struct append_map_entry *entries;
	uint32_t count;
	struct hash_index positions; /* private, as are the following */
	struct append_map_chunk *chunk;
};

/* Frees the memory, and leaves the map empty. */
void append_map_done(struct append_map *map);
/* Returns the key's entry, valid until the next append_map_add; or NULL. */
struct append_map_entry *append_map_find(const struct append_map *map, struct slice key);
/* Returns the key's entry like append_map_find, but adds a missing entry, with a copy of the key
 * and a value of zero. The caller limits the count to less than 2^29. */
struct append_map_entry *append_map_add(struct append_map *map, struct slice key);
/* append_map_reserve returns n bytes that are not zeroed. append_map_copy returns a copy with a
 * NUL. Both results last until append_map_done. */
void *append_map_reserve(struct append_map *map, size_t n);
char *append_map_copy(struct append_map *map, struct slice bytes);
/* Sorts the entries by their keys. Afterwards, no key can be found or added. */
void append_map_sort(struct append_map *map);
#endif
