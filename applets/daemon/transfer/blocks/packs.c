/* Implements packs.h. Easy to get wrong: after a crash during a rewrite, two packs contain the same
 * block. Only the pack that was read first is used, so a sweep removes the other. */
#include "applets/daemon/transfer/blocks/packs.h"
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>
#include "applets/daemon/transfer/blocks/pack.h"
#include "applets/daemon/transfer/job/room.h"
#include "base/bytes.h"
#include "base/mem.h"
#include "base/mem_spill.h"
#include "io/dir.h"
#include "io/entropy.h"

#define INDEX_MAX (4 * MANIFEST_MAX) /* bytes; enough to index all blocks of two manifests */

enum { NAME_LENGTH = 2 * (size_t)SHA256_LEN + sizeof(PACK_SUFFIX) - 1 };
enum {
	WRITE_BEHIND_BLOCKS = 16,
	UNFINISHED_PACKS_MAX = 128, /* each has a descriptor; together they hold 2 GiB */
};

struct packed {
	char hash[SHA256_LEN];
	uint32_t pack, offset, length;
	unsigned flags; /* enum block_flag */
};

struct pack {
	char name[1 + NAME_LENGTH + 1]; /* "+", then its final name */
	uint32_t first, count; /* the index of its first block, and the number of blocks */
	uint32_t size_bytes; /* the total size of its blocks */
	/* Open until the pack is durable: another descriptor may not learn of a write error. */
	int fd;
};

static uint32_t count_packs(struct packs *packs)
{
	return (uint32_t)(packs->packs.len / sizeof(struct pack));
}

static struct pack *pack_at(struct packs *packs, uint32_t number)
{
	return (struct pack *)packs->packs.data + number;
}

static struct pack *last_pack(struct packs *packs)
{
	return pack_at(packs, count_packs(packs) - 1);
}

static struct packed *packed_at(struct packs *packs, uint32_t position)
{
	mem_passed(sizeof(struct packed));
	return (struct packed *)packs->blocks.data + position;
}

static uint32_t find_packed(struct packs *packs, const char *hash)
{
	uint32_t probes = 0;
	uint32_t at;

	do
		at = hash_index_next(&packs->hashes, bytes_get_u64(hash), &probes);
	while (at != HASH_INDEX_NONE && memcmp(packed_at(packs, at)->hash, hash, SHA256_LEN) != 0);
	return at;
}

static void add_to_index(struct packs *packs, struct buf *array, const void *item, size_t size)
{
	manifest_append(array, (struct slice){ item, size });
	if (array->failed)
		job_fail(ERR_LIMIT, "%s has too many blocks", packs->job->folder);
}

static void note_pack(struct packs *packs, const char *name)
{
	struct pack p = { .name = "+",
			  .first = (uint32_t)(packs->blocks.len / sizeof(struct packed)) };

	memcpy(p.name + 1, name, NAME_LENGTH);
	add_to_index(packs, &packs->packs, &p, sizeof(p));
}

/* Adds a block to the index, as the next block of the last pack. */
static void note_packed(struct packs *packs, const char *hash, uint32_t length, unsigned flags)
{
	struct pack *p = last_pack(packs);
	struct packed b = { .pack = count_packs(packs) - 1,
			    .offset = p->size_bytes,
			    .length = length };

	b.flags = flags | BLOCK_STORED;
	memcpy(b.hash, hash, SHA256_LEN);
	add_to_index(packs, &packs->blocks, &b, sizeof(b));
	if (find_packed(packs, b.hash) == HASH_INDEX_NONE)
		hash_index_add(&packs->hashes, bytes_get_u64(b.hash), p->first + p->count);
	p->count++;
	p->size_bytes += length;
}

/* tail: room for PACK_TAIL_MAX bytes. */
static void read_pack_table(struct packs *packs, const char *name, char *tail)
{
	int fd = job_check(open(name, O_RDONLY | O_CLOEXEC), packs->job->folder);
	struct slice rows;
	struct stat st;
	size_t n = 0;

	job_check(fstat(fd, &st), packs->job->folder);
	if (pread(fd, tail, PACK_END, st.st_size - PACK_END) == PACK_END &&
	    bytes_get_u32(tail) <= PACK_BLOCKS_MAX)
		n = (size_t)bytes_get_u32(tail) * PACK_ROW + PACK_END;
	if (pread(fd, tail, n, st.st_size - (off_t)n) == (ssize_t)n &&
	    pack_parse((struct slice){ tail, n }, (uint64_t)st.st_size, &rows) == 0) {
		note_pack(packs, name);
		for (; rows.len; rows = slice_skip(rows, PACK_ROW))
			note_packed(packs, rows.data, bytes_get_u32(rows.data + SHA256_LEN), 0);
	} else {
		(void)unlink(name); /* the next copy stores its blocks again */
	}
	close(fd);
}

