/* The input is an image layer from a worker. No layer may pass the check with a wrong diff id. */
#include <stdlib.h>
#include "applets/lib/engine/images/layer_check.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static int check_fuzzed_layer(struct slice blob, const char *diff_id)
{
	const struct image_layer l = { diff_id, .blob = { .digest = "", .size = blob.len } };
	struct layer_check *c = layer_check_new(&l);
	struct errmsg why;
	int result = 1;

	while (result == 1)
		result = layer_check_next(c, &blob, &why);
	layer_check_free(c);
	return result;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct slice blob = { (const char *)data, size };
	struct arena a;

	arena_init(&a);
	(void)check_fuzzed_layer(blob, image_offer_digest(&a, blob));
	if (check_fuzzed_layer(blob, "sha256:00") == 0)
		abort();
	arena_done(&a);
	return 0;
}
