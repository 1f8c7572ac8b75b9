/* A volume's manifest: each accepted entry stays inside its volume, and is written back byte for
 * byte. The same input serves as a pack, and an outline is made of it. */
#include <sys/stat.h>
#include "applets/daemon/transfer/manifest/manifest_index.h"
#include "applets/daemon/transfer/blocks/pack.h"
#include "fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void fuzz_outline(struct slice entries)
{
	struct manifest_index o;
	struct buf whole;

	buf_init(&whole, MANIFEST_HEAD + entries.len);
	buf_add_uint(&whole, MANIFEST_HEAD, 1);
	buf_add_slice(&whole, entries);
	if (manifest_index_init(&o, buf_slice(&whole)) == 0) {
		size_t sum = 0;

		manifest_index_choose(&o, 1000, 1);
		for (uint32_t i = 0; i < o.count; i = o.nodes[i].end)
			sum += manifest_index_tree(&o, i).len;
		fuzz_require(sum == entries.len);
	}
	manifest_index_done(&o);
	buf_done(&whole);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct manifest_reader r = { { (const char *)data, size }, 0 };
	int is_folder[MANIFEST_DEPTH_MAX + 1] = { 0 };
	struct manifest_entry e;
	struct slice rows;
	struct buf back;

	fuzz_outline(r.rest);
	if (pack_parse(r.rest, size, &rows) == 0)
		fuzz_require(rows.data >= r.rest.data && rows.len % PACK_ROW == 0);
	buf_init(&back, size + 1);
	while (manifest_next(&r, &e) == 1) {
		uint64_t depth = e.numbers[ENTRY_DEPTH];

		fuzz_require(depth <= MANIFEST_DEPTH_MAX && (!depth || is_folder[depth - 1]));
		fuzz_require(!depth || slice_find(e.name, '/') == e.name.len);
		fuzz_require(!slice_is(e.name, ".."));
		is_folder[depth] = S_ISDIR(e.numbers[ENTRY_MODE]);
		manifest_add(&back, &e);
	}
	fuzz_require(!back.failed && (!back.len || memcmp(back.data, data, back.len) == 0));
	buf_done(&back);
	return 0;
}
