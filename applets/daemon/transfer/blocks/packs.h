/* packs.h - the packs (pack.h) in the working directory, for blocks.c. I/O; an error ends the job.
 *
 * A pack is a file with many blocks of a volume's copy. Its name begins with "+" until it is
 * complete and durable. After that it never changes. The disk writes one pack while the job fills
 * the next. The job waits for the disk in packs_sync, which packs_add calls only after 128
 * packs.
 */
#ifndef SB_APPLETS_TRANSFER_PACKS_H
#define SB_APPLETS_TRANSFER_PACKS_H
#include "applets/daemon/transfer/manifest/hash_index.h"
#include "applets/daemon/transfer/manifest/manifest.h"
#include "applets/daemon/transfer/job/job.h"

enum block_flag {
	BLOCK_STORED = 1,
	BLOCK_NEW = 2, /* this job has written the block, so its digest needs no check */
	BLOCK_USED = 4, /* the next packs_sweep keeps the block */
};

/* The caller zeroes it, and sets `job`. */
struct packs {
	struct job *job;
	int folder_fd;
	struct buf packs, blocks; /* arrays of struct pack and struct packed */
	struct hash_index hashes; /* positions in `blocks` */
	uint32_t durable_count; /* the number of leading packs that have their final names */
	struct buf table; /* the table of the last pack while it accepts blocks; otherwise empty */
	uint32_t reading; /* 1 + the number of the pack that reading_fd refers to, or 0 */
	int reading_fd;
};

/* Reads the packs' tables, and removes packs with a damaged table. Forgets unfinished packs.
 * folder_fd: the working directory, which must stay open. */
void packs_open(struct packs *packs, int folder_fd);
/* Returns true for the name of a finished pack. */
bool packs_is_name(const char *name);
/* Adds flags to a block, also in an unfinished pack. Returns all its flags, or 0 if no pack has
 * it. */
unsigned packs_flag(struct packs *packs, const char *hash, unsigned flags);
/* Reads a block into `bytes` (MANIFEST_BLOCK bytes), and returns it; empty if it cannot be read. */
struct slice packs_read(struct packs *packs, const char *hash, char *bytes);
/* Adds a block to the last unfinished pack, or to a new one if that is full. */
void packs_add(struct packs *packs, const char *hash, struct slice bytes);
/* Finishes all packs. Their names are durable after a sync of the folder. */
void packs_sync(struct packs *packs);
/* Removes the packs without a used block. If there is room, rewrites those of which more than a
 * quarter is unused. No pack may be unfinished. */
void packs_sweep(struct packs *packs);
/* Removes one block. The other blocks of its pack are kept if there is space to rewrite the
 * pack. */
void packs_drop(struct packs *packs, const char *hash);
#endif
