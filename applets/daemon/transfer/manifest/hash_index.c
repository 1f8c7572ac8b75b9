/* Implements hash_index.h with open addressing and linear probing. */
#include "applets/daemon/transfer/manifest/hash_index.h"
#include <assert.h>
#include "base/mem.h"

enum { FIRST_SLOTS = 64, SLOTS_MAX = 1 << 30 };

struct hash_index_slot {
	uint32_t tag; /* 0: the slot is free */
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

static struct hash_index_slot *slot_of_probe(const struct hash_index *l, uint32_t tag,
					     uint32_t probes)
{
	uint32_t at = (uint32_t)(((uint64_t)tag * l->capacity) >> 32) + probes;

	return &l->slots[at < l->capacity ? at : at - l->capacity];
}

static void fill_free_slot(struct hash_index *l, struct hash_index_slot item)
{
	uint32_t probes = 0;

	while (slot_of_probe(l, item.tag, probes)->tag)
		probes++;
	*slot_of_probe(l, item.tag, probes) = item;
	l->count++;
}

void hash_index_done(struct hash_index *l)
{
	mem_free(l->slots);
	*l = (struct hash_index){ 0 };
}

void hash_index_add(struct hash_index *l, uint64_t key, uint32_t position)
{
	if (l->count >= l->capacity / 4 * 3) {
		struct hash_index old = *l;

		assert(old.capacity < SLOTS_MAX);
		*l = (struct hash_index){ .capacity = old.capacity ? old.capacity / 2 * 3 :
								     FIRST_SLOTS };
		l->slots = mem_new(l->capacity * sizeof(*l->slots));
		for (uint32_t i = 0; i < old.capacity; i++) {
			if (old.slots[i].tag)
				fill_free_slot(l, old.slots[i]);
		}
		hash_index_done(&old);
	}
	fill_free_slot(l, (struct hash_index_slot){ tag_of_key(key), position });
}

uint32_t hash_index_next(const struct hash_index *l, uint64_t key, uint32_t *probes)
{
	uint32_t tag = tag_of_key(key);

	while (*probes < l->capacity) {
		const struct hash_index_slot *slot = slot_of_probe(l, tag, (*probes)++);

		if (!slot->tag)
			break;
		if (slot->tag == tag)
			return slot->position;
	}
	return HASH_INDEX_NONE;
}
