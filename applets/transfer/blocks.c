/*
 * A slot's folder has the file "manifest", and one file for each block, named by its digest; or,
 * for many blocks, packs (packs.h). A file gets its name only when it is durable, and the
 * manifest is replaced last. So the folder has a whole copy at every moment. Implements blocks.h.
 */
#include "applets/transfer/blocks.h"
#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>
#include "applets/transfer/job.h"
#include "applets/transfer/job_fail.h"
#include "applets/transfer/ledger.h"
#include "applets/transfer/packs.h"
#include "applets/transfer/peer.h"
#include "applets/transfer/room.h"
#include "applets/transfer/spill.h"
#include "applets/transfer/stored.h"
#include "base/bytes.h"
#include "base/mem_spill.h"
#include "io/clock.h"

enum {
	SYNC_MS = 5000,		/* a broken transfer loses the blocks of so long */
	SINGLE_SYNCS_MAX = 64,	/* for more files, one sync of the file system is faster */
	LOOSE_BLOCKS = 64,	/* the first short blocks of a job get files: they may be busy */
	LOOSE_WHOLE_BLOCKS = 512,	/* likewise */
	LOOSE_MAX = 65536,	/* such files in a folder, if packs can take the rest */
	BLOCK_UNSYNCED = 8,	/* beside enum block_flag: its name still begins with "+" */
	FUSE_TYPE = 0x65735546,	/* statfs(2); the headers have it only since Linux 5.17 */
};

static struct stored last;
static struct ledger loose;	/* the blocks that have a file: hash -> enum block_flag */
static struct buf unsynced;
static int folder_fd = -1;
static uint64_t synced_ms, short_count, whole_count;
static int has_spare_blocks;	/* it may have some that the last manifest does not use */

/* Returns the block's name until it is durable: "+", then its final name. */
static const char *block_name(const char *hash)
{
	static char name[1 + SHA256_HEX];

	*name = '+';
	sha256_hex((const uint8_t *)hash, name + 1);
	return name;
}

/* An archive's folder is read only by this node. */
enum manifest_digest blocks_digest(void)
{
	const struct transfer *x = job_state.order.what;

	return x->level || x->action == TRANSFER_EXPORT || x->action == TRANSFER_STAGE ?
	       DIGEST_BLAKE2B : DIGEST_SHA256;
}

