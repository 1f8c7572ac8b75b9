/* offer.h - the messages from which a move's target builds a manifest. Pure.
 *
 * The source keeps neither blocks nor a manifest, so it needs no room, and constant memory.
 *
 *	source	an offer: records, each a byte of enum offer_kind and what that names
 *	target	a byte for each question and each block: 1 if it lacks that content
 *	source	each block that the target lacks, as a message
 *
 * An empty offer is the last. Another node writes the offers, so the reader trusts nothing in them.
 */
#ifndef SB_APPLETS_TRANSFER_OFFER_H
#define SB_APPLETS_TRANSFER_OFFER_H
#include "applets/daemon/transfer/format/ledger.h"
#include "applets/daemon/transfer/format/outline.h"

enum { OFFER_MAX = 2 << 20 }; /* bytes; half of them are for one file's attributes */

enum offer_kind {
	OFFER_QUESTION = 1, /* a file's entry without data: has the target that inode and stamp? */
	OFFER_SAME, /* such an entry, whose attributes and data the target has */
	OFFER_BLOCK, /* the BLAKE2b digest of the next file's next block */
	OFFER_ENTRY, /* an entry; a file's data are the blocks since the last entry */
};

struct offer_reader {
	const struct outline *base; /* set: the target's earlier manifest */
	int (*has_blocks)(void *context, struct slice hashes); /* set, as is the next */
	void *context;
	struct buf manifest; /* read: valid, and whole after offer_is_whole */
	struct buf answer, wanted; /* read: for the last offer; the digests of the lacking blocks */
	struct buf hashes; /* private, as are the following */
	struct ledger firsts;
	uint64_t depth_max;
	uint32_t volume;
};

/* Call it on a zeroed struct with the first two fields. max: of the manifest, in bytes. */
void offer_init(struct offer_reader *r, uint64_t generation, size_t max);
void offer_done(struct offer_reader *r);
/* 0, ERR_CORRUPT, or ERR_LIMIT for the manifest. */
int offer_take(struct offer_reader *r, struct slice offer);
/* Returns 1 if the offers may end here. */
int offer_is_whole(const struct offer_reader *r);
#endif
