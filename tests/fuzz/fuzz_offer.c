/* The offers of a move: what a target accepts becomes a valid manifest. The input is read twice,
 * the second time against its own result. */
#include "applets/daemon/transfer/format/offer.h"
#include "fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static int has_even_blocks(void *context, struct slice hashes)
{
	(void)context;
	return !hashes.len || *hashes.data % 2 == 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct offer_reader readers[2];
	struct outline bases[3] = { 0 };

	for (int i = 0; i < 2; i++) {
		struct offer_reader *r = &readers[i];

		*r = (struct offer_reader){ .base = &bases[i], .has_blocks = has_even_blocks };
		offer_init(r, 1, OFFER_MAX);
		(void)offer_take(r, (struct slice){ (const char *)data, size }); /* also a part */
		fuzz_require(r->wanted.len <= r->answer.len * SHA256_LEN);
		fuzz_require(r->manifest.failed ||
			     outline_init(&bases[i + 1], buf_slice(&r->manifest)) == 0);
	}
	for (int i = 0; i < 2; i++) {
		outline_done(&bases[i + 1]);
		offer_done(&readers[i]);
	}
	return 0;
}
