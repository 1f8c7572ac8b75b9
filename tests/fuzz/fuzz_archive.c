/* The input is a project's archive. Everything that the reader packs for a node must be a complete
 * tar archive. */
#include <stdint.h>

#include "applets/stack/compose/archive/archive_reader.h"
#include "fuzz.h"

enum { PIECE_BYTES = 700, PACKED_MAX = 64 << 20 };

static struct slice archive_input;

static int read_archive_piece(size_t max, struct slice *bytes, struct errmsg *msg)
{
	(void)max, (void)msg;
	*bytes = archive_input;
	bytes->len = bytes->len < PIECE_BYTES ? bytes->len : PIECE_BYTES;
	archive_input = slice_skip(archive_input, bytes->len);
	return 0;
}

static int check_extracted_entry(const struct tar_entry *e, struct errmsg *msg)
{
	(void)msg;
	fuzz_require(e->kind != TAR_DEVICE);
	return 0;
}

static int ignore_extracted_data(struct slice bytes, uint64_t at, struct errmsg *msg)
{
	(void)bytes, (void)at, (void)msg;
	return 0;
}

static void require_top(struct slice packed)
{
	struct errmsg msg = { "" };
	struct tar_reader r;
	int got = 0;

	tar_read_init(&r);
	while (packed.len && got >= 0) {
		got = tar_read_next(&r, &packed, &msg);
		fuzz_require(got != TAR_ENTRY || archive_index_is_within(r.entry.path, "top"));
	}
	fuzz_require(got == ERR_LIMIT || (got >= 0 && tar_read_end(&r, &msg) == 0));
	tar_read_done(&r);
}

static int pack_archive_part(struct archive_reader *r, const struct archive_part *part)
{
	struct errmsg msg = { "" };
	struct buf out;
	int more = archive_reader_seek(r, part, &msg) < 0 ? ERR_CORRUPT : 1;

	buf_init(&out, PACKED_MAX);
	while (more > 0)
		more = archive_reader_pack(r, part, "top", &out, out.len + 1, &msg);
	tar_write_end(&out);
	if (more == 0 && !out.failed)
		require_top(buf_slice(&out));
	buf_done(&out);
	return more;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct extractor to = { .add = check_extracted_entry,
				      .write = ignore_extracted_data };
	struct errmsg msg = { "" };
	struct archive_reader r;
	struct arena a;

	arena_init(&a);
	archive_input = (struct slice){ (const char *)data, size };
	int err = archive_reader_open(&r, &a, read_archive_piece, &msg);

	if (err == 0)
		err = archive_reader_extract(&r, &to, &msg);
	for (uint32_t i = 0; err == 0 && i < r.index.parts.count; i++) {
		const struct archive_part *part = LIST_AT(&r.index.parts, struct archive_part, i);

		if (part->kind != ARCHIVE_OF_RELEASE)
			err = pack_archive_part(&r, part);
	}
	if (err == 0 && archive_reader_finish(&r, &msg) == 0)
		fuzz_require(!archive_input.len);
	archive_reader_done(&r);
	arena_done(&a);
	return 0;
}
