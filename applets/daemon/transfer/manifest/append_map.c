/* Implements append_map.h. */
#include "applets/daemon/transfer/manifest/append_map.h"
#include <stdlib.h>
#include "base/bytes.h"
#include "base/mem.h"
#include "base/mem_spill.h"
#include "crypt/blake2b.h"

enum { CHUNK_FIRST = 4096, CHUNK_DOUBLED_MAX = 128 << 20 };

struct append_map_chunk {
	struct append_map_chunk *previous;
	size_t count, used; /* the size of `words`, and how many of them are used */
	uint64_t words[];
};

void append_map_done(struct append_map *map)
{
	while (map->chunk) {
		struct append_map_chunk *c = map->chunk;

		map->chunk = c->previous;
		mem_free(c);
	}
	mem_free(map->entries);
	hash_index_done(&map->positions);
	*map = (struct append_map){ 0 };
}

void *append_map_reserve(struct append_map *map, size_t n)
{
	const size_t count = n / sizeof(uint64_t) + 1;
	struct append_map_chunk *c = map->chunk;

	if (!c || count > c->count - c->used) {
		size_t last = c ? c->count * sizeof(uint64_t) : CHUNK_FIRST;
		size_t size = 2 * (last < CHUNK_DOUBLED_MAX ? last : CHUNK_DOUBLED_MAX) + n;

		c = mem_resize(NULL, sizeof(*c) + size);
		*c = (struct append_map_chunk){ map->chunk, size / sizeof(uint64_t), 0 };
		map->chunk = c;
	}
	mem_passed(n);
	c->used += count;
	return &c->words[c->used - count];
}

char *append_map_copy(struct append_map *map, struct slice bytes)
{
	char *copy = append_map_reserve(map, bytes.len + 1);

	if (bytes.len)
		memcpy(copy, bytes.data, bytes.len);
	copy[bytes.len] = '\0';
	return copy;
}

/* Hashes the key with BLAKE2b, because others choose the keys and must not be able to cause
 * collisions. */
static uint64_t number_of_key(struct slice key)
{
	uint8_t hash[BLAKE2B_LEN];

	blake2b_hash(key, hash);
	return bytes_get_u64((const char *)hash);
}

static struct append_map_entry *find_numbered(const struct append_map *map, struct slice key,
					      uint64_t number)
{
	uint32_t probes = 0, at;

	mem_passed(key.len + sizeof(*map->entries));
	do
		at = hash_index_next(&map->positions, number, &probes);
	while (at != HASH_INDEX_NONE && !slice_equal(map->entries[at].key, key));
	return at == HASH_INDEX_NONE ? NULL : &map->entries[at];
}

struct append_map_entry *append_map_find(const struct append_map *map, struct slice key)
{
	return find_numbered(map, key, number_of_key(key));
}

struct append_map_entry *append_map_add(struct append_map *map, struct slice key)
{
	const uint64_t number = number_of_key(key);
	struct append_map_entry *e = find_numbered(map, key, number);

	if (e)
		return e;
	if ((map->count & (map->count - 1)) == 0) /* full at each power of two */
		map->entries = mem_resize(map->entries, (2 * (size_t)map->count + 1) * sizeof(*e));
	hash_index_add(&map->positions, number, map->count);
	map->entries[map->count] =
		(struct append_map_entry){ .key = { append_map_copy(map, key), key.len } };
	return &map->entries[map->count++];
}

static int compare_entry_keys(const void *a, const void *b)
{
	return slice_compare(((const struct append_map_entry *)a)->key,
			     ((const struct append_map_entry *)b)->key);
}

void append_map_sort(struct append_map *map)
{
	hash_index_done(&map->positions);
	if (map->count)
		qsort(map->entries, map->count, sizeof(*map->entries), compare_entry_keys);
}
