/* hash_index.h - a hash table from 64-bit keys to positions in the caller's array. Pure.
 *
 * It takes 11 to 16 bytes for each item, a fifth of base/map.h: a copy has millions of blocks.
 * It keeps only a part of each key, so the caller compares each candidate with what it seeks.
 */
#ifndef SB_APPLETS_DAEMON_TRANSFER_MANIFEST_HASH_INDEX_H
#define SB_APPLETS_DAEMON_TRANSFER_MANIFEST_HASH_INDEX_H
#include <stdint.h>

#define HASH_INDEX_NONE UINT32_MAX

/* Zeroed, it is empty. */
struct hash_index {
	struct hash_index_slot *slots; /* private, as are the following */
	uint32_t capacity, count;
};

/* Keeps another node from choosing keys that collide. Call it while all tables are empty. */
void hash_index_seed(uint64_t random);
/* Frees the memory, and leaves the table empty. */
void hash_index_done(struct hash_index *hashes);
/* Adds a position, also if the key has one. The caller limits the count to less than 2^30. */
void hash_index_add(struct hash_index *hashes, uint64_t key, uint32_t position);
/* Returns the key's next candidate, or HASH_INDEX_NONE. *probes is 0 for the first one. */
uint32_t hash_index_next(const struct hash_index *hashes, uint64_t key, uint32_t *probes);
#endif
