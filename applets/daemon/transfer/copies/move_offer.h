/* move_offer.h - the messages from which a move's target builds a manifest. Pure.
 *
 * The source keeps neither blocks nor a manifest, so it needs no disk space, and constant memory.
 *
 *	source	an offer: records, each a byte of enum move_offer_kind and that kind's data
 *	target	a byte for each question and each block: 1 if it lacks that content
 *	source	each block that the target lacks, as a message
 *
 * An empty offer is the last. Another node writes the offers, so the reader trusts nothing in
 * them.
 */
#ifndef SB_APPLETS_DAEMON_TRANSFER_COPIES_MOVE_OFFER_H
#define SB_APPLETS_DAEMON_TRANSFER_COPIES_MOVE_OFFER_H
#include "applets/daemon/transfer/manifest/append_map.h"
#include "applets/daemon/transfer/manifest/manifest_index.h"

enum { MOVE_OFFER_MAX = 2 << 20 }; /* bytes; half of them are for one file's attributes */

enum move_offer_kind {
	MOVE_OFFER_QUESTION =
		1, /* a file's entry without data; asks if the target has that inode and ctime */
	/* a file's entry without data, because the target has its attributes and data */
	MOVE_OFFER_SAME,
	MOVE_OFFER_BLOCK, /* the BLAKE2b digest of the next file's next block */
	/* a manifest entry; a file consists of the blocks offered since the last entry */
	MOVE_OFFER_ENTRY,
};

struct move_offer_reader {
	const struct manifest_index *base; /* the target's earlier manifest; set by the caller */
	/* has_blocks and its context are set by the caller */
	bool (*has_blocks)(void *context, struct slice hashes);
	void *context;
	/* the manifest so far, which callers may read; complete once move_offer_is_whole is true */
	struct buf manifest;
	/* the reply to the last offer, and the digests of the blocks that the target lacks */
	struct buf answer, wanted;
	struct buf hashes; /* private, as are the following */
	struct append_map firsts;
	uint64_t depth_max;
	uint32_t volume;
};

/* Initializes a reader that is zeroed, except for the fields that the caller sets. `max` is the
 * largest size of the manifest, in bytes. */
void move_offer_init(struct move_offer_reader *r, uint64_t generation, size_t max);
void move_offer_done(struct move_offer_reader *r);
/* Processes one offer. Returns 0, ERR_CORRUPT, or ERR_LIMIT if the manifest grows too large. */
[[nodiscard]] int move_offer_take(struct move_offer_reader *r, struct slice offer);
/* Returns true if the offers may end here. */
bool move_offer_is_whole(const struct move_offer_reader *r);
#endif
