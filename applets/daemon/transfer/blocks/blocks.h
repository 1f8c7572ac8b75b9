/* blocks.h - stores a copy of volumes as blocks, in DATA/copies. I/O; an error ends the job.
 *
 * One such folder (a "slot") holds the copy of volumes that are copied together. A copy must be
 * complete after any crash, and the next copy should write only what has changed. So a copy is a
 * manifest, a list of the files that refers to their blocks by digest. The blocks become durable
 * first, and then the manifest is replaced. Calls job/ and manifest/.
 *
 * Equal blocks are stored once, but up to a quarter of each file of blocks (packs.h) may be
 * unused.
 */
#ifndef SB_APPLETS_TRANSFER_BLOCKS_H
#define SB_APPLETS_TRANSFER_BLOCKS_H
#include "applets/daemon/transfer/blocks/packs.h"
#include "applets/daemon/transfer/manifest/append_map.h"
#include "applets/daemon/transfer/job/job.h"
#include "applets/daemon/transfer/job/manifest_file.h"

struct peer_connection;

struct blocks {
	struct job *job;
	/* the last complete manifest; the following fields are private */
	struct manifest_file last;
	/* blocks in files of their own, not in packs: hash -> enum block_flag */
	struct append_map loose;
	struct packs packs;
	struct buf unsynced;
	int folder_fd;
	uint64_t synced_ms, short_count, whole_count;
	int has_unused_blocks; /* the store may have blocks that the last manifest does not use */
};

/* Sets the fields. It opens nothing, and the memory lasts until the job ends. */
void blocks_init(struct blocks *blocks, struct job *job);

/* Makes the block store's folder, DATA/copies/SLOT, the working directory. */
void blocks_enter(struct blocks *blocks);
/* Locks the block store's folder; call it after blocks_enter. Returns the last complete manifest,
 * or a manifest without entries if there is no complete one. The result is valid until
 * blocks_commit stores another. */
struct slice blocks_open(struct blocks *blocks);
/* blocks_reader returns a reader of the manifest's entries. blocks_next reads the next entry, like
 * manifest_next. */
struct manifest_reader blocks_reader(struct slice manifest);
int blocks_next(struct manifest_reader *r, struct manifest_entry *e);
/* Returns the first of a file's hashes, and removes it from *hashes along with its direct
 * repeats. */
const char *blocks_next_hash(struct slice *hashes);
/* Returns 1 if all these blocks are stored. */
int blocks_have(struct blocks *blocks, struct slice hashes);
/* These return a block, which is valid until the next call. blocks_peek returns an empty slice if
 * the block is missing. blocks_check does that also if the digest is wrong, and then removes the
 * block. blocks_read fails the job in both cases. */
struct slice blocks_peek(struct blocks *blocks, const char *hash);
struct slice blocks_check(struct blocks *blocks, const char *hash);
struct slice blocks_read(struct blocks *blocks, const char *hash);
/* Adds a block, which is durable after blocks_sync. Returns its hash, until the next call. */
struct slice blocks_add(struct blocks *blocks, struct slice bytes);
/* Receives the blocks with these hashes from the other node, one in each message, and stores
 * them. */
void blocks_receive(struct peer_connection *peer, struct blocks *blocks, struct slice hashes);
void blocks_sync(struct blocks *blocks);
/* Replaces blocks_open for a job that only reads the draft, the manifest that a move stored while
 * the tasks still ran. Other jobs may still add copies, but they remove neither the draft nor any
 * block until this job ends. */
void blocks_open_draft(struct blocks *blocks);
/* Returns true while a job has called blocks_open_draft in the block store at folder_fd. Also works
 * outside a job. */
bool blocks_is_draft_open(int folder_fd);
/* Removes a move's draft manifest, and the blocks that neither the last manifest nor `coming` uses.
 * Does nothing while a job has the draft open. */
void blocks_sweep(struct blocks *blocks, struct slice coming);
/* Fails with ERR_STALE if the stored manifest's generation, its version counter, is higher than
 * `generation`. */
void blocks_refuse_older(struct blocks *blocks, uint64_t generation);
/* Makes the manifest the last whole one, durably, and removes the blocks that it does not use.
 * Calls blocks_refuse_older. */
void blocks_commit(struct blocks *blocks, struct slice manifest);
/* Stores the manifest as a draft, which a move has read while the tasks still ran
 * (manifest_file.h). Removes nothing. */
void blocks_commit_draft(struct blocks *blocks, struct slice manifest);
/* For job_fail: removes the blocks of a failed copy, unless the next fetch can use them. */
void blocks_abandon(struct blocks *blocks, int err);
/* Returns how many bytes the folder may still take (room.h). */
uint64_t blocks_room(struct blocks *blocks);
/* Fails unless the disk has room for the manifest and for `bytes` bytes of new blocks. */
void blocks_require_room(struct blocks *blocks, struct slice manifest, uint64_t bytes);
#endif
