/* Implements manifest_index.h. */
#include "applets/daemon/transfer/manifest/manifest_index.h"
#include <assert.h>
#include <sys/stat.h>
#include "base/mem.h"

enum { AGES = 65, FIRST_NODES = 256 };

/* Returns the hash key for an inode. It includes the volume, because two volumes may have the same
 * inode numbers. */
static uint64_t key_of_inode(uint32_t volume, uint64_t inode)
{
	return inode ^ (uint64_t)volume << 40;
}

int manifest_index_init(struct manifest_index *entries, struct slice manifest)
{
	struct manifest_reader r = { slice_skip(manifest, MANIFEST_HEAD), 0 };
	uint32_t above[MANIFEST_DEPTH_MAX + 1];
	uint32_t depth = 0;
	size_t capacity = 0;

	*entries = (struct manifest_index){ .manifest = manifest };
	for (;; entries->count++) {
		uint32_t offset = (uint32_t)(manifest.len - r.rest.len);
		struct manifest_entry e;
		int got = manifest_next(&r, &e);
		uint64_t inode;

		if (entries->count == capacity) {
			capacity = capacity ? 2 * capacity : FIRST_NODES;
			entries->nodes =
				mem_resize(entries->nodes, capacity * sizeof(*entries->nodes));
		}
		entries->nodes[entries->count] = (struct manifest_index_node){ .offset = offset };
		while (depth > (got > 0 ? e.numbers[ENTRY_DEPTH] : 0))
			entries->nodes[above[--depth]].end = entries->count;
		if (got <= 0)
			return got;
		above[depth++] = entries->count;
		inode = e.numbers[ENTRY_INODE];
		if (manifest_index_find(entries, above[0], inode, &e) == HASH_INDEX_NONE)
			hash_index_add(&entries->inodes, key_of_inode(above[0], inode),
				       entries->count);
	}
}

void manifest_index_done(struct manifest_index *entries)
{
	mem_free(entries->nodes);
	hash_index_done(&entries->inodes);
	*entries = (struct manifest_index){ 0 };
}

struct manifest_entry manifest_index_entry(const struct manifest_index *entries, uint32_t number)
{
	struct manifest_reader r = { slice_skip(entries->manifest, entries->nodes[number].offset),
				     MANIFEST_DEPTH_MAX };
	struct manifest_entry e;
	int got = manifest_next(&r, &e);

	assert(got > 0); /* manifest_index_init has read it */
	return e;
}

struct slice manifest_index_tree(const struct manifest_index *entries, uint32_t number)
{
	const struct manifest_index_node *n = &entries->nodes[number];

	return (struct slice){ entries->manifest.data + n->offset,
			       entries->nodes[n->end].offset - n->offset };
}

uint32_t manifest_index_volume(const struct manifest_index *entries, const char *name)
{
	for (uint32_t i = 0; i < entries->count; i = entries->nodes[i].end) {
		if (slice_is(manifest_index_entry(entries, i).name, name))
			return i;
	}
	return HASH_INDEX_NONE;
}

uint32_t manifest_index_find(const struct manifest_index *entries, uint32_t volume, uint64_t inode,
			     struct manifest_entry *e)
{
	uint64_t key = key_of_inode(volume, inode);
	uint32_t probes = 0;

	while (volume != HASH_INDEX_NONE) {
		uint32_t i = hash_index_next(&entries->inodes, key, &probes);
		uint32_t end = entries->nodes[volume].end; /* 0 during manifest_index_init */
		struct manifest_entry found;

		if (i == HASH_INDEX_NONE)
			break;
		found = manifest_index_entry(entries, i);
		if (found.numbers[ENTRY_INODE] == inode && i >= volume && (!end || i < end)) {
			*e = found;
			return i;
		}
	}
	return HASH_INDEX_NONE;
}

/* Returns the number of bits in the time since the entry's last change. */
static unsigned age_of_entry(const struct manifest_entry *e, uint64_t now_ns)
{
	uint64_t stamp = e->numbers[ENTRY_STAMP];
	uint64_t ns = stamp < now_ns ? now_ns - stamp : stamp - now_ns;

	return ns ? 64 - (unsigned)__builtin_clzll(ns) : 0;
}

void manifest_index_choose(struct manifest_index *entries, int64_t now_ns, uint32_t most)
{
	uint32_t counts[2][AGES] = { { 0 } }; /* of files, and of folders */
	uint32_t above[MANIFEST_DEPTH_MAX + 1] = { 0 };
	unsigned too_old[2] = { 0 };

	for (uint32_t i = 0; i < entries->count; i++) {
		struct manifest_entry e = manifest_index_entry(entries, i);

		if (e.numbers[ENTRY_STAMP])
			counts[S_ISDIR(e.numbers[ENTRY_MODE])]
			      [age_of_entry(&e, (uint64_t)now_ns)]++;
	}
	for (int kind = 0; kind < 2; kind++) {
		for (uint32_t sum = 0; too_old[kind] < AGES; too_old[kind]++) {
			sum += counts[kind][too_old[kind]];
			if (sum > most)
				break;
		}
	}
	for (uint32_t i = 0; i < entries->count; i++) {
		struct manifest_entry e = manifest_index_entry(entries, i);
		uint64_t depth = e.numbers[ENTRY_DEPTH];

		above[depth] = i;
		if (e.numbers[ENTRY_STAMP] &&
		    age_of_entry(&e, (uint64_t)now_ns) >= too_old[S_ISDIR(e.numbers[ENTRY_MODE])])
			continue;
		for (uint64_t n = 0; n <= depth; n++)
			entries->nodes[above[n]].is_chosen = 1;
	}
}
