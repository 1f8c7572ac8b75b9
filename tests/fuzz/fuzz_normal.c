/* Normalizes the input as a path. A backend that receives the normal form must read the same path
 * that lb's conditions have matched. */
#include "applets/lb/routing/normal_path.h"
#include "applets/lb/exchange/rewrite.h"
#include "fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct slice path = { (const char *)data, size };
	struct arena a;

	if (!size)
		return 0;
	arena_init(&a);
	struct slice sent = normal_path(&a, path, NORMAL_ENCODED);

	for (enum normal_form form = NORMAL_DECODED; form <= NORMAL_ENCODED; form++) {
		struct slice seen = normal_path(&a, path, form);

		fuzz_require(slice_equal(seen, normal_path(&a, sent, form)));
		fuzz_require(!memmem(seen.data, seen.len, "//", 2));
		fuzz_require(!memmem(seen.data, seen.len, "/./", 3));
	}
	for (size_t i = 0; i < sent.len; i++)
		fuzz_require(sent.data[i] > ' ' && sent.data[i] <= '~');
	fuzz_require(rewrite_has_parent(path) == rewrite_has_parent(sent));
	fuzz_require(normal_is_disputed(path) || !normal_is_disputed(sent));
	arena_done(&a);
	return 0;
}