size_t blocks_manifest_max(void)
{
	return blocks_digest() == DIGEST_SHA256 ? MANIFEST_SHA256_MAX : MANIFEST_MAX;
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

void blocks_enter(void)
{
	const char *slot = job_state.order.what->slot;

	(void)mkdir(slot, 0700);	/* it may exist */
	job_check(chdir(slot), slot);
	job_state.is_in_slot = 1;
	spill_init();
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

static size_t *loose_flags(const char *hash)
{
	return &ledger_add(&loose, (struct slice){ hash, SHA256_LEN })->number;
}

/* Removes the files that are unfinished, or of an unknown format. */
static void list_stored_blocks(void)
{
	DIR *folder = opendir(".");
	char hash[SHA256_LEN];

	job_check(folder ? 0 : -1, job_state.folder);
	ledger_done(&loose);
	for (const struct dirent *e = readdir(folder); e; e = readdir(folder)) {
		if (strlen(e->d_name) < 2 * SHA256_LEN || packs_is_name(e->d_name))
			continue;
		if (parse_block_name(e->d_name, hash))
			*loose_flags(hash) = BLOCK_STORED;
		else
			(void)unlink(e->d_name);
	}
	closedir(folder);
	packs_open(folder_fd);
}

/* A damaged manifest counts as none. */
struct slice blocks_open(void)
{
	if (folder_fd >= 0)
		close(folder_fd);
	folder_fd = job_check(open(".", O_RDONLY), job_state.folder);
	job_check(flock(folder_fd, LOCK_EX), job_state.folder);
	list_stored_blocks();
	synced_ms = clock_now_ms();
	buf_init(&unsynced, MANIFEST_MAX);
	stored_done(&last);
	last = stored_read(STORED_COPY);
	return last.manifest;
}

int blocks_are_newer(void)
{
	return last.digest > blocks_digest();
}

/* As packs_flag, for any block. */
static unsigned flag_block(const char *hash, unsigned flags)
{
	unsigned found = packs_flag(hash, flags);
	struct ledger_entry *e = found ? NULL :
				 ledger_find(&loose, (struct slice){ hash, SHA256_LEN });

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

int blocks_have(struct slice hashes)
{
	while (hashes.len) {
		if (!flag_block(blocks_next_hash(&hashes), 0))
			return 0;
	}
	return 1;
}

struct slice blocks_peek(const char *hash)
{
	static char bytes[MANIFEST_BLOCK];
	ssize_t n;
	int fd;

	if (packs_flag(hash, 0))
		return packs_read(hash, bytes);
	fd = open(block_name(hash) + !(flag_block(hash, 0) & BLOCK_UNSYNCED), O_RDONLY);
	n = read(fd, bytes, sizeof(bytes));
	close(fd);
	return (struct slice){ bytes, n < 0 ? 0 : (size_t)n };
}

struct slice blocks_read(const char *hash)
{
	struct slice bytes = blocks_peek(hash);

	if ((bytes.len && (flag_block(hash, 0) & BLOCK_NEW)) || manifest_match(bytes, hash))
		return bytes;
	if (packs_flag(hash, 0))	/* the next copy stores it again */
		packs_drop(hash);
	else
		(void)unlink(block_name(hash) + 1);
	job_fail(ERR_CORRUPT, "block %.12s is damaged", block_name(hash) + 1);
}

/* Returns 0 if the block needs a file of its own. */
static int add_to_pack(const char *hash, struct slice bytes)
{
	const enum manifest_digest format = blocks_digest();
	int is_whole = bytes.len == MANIFEST_BLOCK;
	int is_early = is_whole ? ++whole_count <= LOOSE_WHOLE_BLOCKS :
				  ++short_count <= LOOSE_BLOCKS;

	if ((is_whole && format == DIGEST_SHA256) || (is_early && loose.count < LOOSE_MAX))
		return 0;
	if (packs_add(format, hash, bytes))
		return 1;
	if (job_state.is_frozen)
		return 0;
	packs_sync();
	return packs_add(format, hash, bytes);
}

static void store_block(const char *hash, struct slice bytes)
{
	if (flag_block(hash, 0))
		return;
	has_spare_blocks = 1;
	if (!add_to_pack(hash, bytes)) {
		int fd = job_check(open(block_name(hash), O_WRONLY | O_CREAT | O_TRUNC, 0600),
				   job_state.folder);

		job_write(fd, bytes);
		if (!job_state.is_frozen)	/* the disk works while the next block is hashed */
			(void)sync_file_range(fd, 0, 0, SYNC_FILE_RANGE_WRITE);
		close(fd);
		buf_add(&unsynced, hash, SHA256_LEN);
		*loose_flags(hash) = BLOCK_STORED | BLOCK_NEW | BLOCK_UNSYNCED;
	}
	if (!job_state.is_frozen && clock_now_ms() - synced_ms > SYNC_MS)
		blocks_sync();
}

struct slice blocks_add(struct slice bytes)
{
	static char hash[SHA256_LEN];

	manifest_hash(blocks_digest(), bytes, hash);
	store_block(hash, bytes);
	return (struct slice){ hash, SHA256_LEN };
}

void blocks_receive(struct slice hashes)
{
	for (; hashes.len; hashes = slice_skip(hashes, SHA256_LEN)) {
		struct slice bytes = peer_receive(MANIFEST_BLOCK);

		if (!manifest_match(bytes, hashes.data))
			job_fail(ERR_CORRUPT, "a block has the wrong digest");
		store_block(hashes.data, bytes);
	}
}

/* Returns 1 if it has synced the whole file system. FUSE does not pass that on to its server. */
static int sync_at_once(void)
{
	struct statfs disk;

	return unsynced.len > SINGLE_SYNCS_MAX * SHA256_LEN && fstatfs(folder_fd, &disk) == 0 &&
	       disk.f_type != FUSE_TYPE && syncfs(folder_fd) == 0;
}

/* Three rounds, so that all blocks share one commit of the file system's journal. Before Linux 5.8,
 * syncfs reports no error; waiting for each file does, and does not flush the disk's cache. */
void blocks_sync(void)
{
	int is_synced = sync_at_once();

	for (int round = is_synced; round < 3; round++) {
		for (size_t at = 0; at < unsynced.len; at += SHA256_LEN) {
			const char *name = block_name(unsynced.data + at);
			int fd = round < 2 ? open(name, O_WRONLY) : -1;

			if (round == 0)		/* only starts the write */
				(void)sync_file_range(fd, 0, 0, SYNC_FILE_RANGE_WRITE);
			else if (round == 1)
				job_check(!is_synced ? fdatasync(fd) :
					  sync_file_range(fd, 0, 0, SYNC_FILE_RANGE_WAIT_AFTER),
					  job_state.folder);
			else
				job_check(rename(name, name + 1), job_state.folder);
			if (fd >= 0)
				close(fd);
		}
	}
	for (size_t at = 0; at < unsynced.len; at += SHA256_LEN)
		*loose_flags(unsynced.data + at) &= ~(size_t)BLOCK_UNSYNCED;
	buf_reset(&unsynced);
	packs_sync();
	synced_ms = clock_now_ms();
}

static void flag_used_blocks(struct slice manifest)
{
	struct manifest_reader r = blocks_reader(manifest);
	struct manifest_entry e;

	while (blocks_next(&r, &e)) {
		while (S_ISREG(e.numbers[ENTRY_MODE]) && e.data.len)
			flag_block(blocks_next_hash(&e.data), BLOCK_USED);
	}
}

void blocks_sweep(struct slice coming)
{
	has_spare_blocks = 0;
	(void)unlink(STORED_DRAFT);	/* it seldom exists */
	flag_used_blocks(last.manifest);
	if (coming.data != last.manifest.data)
		flag_used_blocks(coming);
	for (uint32_t i = 0; i < loose.count; i++) {
		struct ledger_entry *e = &loose.entries[i];

		if (e->number && !(e->number & BLOCK_USED))
			(void)unlink(block_name(e->key.data) + 1);
		e->number = e->number & BLOCK_USED ? e->number ^ BLOCK_USED : 0;
	}
	packs_sweep();
	has_spare_blocks = coming.data != last.manifest.data;
}

void blocks_abandon(int err)
{
	int may_resume = job_state.order.what->action == TRANSFER_FETCH && err != ERR_FULL;

	if (err == ERR_FULL && job_state.is_in_slot && job_state.order.what->is_move)
		close(open(STORED_FULL, O_WRONLY | O_CREAT, 0600));
	/* ERR_TIMEOUT comes from a signal handler. */
	if (!has_spare_blocks || may_resume || err == ERR_TIMEOUT)
		return;
	has_spare_blocks = 0;
	list_stored_blocks();
	blocks_sweep(last.manifest);
}

uint64_t blocks_room(void)
{
	return room_left(folder_fd);
}

/* A manifest that does not grow always fits: it may free the disk. */
void blocks_require_room(struct slice manifest, uint64_t bytes)
{
	if (manifest.len > last.manifest.len)
		bytes += manifest.len - last.manifest.len;
	room_require(folder_fd, bytes);
}

/* The folder's copy must never go back in time. */
void blocks_refuse_older(uint64_t generation)
{
	uint64_t stored = bytes_get_u64(last.manifest.data);

	if (job_state.order.is_ordered && generation < stored)
		job_fail(ERR_STALE, "the %s has a copy of generation %ju, which is newer than the "
			 "managers' generation %ju", job_state.order.what->action == TRANSFER_SEND ?
			 "sender" : "receiver", stored, generation);
}

void blocks_commit(struct slice manifest)
{
	const int is_same = manifest_equal(manifest, last.manifest);

	blocks_refuse_older(bytes_get_u64(manifest.data));
	blocks_sync();
	if (has_spare_blocks || !is_same)
		job_check(fsync(folder_fd), job_state.folder);
	if (is_same)
		return;
	blocks_require_room(manifest, 0);
	has_spare_blocks = 0;	/* after an error, the folder may have either manifest */
	stored_write(folder_fd, STORED_COPY, (struct stored){ manifest, blocks_digest() });
	stored_done(&last);
	last = stored_read(STORED_COPY);
	if (!last.digest)
		job_fail(ERR_IO, "the disk of %s has not kept the manifest", job_state.folder);
	blocks_sweep(last.manifest);
}

void blocks_commit_draft(struct slice manifest)
{
	blocks_sync();
	room_require(folder_fd, manifest.len);
	stored_write(folder_fd, STORED_DRAFT, (struct stored){ manifest, blocks_digest() });
}