bool packs_is_name(const char *name)
{
	return strlen(name) == NAME_LENGTH &&
	       (strcmp(name + 2 * (size_t)SHA256_LEN, PACK_SUFFIX) == 0 ||
		strcmp(name + 2 * (size_t)SHA256_LEN, PACK_FIRST_SUFFIX) == 0);
}

void packs_open(struct packs *packs, int folder_fd)
{
	struct dir d = dir_open(".");
	char *tail;

	if (packs->reading)
		close(packs->reading_fd);
	for (uint32_t i = packs->durable_count; i < count_packs(packs); i++)
		close(pack_at(packs, i)->fd);
	packs->folder_fd = folder_fd;
	packs->reading = 0;
	buf_done(&packs->packs);
	buf_done(&packs->blocks);
	buf_done(&packs->table);
	hash_index_done(&packs->hashes);
	buf_init(&packs->packs, INDEX_MAX);
	buf_init(&packs->blocks, INDEX_MAX);
	buf_init(&packs->table, PACK_TAIL_MAX);
	tail = mem_new(PACK_TAIL_MAX);
	while (dir_next(&d)) {
		if (packs_is_name(d.name))
			read_pack_table(packs, d.name, tail);
	}
	mem_free(tail);
	packs->durable_count = count_packs(packs);
	job_check(dir_close(&d), packs->job->folder);
}

unsigned packs_flag(struct packs *packs, const char *hash, unsigned flags)
{
	uint32_t at = find_packed(packs, hash);

	if (at == HASH_INDEX_NONE)
		return 0;
	if (flags) /* avoid needless writes: each makes the kernel write the page again */
		packed_at(packs, at)->flags |= flags;
	return packed_at(packs, at)->flags;
}

static struct slice read_packed(struct packs *packs, const struct packed *b, char *bytes)
{
	if (packs->reading != b->pack + 1) {
		const bool is_finished = b->pack < packs->durable_count;

		if (packs->reading)
			close(packs->reading_fd);
		packs->reading_fd =
			open(pack_at(packs, b->pack)->name + is_finished, O_RDONLY | O_CLOEXEC);
		packs->reading = b->pack + 1;
	}
	if (pread(packs->reading_fd, bytes, b->length, b->offset) != (ssize_t)b->length)
		return SLICE("");
	return (struct slice){ bytes, b->length };
}

struct slice packs_read(struct packs *packs, const char *hash, char *bytes)
{
	return read_packed(packs, packed_at(packs, find_packed(packs, hash)), bytes);
}

static void begin_pack(struct packs *packs)
{
	uint8_t random[SHA256_LEN];
	char name[NAME_LENGTH + 1];

	entropy_fill(random, sizeof(random));
	sha256_hex(random, name);
	memcpy(name + 2 * (size_t)SHA256_LEN, PACK_SUFFIX, sizeof(PACK_SUFFIX));
	note_pack(packs, name);
	last_pack(packs)->fd = job_check(
		open(last_pack(packs)->name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600),
		packs->job->folder);
}

/* Starts writing the pack to disk while further blocks are hashed. The call may block, so it is
 * skipped while containers are frozen. */
static void start_writeback(struct packs *packs)
{
	if (!packs->job->is_frozen) /* an error is harmless: packs_sync writes the pack anyway */
		(void)sync_file_range(last_pack(packs)->fd, 0, 0, SYNC_FILE_RANGE_WRITE);
}

static void end_pack(struct packs *packs)
{
	pack_end_table(&packs->table);
	job_write(packs->job, last_pack(packs)->fd, buf_slice(&packs->table));
	start_writeback(packs);
	buf_reset(&packs->table);
}

static bool has_room_in_pack(const struct pack *p, struct slice bytes)
{
	return p->count < PACK_BLOCKS_MAX && p->size_bytes + bytes.len <= PACK_BYTES_MAX;
}

