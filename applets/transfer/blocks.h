/* blocks.h - a slot's folder in DATA/copies. I/O; an error ends the job. */
#ifndef SB_APPLETS_TRANSFER_BLOCKS_H
#define SB_APPLETS_TRANSFER_BLOCKS_H
#include "applets/transfer/stored.h"

/* Makes the slot's folder the working directory. */
void blocks_enter(void);
/* Then locks that folder. Returns the last whole manifest; at least its head. It is valid
 * until blocks_commit stores another. */
struct slice blocks_open(void);
/* Return the format that both ends of the order can read, and its limit. */
enum manifest_digest blocks_digest(void);
size_t blocks_manifest_max(void);
/* Returns 1 if the last manifest has a newer format than that. */
int blocks_are_newer(void);
/* Return a reader of the manifest's entries, and like manifest_next the next entry. */
struct manifest_reader blocks_reader(struct slice manifest);
int blocks_next(struct manifest_reader *r, struct manifest_entry *e);
/* Takes the first of a file's hashes, with its repetitions. */
const char *blocks_next_hash(struct slice *hashes);
/* Returns 1 if all these blocks are stored. */
int blocks_have(struct slice hashes);
/* Return a block, valid until the next call. blocks_peek: empty if it is missing. blocks_read
 * checks the digest. */
struct slice blocks_peek(const char *hash);
struct slice blocks_read(const char *hash);
/* Adds a block, which is durable after blocks_sync. Returns its hash, until the next call. */
struct slice blocks_add(struct slice bytes);
/* Adds these blocks from the next messages. */
void blocks_receive(struct slice hashes);
void blocks_sync(void);
/* Removes the draft, and the blocks that are neither in the last manifest nor in this one. */
void blocks_sweep(struct slice coming);
/* Fails with ERR_STALE if the last manifest has a newer generation, and the order is_ordered. */
void blocks_refuse_older(uint64_t generation);
/* Makes the manifest the last whole one, durably, and removes the blocks that it does not use.
 * Calls blocks_refuse_older. */
void blocks_commit(struct slice manifest);
/* Stores a draft (stored.h), and removes nothing. */
void blocks_commit_draft(struct slice manifest);
/* For job_fail: removes the blocks of a failed copy, unless the next fetch can use them. */
void blocks_abandon(int err);
/* Returns how many bytes the folder may still take (room.h). */
uint64_t blocks_room(void);
/* Fails unless that manifest and so many bytes of blocks fit. */
void blocks_require_room(struct slice manifest, uint64_t bytes);
#endif
