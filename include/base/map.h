/* map.h - an ordered map from byte strings to pointers. Pure.
 *
 * Find, set and remove take O(log n) comparisons, and iteration follows the order of the keys
 * (slice_compare): nothing depends on addresses. An entry stays in its place until it is removed.
 * An empty map owns no memory.
 *
 *	for (struct map_entry *e = map_first(m); e; e = map_next(e))
 */
#ifndef SB_BASE_MAP_H
#define SB_BASE_MAP_H
#include <stddef.h>
#include <stdint.h>
#include "base/slice.h"

struct map_entry {
	void *value;			/* read and write */
	struct slice key;		/* read; owned by the map and followed by a NUL */
	struct map_entry *next;		/* private */
	char text[];			/* private */
};

struct map {
	struct map_page *pages;		/* private */
	size_t page_count;		/* private */
	size_t count;			/* read */
};

/* Returns the bytes of *id as a key; *id must outlive the slice. Iteration over such keys has no
 * useful order. */
static inline struct slice map_id_key(const uint64_t *id)
{
	return (struct slice){ (const char *)id, sizeof(*id) };
}

void map_init(struct map *m);
/* Frees the entries, but not the values. */
void map_done(struct map *m);
/* Frees the entries, and each value with mem_free. */
void map_done_with_values(struct map *m);
/* Returns a map with the same keys and values. */
struct map map_copy(const struct map *m);
/* Returns the value, or NULL. */
void *map_get(const struct map *m, struct slice key);
struct map_entry *map_find(const struct map *m, struct slice key);
/* Sets the value for key, which is copied. Returns the previous value, or NULL. */
void *map_set(struct map *m, struct slice key, void *value);
/* Removes key. Returns its value, or NULL if the map has no such key. */
void *map_remove(struct map *m, struct slice key);
struct map_entry *map_first(const struct map *m);
struct map_entry *map_next(const struct map_entry *e);
/* Returns the first entry whose key is >= key, or NULL. Use it to start a scan of a prefix. */
struct map_entry *map_from(const struct map *m, struct slice key);
#endif