void packs_add(struct packs *packs, const char *hash, struct slice bytes)
{
	if (packs->table.len && !has_room_in_pack(last_pack(packs), bytes))
		end_pack(packs);
	if (!packs->table.len && count_packs(packs) - packs->durable_count == UNFINISHED_PACKS_MAX)
		packs_sync(packs);
	if (!packs->table.len)
		begin_pack(packs);
	pack_add_row(&packs->table, hash, (uint32_t)bytes.len);
	job_write(packs->job, last_pack(packs)->fd, bytes);
	if (bytes.len == MANIFEST_BLOCK && last_pack(packs)->count % WRITE_BEHIND_BLOCKS == 0)
		start_writeback(packs);
	note_packed(packs, hash, (uint32_t)bytes.len, BLOCK_NEW);
}

/* Syncs all unfinished packs before it renames any, so that they share one commit of the file
 * system's journal. */
void packs_sync(struct packs *packs)
{
	const char *folder = packs->job->folder;

	if (packs->table.len)
		end_pack(packs);
	for (uint32_t i = packs->durable_count; i < count_packs(packs); i++) {
		job_check(fdatasync(pack_at(packs, i)->fd), folder);
		close(pack_at(packs, i)->fd);
	}
	for (; packs->durable_count < count_packs(packs); packs->durable_count++) {
		const char *name = pack_at(packs, packs->durable_count)->name;

		job_check(rename(name, name + 1), folder);
	}
}

/* ---- removing blocks ---- */

/* Returns the size of a pack of only the kept blocks, without its end. */
static uint64_t measure_kept(struct packs *packs, const struct pack *p)
{
	uint64_t bytes = 0;

	for (uint32_t i = p->first; i < p->first + p->count; i++)
		bytes += packed_at(packs, i)->flags & BLOCK_USED ?
				 packed_at(packs, i)->length + PACK_ROW :
				 0;
	return bytes;
}

static bool has_room_to_rewrite(struct packs *packs)
{
	return room_left(packs->job, packs->folder_fd) > PACK_BYTES_MAX + PACK_TAIL_MAX;
}

/* Writes a new pack with the kept blocks. The index is outdated afterwards. */
static void copy_kept(struct packs *packs, const struct pack *p)
{
	static char bytes[MANIFEST_BLOCK];

	for (uint32_t i = p->first; i < p->first + p->count; i++) {
		struct packed b = *packed_at(packs, i);
		struct slice block =
			b.flags & BLOCK_USED ? read_packed(packs, &b, bytes) : SLICE("");

		if (block.len)
			packs_add(packs, b.hash, block);
	}
	packs_sync(packs);
	job_check(fsync(packs->folder_fd), packs->job->folder);
}

void packs_sweep(struct packs *packs)
{
	uint32_t count = count_packs(packs);
	int has_changed = 0;

	for (uint32_t i = 0; i < count; i++) {
		struct pack p = *pack_at(packs, i);
		uint64_t kept = measure_kept(packs, &p);
		uint64_t all = p.size_bytes + (uint64_t)p.count * PACK_ROW;

		if (kept && (4 * kept >= 3 * all || !has_room_to_rewrite(packs)))
			continue;
		if (kept)
			copy_kept(packs, &p);
		(void)unlink(p.name + 1); /* on failure, the next sweep removes the pack */
		has_changed = 1;
	}
	if (has_changed)
		packs_open(packs, packs->folder_fd);
	for (uint32_t i = 0; !has_changed && i < packs->blocks.len / sizeof(struct packed); i++)
		packed_at(packs, i)->flags &= ~(unsigned)BLOCK_USED;
}

void packs_drop(struct packs *packs, const char *hash)
{
	struct pack p;

	packs_sync(packs);
	p = *pack_at(packs, packed_at(packs, find_packed(packs, hash))->pack);
	for (uint32_t i = p.first; i < p.first + p.count; i++)
		packed_at(packs, i)->flags =
			memcmp(packed_at(packs, i)->hash, hash, SHA256_LEN) != 0 ? BLOCK_USED : 0;
	if (has_room_to_rewrite(packs))
		copy_kept(packs, &p);
	(void)unlink(p.name + 1); /* on failure, the next read finds the damaged block again */
	packs_open(packs, packs->folder_fd);
}
