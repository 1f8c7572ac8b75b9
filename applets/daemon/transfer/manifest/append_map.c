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
	size_t count, used; /* of words */
	uint64_t words[];
};

void append_map_done(struct append_map *l)
{
	while (l->chunk) {
		struct append_map_chunk *c = l->chunk;

		l->chunk = c->previous;
		mem_free(c);
	}
	mem_free(l->entries);
	hash_index_done(&l->positions);
	*l = (struct append_map){ 0 };
}

void *append_map_reserve(struct append_map *l, size_t n)
{
	const size_t count = n / sizeof(uint64_t) + 1;
	struct append_map_chunk *c = l->chunk;

	if (!c || count > c->count - c->used) {
		size_t last = c ? c->count * sizeof(uint64_t) : CHUNK_FIRST;
		size_t size = 2 * (last < CHUNK_DOUBLED_MAX ? last : CHUNK_DOUBLED_MAX) + n;

		c = mem_resize(NULL, sizeof(*c) + size);
		*c = (struct append_map_chunk){ l->chunk, size / sizeof(uint64_t), 0 };
		l->chunk = c;
	}
	mem_passed(n);
	c->used += count;
	return &c->words[c->used - count];
}

char *append_map_copy(struct append_map *l, struct slice bytes)
{
	char *copy = append_map_reserve(l, bytes.len + 1);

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

static struct append_map_entry *find_numbered(const struct append_map *l, struct slice key,
					      uint64_t number)
{
	uint32_t probes = 0, at;

	mem_passed(key.len + sizeof(*l->entries));
	do
		at = hash_index_next(&l->positions, number, &probes);
	while (at != HASH_INDEX_NONE && !slice_equal(l->entries[at].key, key));
	return at == HASH_INDEX_NONE ? NULL : &l->entries[at];
}

struct append_map_entry *append_map_find(const struct append_map *l, struct slice key)
{
	return find_numbered(l, key, number_of_key(key));
}

struct append_map_entry *append_map_add(struct append_map *l, struct slice key)
{
	const uint64_t number = number_of_key(key);
	struct append_map_entry *e = find_numbered(l, key, number);

	if (e)
		return e;
	if ((l->count & (l->count - 1)) == 0) /* full at each power of two */
		l->entries = mem_resize(l->entries, (2 * (size_t)l->count + 1) * sizeof(*e));
	hash_index_add(&l->positions, number, l->count);
	l->entries[l->count] =
		(struct append_map_entry){ .key = { append_map_copy(l, key), key.len } };
	return &l->entries[l->count++];
}

static int compare_entry_keys(const void *a, const void *b)
{
	return slice_compare(((const struct append_map_entry *)a)->key,
			     ((const struct append_map_entry *)b)->key);
}

void append_map_sort(struct append_map *l)
{
	hash_index_done(&l->positions);
	if (l->count)
		qsort(l->entries, l->count, sizeof(*l->entries), compare_entry_keys);
}
