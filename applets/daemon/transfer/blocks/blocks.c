/*
 * A slot's folder has the file "manifest", and one file for each block, named by its digest; or,
 * for many blocks, packs (packs.h). A file gets its name only when it is durable, and the
 * manifest is replaced last. So the folder has a whole copy at every moment. Implements blocks.h.
 */
#include "applets/daemon/transfer/blocks/blocks.h"
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>
#include "applets/daemon/transfer/job/room.h"
#include "applets/daemon/transfer/job/spill.h"
#include "applets/daemon/transfer/job/peer.h"
#include "base/bytes.h"
#include "base/mem_spill.h"
#include "io/clock.h"
#include "io/dir.h"

enum {
	SYNC_MS = 5000,		/* a broken transfer loses the blocks of so long */
	SINGLE_SYNCS_MAX = 64,	/* for more files, one sync of the file system is faster */
	LOOSE_BLOCKS = 64,	/* the first short blocks of a job get files: they may be busy */
	LOOSE_WHOLE_BLOCKS = 512,	/* likewise */
	LOOSE_MAX = 65536,	/* such files in a folder, if packs can take the rest */
	BLOCK_UNSYNCED = 8,	/* beside enum block_flag: its name still begins with "+" */
	FUSE_TYPE = 0x65735546,	/* statfs(2); the headers have it only since Linux 5.17 */
};

void blocks_init(struct blocks *blocks, struct job *job)
{
	*blocks = (struct blocks){ .job = job, .packs.job = job, .folder_fd = -1 };
}

/* Returns the block's name until it is durable: "+", then its final name. */
static const char *block_name(const char *hash)
{
	static char name[1 + SHA256_HEX];

	*name = '+';
	sha256_hex((const uint8_t *)hash, name + 1);
	return name;
}

struct manifest_reader blocks_reader(struct slice manifest)
{
	return (struct manifest_reader){ slice_skip(manifest, MANIFEST_HEAD), 0 };
}

int blocks_next(struct manifest_reader *r, struct manifest_entry *e)
{
	int got = manifest_next(r, e);

	if (got < 0)
		job_fail(got, "invalid manifest");
	return got;
}

void blocks_enter(struct blocks *blocks)
{
	struct job *job = blocks->job;
	const char *slot = job->order.what->slot;

	(void)mkdir(slot, 0700);	/* it may exist */
	job_check(chdir(slot), slot);
	job->is_in_slot = 1;
	spill_init(job);
	if (access(STORED_COPY, F_OK) == 0)
		return;
	for (int i = 0; i < 2; i++) {	/* both folders may be new */
		int fd = open(i ? "../.." : "..", O_RDONLY);

		(void)fsync(fd);
		close(fd);
	}
}

/* Returns 1 if that is a block's final name. It has at least as many characters. */
static int parse_block_name(const char *name, char hash[SHA256_LEN])
{
	for (int i = 0; i < SHA256_LEN; i++) {
		const char *digits = name + 2 * i;

		hash[i] = (char)((digits[0] % 16 + digits[0] / 64 * 9) * 16 +
				 digits[1] % 16 + digits[1] / 64 * 9);
	}
	return strcmp(name, block_name(hash) + 1) == 0;
}

static size_t *loose_flags(struct blocks *blocks, const char *hash)
{
	return &append_map_add(&blocks->loose, (struct slice){ hash, SHA256_LEN })->number;
}

/* Removes the files that are unfinished, or of an unknown format. */
static void list_stored_blocks(struct blocks *blocks)
{
	struct dir d = dir_open(".");
	char hash[SHA256_LEN];

	append_map_done(&blocks->loose);
	while (dir_next(&d)) {
		if (strlen(d.name) < 2 * SHA256_LEN || packs_is_name(d.name))
			continue;
		if (parse_block_name(d.name, hash))
			*loose_flags(blocks, hash) = BLOCK_STORED;
		else
			(void)unlink(d.name);
	}
	job_check(dir_close(&d), blocks->job->folder);
	packs_open(&blocks->packs, blocks->folder_fd);
}

