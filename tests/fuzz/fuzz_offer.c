/* The input is the list of files that the source of a volume move offers to the target. Whatever
 * the target accepts must become a valid manifest. The input is read twice; the second time, the
 * first manifest stands for the copy that the target already has. */
#include "applets/daemon/transfer/copies/move_offer.h"
#include "fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static bool has_even_blocks(void *context, struct slice hashes)
{
	(void)context;
	return !hashes.len || *hashes.data % 2 == 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct move_offer_reader readers[2];
	struct manifest_index bases[3] = { 0 };

	for (int i = 0; i < 2; i++) {
		struct move_offer_reader *r = &readers[i];

		*r = (struct move_offer_reader){ .base = &bases[i], .has_blocks = has_even_blocks };
		move_offer_init(r, 1, MOVE_OFFER_MAX);
		(void)move_offer_take(r, (struct slice){ (const char *)data, size }); /* may fail */
		fuzz_require(r->wanted.len <= r->answer.len * SHA256_LEN);
		fuzz_require(r->manifest.failed ||
			     manifest_index_init(&bases[i + 1], buf_slice(&r->manifest)) == 0);
	}
	for (int i = 0; i < 2; i++) {
		manifest_index_done(&bases[i + 1]);
		move_offer_done(&readers[i]);
	}
	return 0;
}
