/*
 * A slot's folder has the file "manifest", and one file for each block, named by its SHA-256. A
 * block gets that name only when it is durable, and the manifest is replaced last. So the folder
 * has a whole copy at every moment. Implements the blocks part of job.h.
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
#include <unistd.h>
#include "base/bytes.h"
#include "io/entropy.h"
#include "io/file.h"

enum {
	SYNC_BLOCKS = 64,	/* a broken transfer loses at most so many */
	SCRUB_BLOCKS = 8,	/* stored blocks that each fetch checks, from a random place on */
};

static struct buf last_manifest, unsynced;
static int folder_fd;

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

/* The file ends with the manifest's hash. A damaged manifest counts as none. */
struct slice blocks_open(void)
{
	const char *slot = job_state.order.what->slot;
	struct buf *b = &last_manifest;

	folder_fd = job_check(open(".", O_RDONLY), slot);
	job_check(flock(folder_fd, LOCK_EX), slot);
	buf_init(&unsynced, MANIFEST_MAX);
	buf_init(b, MANIFEST_MAX + SHA256_LEN);
	if (file_read("manifest", b->max, b, NULL) == 0 && b->len >= MANIFEST_HEAD + SHA256_LEN) {
		b->len -= SHA256_LEN;
		if (memcmp(hash_of_bytes(buf_slice(b)).data, b->data + b->len, SHA256_LEN) == 0)
			return buf_slice(b);
	}
	buf_reset(b);
	buf_add_uint(b, MANIFEST_HEAD, 0);
	return buf_slice(b);
}

int blocks_have(struct slice hashes)
{
	while (hashes.len && access(block_name(hashes.data) + 1, F_OK) == 0)
		hashes = slice_skip(hashes, SHA256_LEN);
	return !hashes.len;
}

struct slice blocks_peek(const char *hash)
{
	static char bytes[MANIFEST_BLOCK];
	int fd = open(block_name(hash) + 1, O_RDONLY);
	ssize_t n = read(fd, bytes, sizeof(bytes));

	close(fd);
	return (struct slice){ bytes, n < 0 ? 0 : (size_t)n };
}

struct slice blocks_read(const char *hash)
{
	struct slice bytes = blocks_peek(hash);

	if (memcmp(hash_of_bytes(bytes).data, hash, SHA256_LEN) == 0)
		return bytes;
	(void)unlink(block_name(hash) + 1);	/* the next copy stores it again */
	job_fail(ERR_CORRUPT, "block %.12s is damaged", block_name(hash) + 1);
}

struct slice blocks_add(struct slice bytes)
{
	struct slice hash = hash_of_bytes(bytes);
	int fd;

	if (blocks_have(hash))
		return hash;
	fd = job_check(open(block_name(hash.data), O_WRONLY | O_CREAT | O_TRUNC, 0600),
		       job_state.folder);
	job_write(fd, bytes);
	close(fd);
	buf_add_slice(&unsynced, hash);
	if (unsynced.len >= SYNC_BLOCKS * SHA256_LEN && !job_state.is_frozen)
		blocks_sync();
	return hash;
}

/* Three rounds, so that all blocks share one commit of the file system's journal. */
void blocks_sync(void)
{
	for (int round = 0; round < 3; round++) {
		for (size_t at = 0; at < unsynced.len; at += SHA256_LEN) {
			const char *name = block_name(unsynced.data + at);
			int fd = open(name, O_WRONLY);

			if (round == 0)		/* only starts the write */
				(void)sync_file_range(fd, 0, 0, SYNC_FILE_RANGE_WRITE);
			else if (round == 1)
				job_check(fdatasync(fd), job_state.folder);
			else if (access(name + 1, F_OK) < 0)	/* else it was added twice */
				job_check(rename(name, name + 1), job_state.folder);
			close(fd);
		}
	}
	buf_reset(&unsynced);
}

static int compare_hashes(const void *a, const void *b)
{
	return memcmp(a, b, SHA256_LEN);
}

static int compare_with_name(const void *name, const void *hash)
{
	return strcmp(name, block_name(hash) + 1);
}

/* Adds the manifest's hashes to a sorted list. */
static void list_hashes(struct slice manifest, struct buf *list)
{
	struct manifest_reader r = blocks_reader(manifest);
	struct manifest_entry e;

	while (blocks_next(&r, &e)) {
		if (S_ISREG(e.numbers[ENTRY_MODE]))
			buf_add_slice(list, e.data);
	}
	if (list->len)
		qsort(list->data, list->len / SHA256_LEN, SHA256_LEN, compare_hashes);
}