/* A damaged manifest counts as none. */
struct slice blocks_open(struct blocks *blocks)
{
	struct job *job = blocks->job;

	if (blocks->folder_fd >= 0)
		close(blocks->folder_fd);
	blocks->folder_fd = job_check(open(".", O_RDONLY), job->folder);
	job_check(flock(blocks->folder_fd, LOCK_EX), job->folder);
	list_stored_blocks(blocks);
	blocks->synced_ms = clock_now_ms();
	buf_init(&blocks->unsynced, MANIFEST_MAX);
	manifest_file_done(&blocks->last);
	blocks->last = manifest_file_read(job, STORED_COPY);
	return blocks->last.manifest;
}

/* The draft's lock comes first: a copy that gets the folder sooner must spare the draft. */
void blocks_open_draft(struct blocks *blocks)
{
	const int fd = open(STORED_DRAFT, O_RDONLY | O_CLOEXEC); /* it stays open, for the lock */
	const bool is_locked = fd >= 0 && flock(fd, LOCK_SH) == 0;

	(void)blocks_open(blocks); /* the draft is newer */
	if (is_locked)
		job_check(flock(blocks->folder_fd, LOCK_UN), blocks->job->folder);
}

bool blocks_is_draft_open(int folder_fd)
{
	/* NFS gives an exclusive lock only to a writer. */
	const int fd = openat(folder_fd, STORED_DRAFT, O_RDWR | O_CLOEXEC);

	if (fd < 0)
		return false;
	const bool is_open = flock(fd, LOCK_EX | LOCK_NB) < 0 && errno == EWOULDBLOCK;

	close(fd);
	return is_open;
}

/* As packs_flag, for any block. */
static unsigned flag_block(struct blocks *blocks, const char *hash, unsigned flags)
{
	unsigned found = packs_flag(&blocks->packs, hash, flags);
	struct append_map_entry *e = found ? NULL :
		append_map_find(&blocks->loose, (struct slice){ hash, SHA256_LEN });

	if (!e || !e->number)
		return found;
	e->number |= flags;
	return (unsigned)e->number;
}

const char *blocks_next_hash(struct slice *hashes)
{
	const char *hash = hashes->len ? hashes->data : NULL;

	while (hashes->len && memcmp(hashes->data, hash, SHA256_LEN) == 0) {
		*hashes = slice_skip(*hashes, SHA256_LEN);
		mem_passed(SHA256_LEN);
	}
	return hash;
}

int blocks_have(struct blocks *blocks, struct slice hashes)
{
	while (hashes.len) {
		if (!flag_block(blocks, blocks_next_hash(&hashes), 0))
			return 0;
	}
	return 1;
}

struct slice blocks_peek(struct blocks *blocks, const char *hash)
{
	static char bytes[MANIFEST_BLOCK];
	ssize_t n;
	int fd;

	if (packs_flag(&blocks->packs, hash, 0))
		return packs_read(&blocks->packs, hash, bytes);
	fd = open(block_name(hash) + !(flag_block(blocks, hash, 0) & BLOCK_UNSYNCED), O_RDONLY);
	n = read(fd, bytes, sizeof(bytes));
	close(fd);
	return (struct slice){ bytes, n < 0 ? 0 : (size_t)n };
}

struct slice blocks_check(struct blocks *blocks, const char *hash)
{
	struct slice bytes = blocks_peek(blocks, hash);

	if ((bytes.len && (flag_block(blocks, hash, 0) & BLOCK_NEW)) || manifest_match(bytes, hash))
		return bytes;
	if (packs_flag(&blocks->packs, hash, 0))	/* the next copy stores it again */
		packs_drop(&blocks->packs, hash);
	else
		(void)unlink(block_name(hash) + 1);
	return SLICE("");
}

struct slice blocks_read(struct blocks *blocks, const char *hash)
{
	const struct slice bytes = blocks_check(blocks, hash);

	if (!bytes.len)
		job_fail(ERR_CORRUPT, "block %.12s is damaged", block_name(hash) + 1);
	return bytes;
}

