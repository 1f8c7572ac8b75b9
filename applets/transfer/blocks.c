/*
 * A slot's folder has the file "manifest", and one file for each block, named by its SHA-256; or,
 * for many short blocks, packs (packs.h). A file gets its name only when it is durable, and the
 * manifest is replaced last. So the folder has a whole copy at every moment. Implements the blocks
 * part of job.h.
 *
 *	receiver	the hash of its manifest
 *	sender		the new manifest; empty if it is the same, or the sender has lost a volume
 *	receiver	the hashes of the blocks that it lacks
 *	sender		each of these blocks
 */
#include "applets/transfer/job.h"
#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>
#include "applets/transfer/lookup.h"
#include "applets/transfer/packs.h"
#include "applets/transfer/room.h"
#include "applets/transfer/steps.h"
#include "base/bytes.h"
#include "io/clock.h"
#include "io/entropy.h"
#include "io/file.h"

enum {
	SYNC_MS = 5000,		/* a broken transfer loses the blocks of so long */
	SINGLE_SYNCS_MAX = 64,	/* for more files, one sync of the file system is faster */
	LOOSE_BLOCKS = 64,	/* the first short blocks of a job get files: they may be busy */
	FUSE_TYPE = 0x65735546,	/* statfs(2); the headers have it only since Linux 5.17 */
	SCRUB_BLOCKS = 8,	/* stored blocks that each fetch checks, from a random place on */
};

/* The different blocks of some manifests, which must outlive it. */
struct block_set {
	struct buf hashes;	/* const char *, in the order of their first use */
	struct lookup positions;
	uint64_t seed;		/* another node chooses the hashes */
};

static struct buf last_manifest, unsynced;
static int folder_fd;
static uint64_t synced_ms, short_count;
static struct lookup added;	/* the first bytes of the hashes that this job has stored */
static int has_spare_blocks;	/* it may have some that the last manifest does not use */

/* Returns the block's name until it is durable: "+", then its final name. */
static const char *block_name(const char *hash)
{
	static char name[1 + SHA256_HEX];

	*name = '+';
	sha256_hex((const uint8_t *)hash, name + 1);
	return name;
}

static struct slice hash_of_bytes(struct slice bytes)
{
	static uint8_t hash[SHA256_LEN];

	sha256(bytes, hash);
	return (struct slice){ (char *)hash, SHA256_LEN };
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
	if (access("manifest", F_OK) == 0)
		return;
	for (int i = 0; i < 2; i++) {	/* both folders may be new */
		int fd = open(i ? "../.." : "..", O_RDONLY);

		(void)fsync(fd);
		close(fd);
	}
}

/* The file ends with the manifest's hash. */
int blocks_read_manifest(const char *path, struct buf *out)
{
	buf_init(out, MANIFEST_MAX + SHA256_LEN);
	if (file_read(path, out->max, out, NULL) < 0 || out->len < MANIFEST_HEAD + SHA256_LEN)
		return 0;
	out->len -= SHA256_LEN;
	return memcmp(hash_of_bytes(buf_slice(out)).data, out->data + out->len, SHA256_LEN) == 0;
}

/* A damaged manifest counts as none. */
struct slice blocks_open(void)
{
	const char *slot = job_state.order.what->slot;
	struct buf *b = &last_manifest;

	folder_fd = job_check(open(".", O_RDONLY), slot);
	job_check(flock(folder_fd, LOCK_EX), slot);
	packs_open(folder_fd);
	synced_ms = clock_now_ms();
	buf_init(&unsynced, MANIFEST_MAX);
	if (blocks_read_manifest("manifest", b))
		return buf_slice(b);
	buf_reset(b);
	buf_add_uint(b, MANIFEST_HEAD, 0);
	return buf_slice(b);
}

int blocks_have(struct slice hashes)
{
	while (hashes.len &&
	       (packs_have(hashes.data) || access(block_name(hashes.data) + 1, F_OK) == 0))
		hashes = slice_skip(hashes, SHA256_LEN);
	return !hashes.len;
}

struct slice blocks_peek(const char *hash)
{
	static char bytes[MANIFEST_BLOCK];
	ssize_t n;
	int fd;

