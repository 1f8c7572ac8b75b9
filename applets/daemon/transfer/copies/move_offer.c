/* Implements move_offer.h. */
#include "applets/daemon/transfer/copies/move_offer.h"
#include <sys/stat.h>
#include "applets/daemon/transfer/manifest/hard_links.h"
#include "base/err.h"

void move_offer_init(struct move_offer_reader *r, uint64_t generation, size_t max)
{
	r->volume = HASH_INDEX_NONE;
	buf_init(&r->manifest, max);
	buf_init(&r->hashes, max);
	buf_init(&r->answer, MOVE_OFFER_MAX);
	buf_init(&r->wanted, MOVE_OFFER_MAX);
	buf_add_uint(&r->manifest, MANIFEST_HEAD, generation);
}

void move_offer_done(struct move_offer_reader *r)
{
	buf_done(&r->manifest);
	buf_done(&r->hashes);
	buf_done(&r->answer);
	buf_done(&r->wanted);
	append_map_done(&r->firsts);
}

/* Returns true if the target's earlier manifest has the file unchanged, and then copies its
 * attributes and block hashes into e. */
static bool complete_from_base(struct move_offer_reader *r, struct manifest_entry *e)
{
	uint32_t volume = r->volume;
	struct manifest_entry old;

	if (!S_ISREG(e->numbers[ENTRY_MODE]) || !e->numbers[ENTRY_STAMP])
		return false;
	if (!e->numbers[ENTRY_DEPTH]) /* the file is a volume itself */
		volume = manifest_index_volume(r->base, append_map_copy(&r->firsts, e->name));
	if (manifest_index_find(r->base, volume, e->numbers[ENTRY_INODE], &old) == HASH_INDEX_NONE)
		return false;
	old.numbers[ENTRY_DEPTH] = e->numbers[ENTRY_DEPTH];
	if (memcmp(old.numbers, e->numbers, sizeof(old.numbers)) != 0 ||
	    !r->has_blocks(r->context, old.data))
		return false;
	e->attributes = old.attributes;
	e->data = old.data;
	return true;
}

/* Handles a block's digest. A run of equal blocks, as in a hole, is requested only once. */
static int take_offered_block(struct move_offer_reader *r, struct slice *rest)
{
	const struct slice hash = { rest->data, SHA256_LEN };

	if (rest->len < SHA256_LEN)
		return ERR_CORRUPT;
	*rest = slice_skip(*rest, SHA256_LEN);
	int is_repeated = r->hashes.len && memcmp(r->hashes.data + r->hashes.len - SHA256_LEN,
						  hash.data, SHA256_LEN) == 0;
	int is_wanted = !is_repeated && !r->has_blocks(r->context, hash);

	buf_add_char(&r->answer, (char)is_wanted);
	if (is_wanted)
		buf_add_slice(&r->wanted, hash);
	manifest_append(&r->hashes, hash);
	return r->hashes.failed;
}

static int take_offered_entry(struct move_offer_reader *r, int kind, struct slice *rest)
{
	struct manifest_entry e;

	if (!manifest_cut(rest, &e))
		return ERR_CORRUPT;
	if (kind == MOVE_OFFER_QUESTION) {
		buf_add_char(&r->answer, (char)!complete_from_base(r, &e));
		return 0;
	}
	if (kind == MOVE_OFFER_ENTRY && S_ISREG(e.numbers[ENTRY_MODE]))
		e.data = buf_slice(&r->hashes);
	else if (r->hashes.len || (kind == MOVE_OFFER_SAME && !complete_from_base(r, &e)))
		return ERR_CORRUPT;
	if (!manifest_may_follow(&r->depth_max, &e))
		return ERR_CORRUPT;
	if (!e.numbers[ENTRY_DEPTH]) {
		append_map_done(&r->firsts);
		r->volume = manifest_index_volume(r->base, append_map_copy(&r->firsts, e.name));
	}
	hard_links_add_entry(&r->manifest, &r->firsts, &e);
	buf_reset(&r->hashes);
	return r->manifest.failed;
}

int move_offer_take(struct move_offer_reader *r, struct slice offer)
{
	int err = offer.len > MOVE_OFFER_MAX ? ERR_CORRUPT : 0;

	buf_reset(&r->answer);
	buf_reset(&r->wanted);
	while (offer.len && err == 0) {
		int kind = (unsigned char)*offer.data;

		offer = slice_skip(offer, 1);
		if (kind < MOVE_OFFER_QUESTION || kind > MOVE_OFFER_ENTRY)
			return ERR_CORRUPT;
		err = kind == MOVE_OFFER_BLOCK ? take_offered_block(r, &offer) :
						 take_offered_entry(r, kind, &offer);
	}
	return err;
}

bool move_offer_is_whole(const struct move_offer_reader *r)
{
	return r->manifest.len > MANIFEST_HEAD && !r->hashes.len;
}