/* Returns 0 if the block needs a file of its own. */
static int add_to_pack(struct blocks *blocks, const char *hash, struct slice bytes)
{
	int is_whole = bytes.len == MANIFEST_BLOCK;
	int is_early = is_whole ? ++blocks->whole_count <= LOOSE_WHOLE_BLOCKS :
				  ++blocks->short_count <= LOOSE_BLOCKS;

	if (is_early && blocks->loose.count < LOOSE_MAX)
		return 0;
	packs_add(&blocks->packs, hash, bytes);
	return 1;
}

static void store_block(struct blocks *blocks, const char *hash, struct slice bytes)
{
	struct job *job = blocks->job;

	if (flag_block(blocks, hash, 0))
		return;
	blocks->has_unused_blocks = 1;
	if (!add_to_pack(blocks, hash, bytes)) {
		int fd = job_check(open(block_name(hash), O_WRONLY | O_CREAT | O_TRUNC, 0600),
				   job->folder);

		job_write(job, fd, bytes);
		if (!job->is_frozen)	/* the disk works while the next block is hashed */
			(void)sync_file_range(fd, 0, 0, SYNC_FILE_RANGE_WRITE);
		close(fd);
		buf_add(&blocks->unsynced, hash, SHA256_LEN);
		*loose_flags(blocks, hash) = BLOCK_STORED | BLOCK_NEW | BLOCK_UNSYNCED;
	}
	if (!job->is_frozen && clock_now_ms() - blocks->synced_ms > SYNC_MS)
		blocks_sync(blocks);
}

struct slice blocks_add(struct blocks *blocks, struct slice bytes)
{
	static char hash[SHA256_LEN];

	manifest_hash(bytes, hash);
	store_block(blocks, hash, bytes);
	return (struct slice){ hash, SHA256_LEN };
}

void blocks_receive(struct peer_connection *peer, struct blocks *blocks, struct slice hashes)
{
	for (; hashes.len; hashes = slice_skip(hashes, SHA256_LEN)) {
		struct slice bytes = peer_receive(peer, MANIFEST_BLOCK);

		if (!manifest_match(bytes, hashes.data))
			job_fail(ERR_CORRUPT, "a block has the wrong digest");
		store_block(blocks, hashes.data, bytes);
	}
}

/* Returns 1 if it has synced the whole file system. FUSE does not pass that on to its server. */
static int sync_at_once(struct blocks *blocks)
{
	struct statfs disk;

	return blocks->unsynced.len > SINGLE_SYNCS_MAX * SHA256_LEN &&
	       fstatfs(blocks->folder_fd, &disk) == 0 && disk.f_type != FUSE_TYPE &&
	       syncfs(blocks->folder_fd) == 0;
}

/* Three rounds, so that all blocks share one commit of the file system's journal. Before Linux 5.8,
 * syncfs reports no error; waiting for each file does, and does not flush the disk's cache. */
void blocks_sync(struct blocks *blocks)
{
	int is_synced = sync_at_once(blocks);

	for (int round = is_synced; round < 3; round++) {
		for (size_t at = 0; at < blocks->unsynced.len; at += SHA256_LEN) {
			const char *name = block_name(blocks->unsynced.data + at);
			int fd = round < 2 ? open(name, O_WRONLY) : -1;

			if (round == 0)		/* only starts the write */
				(void)sync_file_range(fd, 0, 0, SYNC_FILE_RANGE_WRITE);
			else if (round == 1)
				job_check(!is_synced ? fdatasync(fd) :
					  sync_file_range(fd, 0, 0, SYNC_FILE_RANGE_WAIT_AFTER),
					  blocks->job->folder);
			else
				job_check(rename(name, name + 1), blocks->job->folder);
			if (fd >= 0)
				close(fd);
		}
	}
	for (size_t at = 0; at < blocks->unsynced.len; at += SHA256_LEN)
		*loose_flags(blocks, blocks->unsynced.data + at) &= ~(size_t)BLOCK_UNSYNCED;
	buf_reset(&blocks->unsynced);
	packs_sync(&blocks->packs);
	blocks->synced_ms = clock_now_ms();
}

