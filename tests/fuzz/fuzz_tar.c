/* The input is an archive for `volume import`. No call to the sink may break the sink's rules. If
 * the archive is accepted, its export must be accepted too, and must export as the same bytes. The
 * first byte chooses `strip` and the size of the pieces. */
#include <stdio.h>
#include "applets/daemon/transfer/archives/tar_tree.h"
#include "applets/daemon/transfer/archives/tar_walk.h"
#include "fuzz.h"
#include "tar_model.h"

enum { CHECKSUM_AT = 148, CHECKSUM_LEN = 8, MAGIC_AT = 257, EXPORTED_MAX = 4 << 20 };

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static struct slice store_nothing(struct slice block)
{
	static const char hash[SHA256_LEN];

	fuzz_require(block.len > 0 && block.len <= MANIFEST_BLOCK);
	return (struct slice){ hash, sizeof(hash) };
}

static int keeps_all(const char *attribute)
{
	return attribute[0] != '\0';
}

/* Corrects the checksums in the tar headers. Otherwise almost no mutated header would be
 * accepted. */
static void mend_checksums(struct buf *archive)
{
	for (size_t at = 0; at + TAR_BLOCK <= archive->len; at += TAR_BLOCK) {
		char *h = archive->data + at;
		unsigned sum = 0;

		if (h[MAGIC_AT] != 'u')
			continue;
		memset(h + CHECKSUM_AT, ' ', CHECKSUM_LEN);
		for (size_t i = 0; i < TAR_BLOCK; i++)
			sum += (unsigned char)h[i];
		(void)snprintf(h + CHECKSUM_AT, CHECKSUM_LEN, "%06o", sum);
	}
}

static int import_in_pieces(struct slice rest, uint8_t choice, struct buf *manifest)
{
	static struct tar_tree tree;
	struct errmsg why = { "" };
	struct arena a;
	struct tar_model model = { &a, .store = store_nothing };
	int err = 0;

	arena_init(&a);
	map_init(&model.names);
	tar_tree_init(&tree, &(struct tar_tree_config){ .volume = "v",
							.manifest_max = 32 << 20,
							.strip = choice % 2,
							.sink = &tar_model_sink,
							.context = &model,
							.keeps = keeps_all });
	while (rest.len && err == 0) {
		size_t n = choice > 1 && choice < rest.len ? choice : rest.len;

		err = tar_tree_feed(&tree, (struct slice){ rest.data, n }, &why);
		rest = slice_skip(rest, n);
	}
	if (err == 0)
		err = tar_tree_finish(&tree, &why);
	if (err == 0)
		tar_model_describe(&model, &tree, manifest);
	fuzz_require(!err == !why.text[0]);
	tar_tree_done(&tree);
	map_done(&model.names);
	arena_done(&a);
	return err;
}

static void export_with_zeros(struct slice manifest, struct buf *out)
{
	struct manifest_reader r = { slice_skip(manifest, MANIFEST_HEAD), 0 };
	struct manifest_entry e;
	struct tar_walk walk;
	int got = manifest_next(&r, &e);

	tar_walk_init(&walk);
	for (int n = 0; got == 1; n++, got = manifest_next(&r, &e)) {
		uint64_t size = tar_walk_next(&walk, &e, out) ? e.numbers[ENTRY_SIZE] : 0;
		char *data = size ? buf_reserve(out, size > out->max ? out->max + 1 : size) : NULL;

		fuzz_require(!e.numbers[ENTRY_DEPTH] == !n);
		if (data) {
			memset(data, 0, size);
			out->len += size;
		}
		tar_write_padding(out, size);
	}
	fuzz_require(got == 0);
	tar_write_end(out);
	tar_walk_done(&walk);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct buf archive, manifest, first, second;

	if (!size)
		return 0;
	buf_init(&archive, size);
	buf_init(&manifest, MANIFEST_MAX);
	buf_init(&first, EXPORTED_MAX);
	buf_init(&second, EXPORTED_MAX);
	buf_add(&archive, data + 1, size - 1);
	mend_checksums(&archive);
	if (import_in_pieces(buf_slice(&archive), data[0], &manifest) == 0)
		export_with_zeros(buf_slice(&manifest), &first);
	if (first.len && !first.failed) {
		buf_reset(&manifest);
		fuzz_require(import_in_pieces(buf_slice(&first), 0, &manifest) == 0);
		export_with_zeros(buf_slice(&manifest), &second);
		fuzz_require(slice_equal(buf_slice(&first), buf_slice(&second)));
	}
	buf_done(&archive);
	buf_done(&manifest);
	buf_done(&first);
	buf_done(&second);
	return 0;
}