	if (packs_have(hash))
		return packs_read(hash, bytes);
	fd = open(block_name(hash) + 1, O_RDONLY);
	n = read(fd, bytes, sizeof(bytes));
	close(fd);
	return (struct slice){ bytes, n < 0 ? 0 : (size_t)n };
}

struct slice blocks_read(const char *hash)
{
	struct slice bytes = blocks_peek(hash);

	if (memcmp(hash_of_bytes(bytes).data, hash, SHA256_LEN) == 0)
		return bytes;
	if (packs_have(hash))		/* the next copy stores it again */
		packs_drop(hash);
	else
		(void)unlink(block_name(hash) + 1);
	job_fail(ERR_CORRUPT, "block %.12s is damaged", block_name(hash) + 1);
}

/* Returns 0 if the block needs a file of its own. */
static int add_to_pack(const char *hash, struct slice bytes)
{
	if (bytes.len == MANIFEST_BLOCK || ++short_count <= LOOSE_BLOCKS)
		return 0;
	if (packs_add(hash, bytes))
		return 1;
	if (job_state.is_frozen)
		return 0;
	packs_sync();
	return packs_add(hash, bytes);
}

struct slice blocks_add(struct slice bytes)
{
	struct slice hash = hash_of_bytes(bytes);

	if (blocks_have(hash))
		return hash;
	has_spare_blocks = 1;
	lookup_add(&added, bytes_get_u64(hash.data), 0);
	if (!add_to_pack(hash.data, bytes)) {
		int fd = job_check(open(block_name(hash.data), O_WRONLY | O_CREAT | O_TRUNC, 0600),
				   job_state.folder);

		job_write(fd, bytes);
		if (!job_state.is_frozen)	/* the disk works while the next block is hashed */
			(void)sync_file_range(fd, 0, 0, SYNC_FILE_RANGE_WRITE);
		close(fd);
		buf_add_slice(&unsynced, hash);
	}
	if (!job_state.is_frozen && (clock_now_ms() - synced_ms > SYNC_MS ||
				     unsynced.len > unsynced.max / 2))
		blocks_sync();
	return hash;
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
			else if (access(name + 1, F_OK) < 0)	/* else it was added twice */
				job_check(rename(name, name + 1), job_state.folder);
			if (fd >= 0)
				close(fd);
		}
	}
	buf_reset(&unsynced);
	packs_sync();
	synced_ms = clock_now_ms();
}

static int compare_hashes(const void *a, const void *b)
{
	return memcmp(a, b, SHA256_LEN);
}

static void begin_block_set(struct block_set *s)
{
	*s = (struct block_set){ 0 };
	buf_init(&s->hashes, MANIFEST_MAX);
	entropy_fill(&s->seed, sizeof(s->seed));
}

static size_t count_block_set(const struct block_set *s)
{
	return s->hashes.len / sizeof(const char *);
}

static const char *hash_in_set(const struct block_set *s, size_t position)
{
	const char *hash;

	memcpy(&hash, s->hashes.data + position * sizeof(hash), sizeof(hash));
	return hash;
}

static uint64_t key_in_set(const struct block_set *s, const char *hash)
{
	uint64_t key = 0;

	for (int at = 0; at < SHA256_LEN; at += 8)
		key = (key ^ key >> 29 ^ bytes_get_u64(hash + at)) * (s->seed | 1);
	return key;
}

static int is_in_set(const void *set, const char *hash)
{
	const struct block_set *s = set;
	uint32_t probes = 0, at;

	do
		at = lookup_next(&s->positions, key_in_set(s, hash), &probes);
	while (at != LOOKUP_NONE && compare_hashes(hash_in_set(s, at), hash) != 0);
	return at != LOOKUP_NONE;
}

/* Adds the manifest's blocks. If `wanted` is not NULL, it gets the hashes of those that are not
 * stored, and the result is the room that these need. */
