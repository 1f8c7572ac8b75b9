/*
 * The log in memory, and its records. Entries up to base_index are no longer in memory. Those up to
 * snapshot_index are in our snapshot, and kept for followers that lag behind. Those up to commit
 * are committed. An index counts entries, a number counts WAL records.
 */
#include <assert.h>
#include <string.h>
#include "base/mem.h"
#include "private.h"

enum {
	ENTRIES_FIRST = 64,
	/* Members that do not lead keep keep_bytes_max divided by this: one may be the next
	 * leader, and a follower that lags a little should not need a whole snapshot then. */
	KEEP_FOLLOWER = 16,
#ifdef __SANITIZE_ADDRESS__
	BLOCK_BYTES = 64,	/* so that the sanitizer sees the use of a removed entry */
#else
	BLOCK_BYTES = 128 << 10,
#endif
};

/* The data of successive entries. With an allocation for each entry, a compaction would free
 * 20,000 of them in one step. */
struct raft_block {
	size_t entries, used;
	char data[];
};

struct raft_entry *raft_log_at(const struct raft *r, uint64_t index)
{
	assert(index > r->base_index && index <= raft_last_index(r));
	return &r->entries[index - r->base_index - 1];
}

uint64_t raft_log_term(const struct raft *r, uint64_t index)
{
	return index == r->base_index ? r->base_term : raft_log_at(r, index)->term;
}

uint64_t raft_log_back(const struct raft *r, uint64_t from, uint64_t term)
{
	while (from > r->base_index && raft_log_term(r, from) > term)
		from--;
	return from;
}

/* Moves the entry's data behind the data of the log's last entry, or into a new block. */
static void keep_entry_data(const struct raft *r, struct raft_entry *e)
{
	struct raft_block *b = r->count ? r->entries[r->count - 1].block : NULL;
	size_t n = e->data.len;

	if (!b || b->used + n > BLOCK_BYTES) {
		b = mem_resize(NULL, sizeof(*b) + (n > BLOCK_BYTES ? n : BLOCK_BYTES));
		*b = (struct raft_block){ 0 };
	}
	e->data.data = n ? memcpy(b->data + b->used, e->data.data, n) : NULL;
	e->block = b;
	b->used += n;
	b->entries++;
}

/* Copies the data, which is valid only during the call. */
void raft_log_add(struct raft *r, const struct raft_entry *e)
{
	struct raft_entry copy = *e;
	uint64_t bytes = raft_entry_bytes(e);

	assert(e->index == raft_last_index(r) + 1);
	assert(e->term >= raft_log_term(r, raft_last_index(r)));
	if (r->count == r->capacity) {
		r->capacity = r->capacity ? r->capacity * 2 : ENTRIES_FIRST;
		r->entries = mem_resize(r->entries, r->capacity * sizeof(*r->entries));
	}
	keep_entry_data(r, &copy);
	r->entries[r->count++] = copy;
	r->tail_bytes += bytes;
	r->pending_bytes += bytes;
	if (e->kind == RAFT_CONFIG) {
		struct raft_config config;
		int err = raft_config_parse(copy.data, &config);

		assert(err == 0);
		raft_config_set(r, &config, e->index);
	}
}

static void release_entry_data(struct raft_entry *e)
{
	if (--e->block->entries == 0)
		mem_free(e->block);
}

void raft_log_cut(struct raft *r, uint64_t index)
{
	assert(index > r->commit && index <= raft_last_index(r));
	while (raft_last_index(r) >= index) {
		struct raft_entry *e = &r->entries[--r->count];

		r->tail_bytes -= raft_entry_bytes(e);
		r->pending_bytes -= raft_entry_bytes(e);
		release_entry_data(e);
	}
	if (r->durable_index >= index)
		r->durable_index = index - 1;
	if (r->verified >= index)
		r->verified = index - 1;
	if (r->config_index >= index) {
		struct raft_config config;

		uint64_t at = raft_config_at(r, raft_last_index(r), &config);

		raft_config_set(r, &config, at);
	}
}

void raft_log_reset(struct raft *r, uint64_t index, uint64_t term)
{
	for (uint32_t i = 0; i < r->count; i++)
		release_entry_data(&r->entries[i]);
	r->count = 0;
	r->base_index = r->snapshot_index = r->commit = index;
	r->base_term = r->snapshot_term = term;
	r->base_bytes = r->tail_bytes = r->pending_bytes = 0;
	r->durable_index = index;
}

/* ---- records ------------------------------------------------------------------- */

/* Adds a WAL record with the next number; the caller fills in its len bytes. */
static uint8_t *record_new(struct raft *r, size_t len, struct raft_update *u)
{
	struct raft_append *a = arena_new(u->arena, sizeof(*a));
	char *body = arena_new(u->arena, len);

	assert(!r->failed);
	a->number = ++r->record_last;
	a->body = (struct slice){ body, len };
	*u->append_end = a;
	u->append_end = &a->next;
	return (uint8_t *)body;
}