static void flag_used_blocks(struct blocks *blocks, struct slice manifest)
{
	struct manifest_reader r = blocks_reader(manifest);
	struct manifest_entry e;

	while (blocks_next(&r, &e)) {
		while (S_ISREG(e.numbers[ENTRY_MODE]) && e.data.len)
			flag_block(blocks, blocks_next_hash(&e.data), BLOCK_USED);
	}
}

void blocks_sweep(struct blocks *blocks, struct slice coming)
{
	if (blocks_is_draft_open(blocks->folder_fd)) {
		blocks->has_unused_blocks = 1;
		return;
	}
	blocks->has_unused_blocks = 0;
	(void)unlink(STORED_DRAFT);	/* it seldom exists */
	flag_used_blocks(blocks, blocks->last.manifest);
	if (coming.data != blocks->last.manifest.data)
		flag_used_blocks(blocks, coming);
	for (uint32_t i = 0; i < blocks->loose.count; i++) {
		struct append_map_entry *e = &blocks->loose.entries[i];

		if (e->number && !(e->number & BLOCK_USED))
			(void)unlink(block_name(e->key.data) + 1);
		e->number = e->number & BLOCK_USED ? e->number ^ BLOCK_USED : 0;
	}
	packs_sweep(&blocks->packs);
	blocks->has_unused_blocks = coming.data != blocks->last.manifest.data;
}

void blocks_abandon(struct blocks *blocks, int err)
{
	struct job *job = blocks->job;
	int may_resume = job->order.what->action == TRANSFER_FETCH && err != ERR_FULL;

	if (err == ERR_FULL && job->is_in_slot && transfer_is_move(job->order.what))
		close(open(STORED_FULL, O_WRONLY | O_CREAT, 0600));
	/* ERR_TIMEOUT comes from a signal handler. */
	if (!blocks->has_unused_blocks || may_resume || err == ERR_TIMEOUT)
		return;
	blocks->has_unused_blocks = 0;
	list_stored_blocks(blocks);
	blocks_sweep(blocks, blocks->last.manifest);
}

uint64_t blocks_room(struct blocks *blocks)
{
	return room_left(blocks->job, blocks->folder_fd);
}

/* A manifest that does not grow always fits: it may free the disk. */
void blocks_require_room(struct blocks *blocks, struct slice manifest, uint64_t bytes)
{
	if (manifest.len > blocks->last.manifest.len)
		bytes += manifest.len - blocks->last.manifest.len;
	room_require(blocks->job, blocks->folder_fd, bytes);
}

/* The folder's copy must never go back in time. */
void blocks_refuse_older(struct blocks *blocks, uint64_t generation)
{
	uint64_t stored = bytes_get_u64(blocks->last.manifest.data);

	if (generation < stored)
		job_fail(ERR_STALE,
			 "the %s has a copy of generation %ju, which is newer than the "
			 "managers' generation %ju",
			 blocks->job->order.what->action == TRANSFER_SEND ? "sender" : "receiver",
			 stored, generation);
}

void blocks_commit(struct blocks *blocks, struct slice manifest)
{
	struct job *job = blocks->job;
	const int is_same = manifest_equal(manifest, blocks->last.manifest);

	blocks_refuse_older(blocks, bytes_get_u64(manifest.data));
	blocks_sync(blocks);
	if (blocks->has_unused_blocks || !is_same)
		job_check(fsync(blocks->folder_fd), job->folder);
	if (is_same)
		return;
	blocks_require_room(blocks, manifest, 0);
	blocks->has_unused_blocks = 0;	/* after an error, the folder may have either manifest */
	manifest_file_write(blocks->folder_fd, STORED_COPY, manifest);
	manifest_file_done(&blocks->last);
	blocks->last = manifest_file_read(job, STORED_COPY);
	if (!blocks->last.is_whole)
		job_fail(ERR_IO, "the disk of %s has not kept the manifest", job->folder);
	blocks_sweep(blocks, blocks->last.manifest);
}

void blocks_commit_draft(struct blocks *blocks, struct slice manifest)
{
	blocks_sync(blocks);
	room_require(blocks->job, blocks->folder_fd, manifest.len);
	manifest_file_write(blocks->folder_fd, STORED_DRAFT, manifest);
}
