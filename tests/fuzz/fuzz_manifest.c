/* A volume's manifest: each accepted entry stays inside its volume, and is written back byte for
 * byte. */
#include <sys/stat.h>
#include "applets/transfer/manifest.h"
#include "fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct manifest_reader r = { { (const char *)data, size }, 0 };
	int is_folder[MANIFEST_DEPTH_MAX + 1] = { 0 };
	struct manifest_entry e;
	struct buf back;

	buf_init(&back, size + 1);
	while (manifest_next(&r, &e) == 1) {
		uint64_t depth = e.numbers[ENTRY_DEPTH];

		fuzz_require(depth <= MANIFEST_DEPTH_MAX && (!depth || is_folder[depth - 1]));
		fuzz_require(slice_find(e.name, '/') == e.name.len && !slice_is(e.name, ".."));
		is_folder[depth] = S_ISDIR(e.numbers[ENTRY_MODE]);
		manifest_add(&back, &e);
	}
	fuzz_require(!back.failed && (!back.len || memcmp(back.data, data, back.len) == 0));
	buf_done(&back);
	return 0;
}