static uint64_t list_hashes(struct slice manifest, struct block_set *s, struct buf *wanted)
{
	struct manifest_reader r = blocks_reader(manifest);
	struct manifest_entry e;
	uint64_t bytes = 0;

	while (blocks_next(&r, &e)) {
		if (!S_ISREG(e.numbers[ENTRY_MODE]))
			continue;
		for (size_t at = 0; at < e.data.len; at += SHA256_LEN) {
			struct slice hash = { e.data.data + at, SHA256_LEN };
			uint64_t rest = e.numbers[ENTRY_SIZE] -
					(uint64_t)at / SHA256_LEN * MANIFEST_BLOCK;

			if (is_in_set(s, hash.data))
				continue;
			lookup_add(&s->positions, key_in_set(s, hash.data),
				   (uint32_t)count_block_set(s));
			buf_add(&s->hashes, &hash.data, sizeof(hash.data));
			if (wanted && !blocks_have(hash)) {
				buf_add_slice(wanted, hash);
				bytes += rest < MANIFEST_BLOCK ? rest : MANIFEST_BLOCK;
			}
		}
	}
	return bytes;
}

/* Returns 1 if that is the final name of a block in the set. */
static int is_name_in_set(const struct block_set *s, const char *name)
{
	char hash[SHA256_LEN];

	for (int i = 0; i < SHA256_LEN; i++) {
		const char *digits = name + 2 * i;

		hash[i] = (char)((digits[0] % 16 + digits[0] / 64 * 9) * 16 +
				 digits[1] % 16 + digits[1] / 64 * 9);
	}
	return strcmp(name, block_name(hash) + 1) == 0 && is_in_set(s, hash);
}

/* Removes the blocks that are neither in the last manifest nor in the set, and frees the set. */
static void sweep_blocks(struct block_set *s)
{
	DIR *folder = opendir(".");

	job_check(folder ? 0 : -1, job_state.folder);
	list_hashes(buf_slice(&last_manifest), s, NULL);
	for (const struct dirent *e = readdir(folder); e; e = readdir(folder)) {
		if (strlen(e->d_name) >= 2 * SHA256_LEN && !packs_is_name(e->d_name) &&
		    !is_name_in_set(s, e->d_name))
			(void)unlink(e->d_name);
	}
	closedir(folder);
	packs_sweep(is_in_set, s);
	buf_done(&s->hashes);
	lookup_done(&s->positions);
}

static void sweep_unused(void)
{
	struct block_set none;

	has_spare_blocks = 0;
	begin_block_set(&none);
	sweep_blocks(&none);
}

void blocks_abandon(int err)
{
	int may_resume = job_state.order.what->action == TRANSFER_FETCH && err != ERR_FULL;

	/* ERR_TIMEOUT comes from a signal handler. */
	if (!has_spare_blocks || may_resume || err == ERR_TIMEOUT)
		return;
	has_spare_blocks = 0;
	packs_open(folder_fd);
	sweep_unused();
}

uint64_t blocks_room(void)
{
	return room_left(folder_fd);
}

/* A manifest that does not grow always fits: it may free the disk. */
static uint64_t growth_of_manifest(struct slice manifest)
{
	return manifest.len > last_manifest.len ? manifest.len - last_manifest.len : 0;
}

/* The folder's copy must never go back in time. */
static void refuse_older(uint64_t generation)
{
	uint64_t stored = bytes_get_u64(last_manifest.data);

	if (job_state.order.is_ordered && generation < stored)
		job_fail(ERR_STALE, "the %s has a copy of generation %ju, which is newer than the "
			 "managers' generation %ju", job_state.order.what->action == TRANSFER_SEND ?
			 "sender" : "receiver", stored, generation);
}

void blocks_commit(struct slice manifest)
{
	struct buf *b = &last_manifest;
	struct errmsg why;

	refuse_older(bytes_get_u64(manifest.data));
	blocks_sync();
	if (has_spare_blocks || !slice_equal(manifest, buf_slice(b)))
		job_check(fsync(folder_fd), job_state.folder);
	if (slice_equal(manifest, buf_slice(b)))
		return;
	room_require(folder_fd, growth_of_manifest(manifest));
	has_spare_blocks = 0;	/* after an error, the folder may have either manifest */
	buf_reset(b);
	buf_add_slice(b, manifest);
	buf_add_slice(b, hash_of_bytes(manifest));
	if (file_write("./manifest", buf_slice(b), 0600, FILE_DURABLE, &why) < 0)
		job_fail(ERR_IO, "%s", why.text);
	b->len -= SHA256_LEN;
	sweep_unused();
}