void raft_hard_write(struct raft *r, struct raft_update *u)
{
	raft_hard_put(record_new(r, RAFT_HARD_LEN, u), r->hard);
	r->hard_record = r->record_last;
}

void raft_entry_write(struct raft *r, struct raft_entry *e, struct raft_update *u)
{
	uint8_t header[RAFT_ENTRY_HEADER_MAX];
	size_t n = raft_entry_put(header, e);
	uint8_t *body = record_new(r, n + e->data.len, u);

	memcpy(body, header, n);
	if (e->data.len > 0)
		memcpy(body + n, e->data.data, e->data.len);
	e->record = r->record_last;
	raft_log_add(r, e);
}

uint64_t raft_entry_new(struct raft *r, enum raft_kind kind, struct slice data,
			struct raft_update *u)
{
	struct raft_entry e = { .index = raft_last_index(r) + 1, .term = r->hard.term,
				.kind = kind, .data = data };

	raft_entry_write(r, &e, u);
	return e.index;
}

void raft_commit_to(struct raft *r, uint64_t index, struct raft_update *u)
{
	assert(index >= r->commit && index <= raft_last_index(r));
	for (uint64_t i = r->commit + 1; i <= index; i++)
		r->pending_bytes -= raft_entry_bytes(raft_log_at(r, i));
	u->committed_count += (uint32_t)(index - r->commit);
	r->commit = index;
}

const struct raft_entry *raft_commit_all(struct raft *r, uint32_t *count)
{
	uint64_t first = r->commit + 1;

	*count = (uint32_t)(raft_last_index(r) - r->commit);
	r->commit = raft_last_index(r);
	return *count ? raft_log_at(r, first) : NULL;
}

/* ---- compaction ----------------------------------------------------------------- */

void raft_snapshot_meta(const struct raft *r, struct raft_snapshot *s)
{
	uint64_t next = r->record_last + 1;

	assert(r->commit > 0);
	if (raft_last_index(r) > r->commit)
		next = raft_log_at(r, r->commit + 1)->record;
	/* A record that is not durable may get lost, and recovery must not require it. The
	 * snapshot contains the hard state, so the records below wal_keep are not needed. */
	if (next > r->durable + 1)
		next = r->durable + 1;
	*s = (struct raft_snapshot){
		.index = r->commit,
		.term = raft_log_term(r, r->commit),
		.hard = r->hard,
		.wal_keep = next,
	};
	(void)raft_config_at(r, r->commit, &s->config);
}

/* Returns the last entry that a follower certainly has. */
static uint64_t needed_after(const struct raft_peer *p)
{
	return p->progress == RAFT_INSTALL ? p->install_index : p->match;
}

/* Returns the index up to which entries can be dropped. Keeps the entries that a follower lacks,
 * as long as they fit. */
static uint64_t base_wanted(const struct raft *r)
{
	uint64_t keep = r->keep_bytes_max / (r->role == RAFT_LEADER ? 1 : KEEP_FOLLOWER);
	uint64_t bytes = r->base_bytes, base = r->base_index;
	uint64_t need = r->role == RAFT_LEADER ? r->snapshot_index : r->base_index;

	for (uint32_t i = 0; i < r->config.count; i++) {
		uint64_t after = needed_after(&r->peers[i]);

		/* A follower behind base_index needs a snapshot in any case. */
		if (r->role != RAFT_LEADER || r->config.members[i].id == r->id)
			continue;
		if (after >= r->base_index && after < need)
			need = after;
	}
	if (r->config.count <= 1)
		need = r->snapshot_index;
	while (base < r->snapshot_index && (base < need || bytes > keep))
		bytes -= raft_entry_bytes(raft_log_at(r, ++base));
	return base;
}

void raft_compact(struct raft *r, uint64_t index)
{
	uint64_t base, moved = 0;
	uint32_t n;

	assert(index <= r->commit);
	if (index <= r->snapshot_index)
		return;
	(void)raft_config_at(r, index, &r->snapshot_config);
	r->snapshot_term = raft_log_term(r, index);
	for (uint64_t i = r->snapshot_index + 1; i <= index; i++)
		moved += raft_entry_bytes(raft_log_at(r, i));
	r->tail_bytes -= moved;
	r->base_bytes += moved;
	r->snapshot_index = index;
	if (r->durable_index < index)
		r->durable_index = index;

	base = base_wanted(r);
	n = (uint32_t)(base - r->base_index);
	r->base_term = raft_log_term(r, base);
	for (uint32_t i = 0; i < n; i++) {
		r->base_bytes -= raft_entry_bytes(&r->entries[i]);
		release_entry_data(&r->entries[i]);
	}
	r->count -= n;
	memmove(r->entries, r->entries + n, r->count * sizeof(*r->entries));
	r->base_index = base;
	if (r->capacity > ENTRIES_FIRST && r->count < r->capacity / 4) {
		r->capacity /= 2;
		r->entries = mem_resize(r->entries, r->capacity * sizeof(*r->entries));
	}
	assert(raft_last_index(r) >= r->commit && r->base_index <= r->snapshot_index);
}