/* Removes the blocks that are neither in the last manifest nor in the list, and frees the list. */
static void sweep_blocks(struct buf *list)
{
	DIR *folder = opendir(".");

	job_check(folder ? 0 : -1, job_state.folder);
	list_hashes(buf_slice(&last_manifest), list);
	for (const struct dirent *e = readdir(folder); e; e = readdir(folder)) {
		if (strlen(e->d_name) >= 2 * SHA256_LEN &&
		    !bsearch(e->d_name, buf_str(list), list->len / SHA256_LEN, SHA256_LEN,
			     compare_with_name))
			(void)unlink(e->d_name);
	}
	closedir(folder);
	buf_done(list);
}

void blocks_commit(struct slice manifest)
{
	struct buf *b = &last_manifest;
	struct errmsg why;

	blocks_sync();
	if (slice_equal(manifest, buf_slice(b)))
		return;
	job_check(fsync(folder_fd), job_state.folder);
	buf_reset(b);
	buf_add_slice(b, manifest);
	buf_add_slice(b, hash_of_bytes(manifest));
	if (file_write("./manifest", buf_slice(b), 0600, FILE_DURABLE, &why) < 0)
		job_fail(ERR_IO, "%s", why.text);
	b->len -= SHA256_LEN;
	sweep_blocks(&(struct buf){ .max = MANIFEST_MAX });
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
	/* Then the engine has an empty volume in its place, which must not replace the copies. */
	is_lost = x->is_final && unpack_is_needed(manifest);
	sweep_blocks(&(struct buf){ .max = MANIFEST_MAX });	/* of a capture that failed */
	if (is_lost)
		job_state.note = "the engine has lost a volume: the slot moves with its last copy";
	else
		manifest = capture_volumes(manifest);
	blocks_commit(manifest);
	rights_move_blocks();
	known = job_receive(SHA256_LEN);
	job_send((is_lost && x->is_copied) || slice_equal(known, hash_of_bytes(manifest)) ?
		 SLICE("") : manifest);
	wanted = job_receive(manifest.len);
	for (; wanted.len >= SHA256_LEN; wanted = slice_skip(wanted, SHA256_LEN))
		job_send(blocks_read(wanted.data));
}

void blocks_fetch(void)
{
	struct slice old, manifest;
	struct buf all, wanted;
	size_t scrub_at;

	blocks_enter();
	job_connect();
	rights_move_blocks();
	job_request();
	old = blocks_open();
	entropy_fill(&scrub_at, sizeof(scrub_at));
	job_send(hash_of_bytes(old));
	manifest = job_receive(MANIFEST_MAX);
	manifest = manifest.len ? arena_copy(&job_state.arena, manifest) : old;
	buf_done(&job_state.message);
	if (manifest.len < MANIFEST_HEAD ||
	    bytes_get_u64(manifest.data) != job_state.order.what->generation)
		job_fail(manifest.data == old.data ? ERR_NO_COPY : ERR_CORRUPT,
			 manifest.data == old.data ? SESSION_COPY_LOST : "invalid manifest");
	buf_init(&all, 2 * MANIFEST_MAX);
	buf_init(&wanted, MANIFEST_MAX);
	list_hashes(manifest, &all);
	for (size_t at = 0; at < all.len; at += SHA256_LEN) {
		struct slice hash = { all.data + at, SHA256_LEN };

		if (at && compare_hashes(hash.data - SHA256_LEN, hash.data) == 0)
			continue;
		if (!blocks_have(hash))
			buf_add_slice(&wanted, hash);
		else if ((at + scrub_at) % all.len < SCRUB_BLOCKS * SHA256_LEN)
			blocks_read(hash.data);
	}
	sweep_blocks(&all);		/* of a transfer that broke */
	job_send(buf_slice(&wanted));
	for (size_t at = 0; at < wanted.len; at += SHA256_LEN) {
		if (compare_hashes(blocks_add(job_receive(MANIFEST_BLOCK)).data, wanted.data + at))
			job_fail(ERR_CORRUPT, "a block has the wrong digest");
	}
	blocks_commit(manifest);
}
