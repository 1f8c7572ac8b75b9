/* Implements hash_index.h with open addressing and linear probing. */
#include "applets/daemon/transfer/manifest/hash_index.h"
#include <assert.h>
#include "base/mem.h"

enum { FIRST_SLOTS = 64, SLOTS_MAX = 1 << 30 };

struct hash_index_slot {
	uint32_t tag; /* a hash of the key, or 0 if the slot is free */
	uint32_t position;
};

static uint64_t seed;

void hash_index_seed(uint64_t random)
{
	seed = random;
}

/* Fibonacci hashing, because inode numbers come in runs. */
static uint32_t tag_of_key(uint64_t key)
{
	const uint64_t golden = UINT64_C(0x9e3779b97f4a7c15), mixed = (key ^ seed) * golden;
	uint32_t tag = (uint32_t)(((mixed ^ mixed >> 32) * golden) >> 32);

	return tag ? tag : 1;
}

static struct hash_index_slot *slot_of_probe(const struct hash_index *hashes, uint32_t tag,
					     uint32_t probes)
{
	uint32_t at = (uint32_t)(((uint64_t)tag * hashes->capacity) >> 32) + probes;

	return &hashes->slots[at < hashes->capacity ? at : at - hashes->capacity];
}

static void fill_free_slot(struct hash_index *hashes, struct hash_index_slot item)
{
	uint32_t probes = 0;

	while (slot_of_probe(hashes, item.tag, probes)->tag)
		probes++;
	*slot_of_probe(hashes, item.tag, probes) = item;
	hashes->count++;
}

void hash_index_done(struct hash_index *hashes)
{
	mem_free(hashes->slots);
	*hashes = (struct hash_index){ 0 };
}

void hash_index_add(struct hash_index *hashes, uint64_t key, uint32_t position)
{
	if (hashes->count >= hashes->capacity / 4 * 3) {
		struct hash_index old = *hashes;

		assert(old.capacity < SLOTS_MAX);
		*hashes = (struct hash_index){ .capacity = old.capacity ? old.capacity / 2 * 3 :
									  FIRST_SLOTS };
		hashes->slots = mem_new(hashes->capacity * sizeof(*hashes->slots));
		for (uint32_t i = 0; i < old.capacity; i++) {
			if (old.slots[i].tag)
				fill_free_slot(hashes, old.slots[i]);
		}
		hash_index_done(&old);
	}
	fill_free_slot(hashes, (struct hash_index_slot){ tag_of_key(key), position });
}

uint32_t hash_index_next(const struct hash_index *hashes, uint64_t key, uint32_t *probes)
{
	uint32_t tag = tag_of_key(key);

	while (*probes < hashes->capacity) {
		const struct hash_index_slot *slot = slot_of_probe(hashes, tag, (*probes)++);

		if (!slot->tag)
			break;
		if (slot->tag == tag)
			return slot->position;
	}
	return HASH_INDEX_NONE;
}