/* The receiver checks each digest. The sender does so only to find blocks that have decayed. */
static void send_block(const char *hash, int is_last)
{
	int is_new = lookup_next(&added, bytes_get_u64(hash), &(uint32_t){ 0 }) != LOOKUP_NONE;
	struct slice bytes = is_new ? blocks_peek(hash) : SLICE("");

	(is_last ? job_send : job_queue)(bytes.len ? bytes : blocks_read(hash));
}

void blocks_send(void)
{
	const struct transfer *x = job_state.order.what;
	struct slice manifest, known, wanted;
	int is_lost;

	blocks_enter();
	manifest = blocks_open();
	job_find_volumes();
	rights_capture();
	refuse_older(x->generation);
	steps_check();
	/* Then the engine has an empty volume in its place, which must not replace the copies. */
	is_lost = (x->is_final || job_state.order.is_ordered) && unpack_is_needed(manifest);
	/* The leader will restore that volume. An older copy must not pass for the final one. */
	if (is_lost && job_state.order.is_ordered)
		job_fail(ERR_NO_VOLUME, "the engine has lost a volume that the last copy has");
	sweep_unused();		/* of a capture that was killed */
	if (is_lost)
		job_state.note = "the engine has lost a volume: the slot moves with its last copy";
	else
		manifest = capture_volumes(manifest);
	steps_advance();
	blocks_commit(manifest);
	rights_move_blocks();
	known = job_receive(SHA256_LEN);
	steps_send();
	job_send((is_lost && x->is_copied) || slice_equal(known, hash_of_bytes(manifest)) ?
		 SLICE("") : manifest);
	wanted = job_receive(manifest.len);
	for (; wanted.len >= SHA256_LEN; wanted = slice_skip(wanted, SHA256_LEN))
		send_block(wanted.data, wanted.len < 2 * SHA256_LEN);
}

/* Checks some of the stored blocks. */
static void scrub_blocks(const struct block_set *s)
{
	size_t count = count_block_set(s), from;

	entropy_fill(&from, sizeof(from));
	for (size_t i = 0; i < SCRUB_BLOCKS && i < count; i++) {
		const char *hash = hash_in_set(s, (from % count + i) % count);

		if (blocks_have((struct slice){ hash, SHA256_LEN }))
			blocks_read(hash);
	}
}

void blocks_fetch(void)
{
	struct slice old, manifest;
	struct block_set all;
	struct buf wanted;
	uint64_t bytes;

	blocks_enter();
	job_connect();
	rights_move_blocks();
	steps_request();
	job_request();
	old = blocks_open();
	refuse_older(job_state.order.what->generation);
	job_send(hash_of_bytes(old));
	steps_receive();
	manifest = job_receive(MANIFEST_MAX);
	manifest = manifest.len ? arena_copy(&job_state.arena, manifest) : old;
	buf_done(&job_state.message);
	if (manifest.len < MANIFEST_HEAD ||
	    bytes_get_u64(manifest.data) != job_state.order.what->generation)
		job_fail(manifest.data == old.data ? ERR_NO_COPY : ERR_CORRUPT,
			 manifest.data == old.data ? SESSION_COPY_LOST : "invalid manifest");
	begin_block_set(&all);
	buf_init(&wanted, MANIFEST_MAX);
	bytes = list_hashes(manifest, &all, &wanted);
	scrub_blocks(&all);
	sweep_blocks(&all);		/* of a transfer that broke */
	has_spare_blocks = manifest.data != old.data;	/* what that transfer has brought */
	room_require(folder_fd, bytes + growth_of_manifest(manifest));
	if (wanted.len)
		qsort(wanted.data, wanted.len / SHA256_LEN, SHA256_LEN, compare_hashes);
	job_send(buf_slice(&wanted));
	for (size_t at = 0; at < wanted.len; at += SHA256_LEN) {
		if (compare_hashes(blocks_add(job_receive(MANIFEST_BLOCK)).data, wanted.data + at))
			job_fail(ERR_CORRUPT, "a block has the wrong digest");
	}
	steps_commit();
	blocks_commit(manifest);
}
