/* The archive of `compose save`: its bytes, and that the reader notices each damage. */
#include "applets/stack/compose/archive/archive_reader.h"
#include "golden.h"
#include "unit.h"

#define GOLDEN_ARCHIVE "level-8/project.tar"

static struct archive_part parts[] = {
	{ ARCHIVE_OF_RELEASE, "./static", .path = "files/static" },
	{ ARCHIVE_OF_IMAGE, "shop-web:latest", "images/web", .id = "sha256:01",
	  .users = { (const char *[]){ "web" }, 1 } },
	{ ARCHIVE_OF_DUMP, "db", .path = "dumps/db" },
	{ ARCHIVE_OF_VOLUME, "db:/data", "anonymous/db.data", "db", "/data", .slot = 1 },
	{ ARCHIVE_OF_FOLDER, "./static/uploads", .path = "files/static/uploads" },
	{ ARCHIVE_OF_FILE, "./note", "files/note", "web", .target = "/note" },
};
static struct archive_payload secret = { "password", "shop_password", .has_value = 0 };
static const struct archive_index sample = {
	ARCHIVE_FORMAT,
	{ "shop", .saved_at = 1800000000000000000 },
	{ parts, sizeof(parts) / sizeof(*parts) },
	.secrets = { &secret, 1 },
};

static struct arena arena;
static struct buf bytes;
static struct slice input;
static struct errmsg msg;

static void end_archive_test(void)
{
	buf_done(&bytes);
	arena_done(&arena);
}

static void begin_archive_test(void)
{
	arena_init(&arena);
	buf_init(&bytes, ARCHIVE_INDEX_MAX);
	unit_after_test(end_archive_test);
}

static int keep_bytes(struct slice piece, struct errmsg *unused)
{
	(void)unused;
	buf_add_slice(&bytes, piece);
	return 0;
}

static int give_bytes(size_t max, struct slice *piece, struct errmsg *unused)
{
	enum { PIECE_BYTES = 333 };

	(void)max, (void)unused;
	*piece = (struct slice){ input.data, input.len < PIECE_BYTES ? input.len : PIECE_BYTES };
	input = slice_skip(input, piece->len);
	return 0;
}

/* `names` is separated by blanks. A folder's name ends with a slash, and a file contains its own
 * name. */
static int feed_source(struct archive_writer *w, uint32_t count, const char *names)
{
	struct buf tar;

	buf_init(&tar, ARCHIVE_INDEX_MAX);
	for (struct slice rest = slice_of(names); rest.len;) {
		const struct slice name = slice_cut(&rest, ' ');
		const bool is_file = name.data[name.len - 1] != '/';
		const struct tar_entry e = { is_file ? TAR_FILE : TAR_FOLDER, name, .mode = 0750,
					     .uid = 70, .size = is_file ? name.len : 0 };

		tar_write_head(&tar, &e);
		buf_add(&tar, name.data, e.size);
		tar_write_padding(&tar, e.size);
	}
	tar_write_end(&tar);
	archive_writer_begin_source(w, count);
	const int err = archive_writer_feed(w, buf_slice(&tar), &msg);

	buf_done(&tar);
	return err < 0 ? err : archive_writer_end_source(w, &msg);
}

static int add_text(struct archive_writer *w, const char *path, const char *text)
{
	return archive_writer_add(w, (struct tar_entry){ TAR_FILE, slice_of(path), .mode = 0600 },
				  slice_of(text), &msg);
}

static bool write_sample(const char *data)
{
	struct archive_writer w;

	archive_writer_init(&w, &sample, keep_bytes);
	const bool is_written =
		archive_writer_add_index(&w, &msg) == 0 &&
		add_text(&w, ARCHIVE_COMPOSE_FILE, "name: shop\n") == 0 &&
		feed_source(&w, 1, "./ ./logo ./uploads/ ./uploads/old") == 0 &&
		archive_writer_add_top(&w, &msg) == 0 && feed_source(&w, 0, "manifest.json") == 0 &&
		archive_writer_add_top(&w, &msg) == 0 &&
		add_text(&w, "dumps/db/00000001", "one ") == 0 &&
		add_text(&w, "dumps/db/00000002", "two") == 0 && feed_source(&w, 3, data) == 0 &&
		archive_writer_finish(&w, &msg) == 0;

	archive_writer_done(&w);
	return is_written;
}

/* Reads the archive to its end. `contents` receives the contents of the files in the part with that
 * index. */
static int read_sample(struct slice archive, uint32_t index, struct buf *contents)
{
	struct archive_reader r;

	input = archive;
	int err = archive_reader_open(&r, &arena, give_bytes, &msg);

	if (err == 0 && contents) {
		const struct archive_part *part =
			LIST_AT(&r.index.parts, struct archive_part, index);

		err = archive_reader_seek(&r, part, &msg);
		if (err == 0)
			err = archive_reader_pack(&r, part, nullptr, contents, SIZE_MAX, &msg);
	}
	if (err == 0)
		err = archive_reader_finish(&r, &msg);
	archive_reader_done(&r);
	return err;
}

TEST(a_projects_archive_has_the_golden_bytes)
{
	begin_archive_test();
	CHECK(write_sample("./ ./rows ./ ./new note"));
	(void)golden_check(GOLDEN_ARCHIVE, buf_slice(&bytes));
}

TEST(each_part_of_the_golden_archive_has_its_own_files)
{
	static const char *const wanted[] = { "./logo", "manifest.json", "one two",
					      "./rows", "./new",	 "note" };

	begin_archive_test();
	for (uint32_t i = 0; i < sample.parts.count; i++) {
		buf_reset(&bytes);
		CHECK_INT(read_sample(golden_read(GOLDEN_ARCHIVE), i, &bytes), 0);
		CHECK(slice_is(buf_slice(&bytes), wanted[i]));
	}
}

TEST(an_export_with_other_volumes_than_the_index_has_is_refused)
{
	begin_archive_test();
	CHECK(!write_sample("./ ./rows ./ ./new"));
	CHECK(!write_sample("./ ./ note more"));
	CHECK(!write_sample("./ ./ ./"));
}

TEST(each_truncation_of_a_projects_archive_is_noticed)
{
	const struct slice whole = golden_read(GOLDEN_ARCHIVE);

	begin_archive_test();
	CHECK(whole.len > 0);
	for (size_t len = 0; len + (size_t)2 * TAR_BLOCK <= whole.len; len += 64)
		CHECK(read_sample((struct slice){ whole.data, len }, 0, nullptr) < 0);
}

TEST(a_changed_bit_before_the_checksums_end_is_noticed)
{
	enum { TAIL_BYTES = 3 * TAR_BLOCK - ARCHIVE_CHECKSUM_LEN }; /* padding, and the end */

	begin_archive_test();
	buf_add_slice(&bytes, golden_read(GOLDEN_ARCHIVE));
	CHECK(bytes.len > TAIL_BYTES);
	for (size_t at = 0; at < bytes.len - TAIL_BYTES; at += 7) {
		bytes.data[at] ^= 4;
		CHECK(read_sample(buf_slice(&bytes), 0, nullptr) < 0);
		bytes.data[at] ^= 4;
	}
}

static int parse_index_with_path(const char *path)
{
	const char *text = arena_printf(&arena,
					"{\"Format\":1,\"Origin\":{\"Project\":\"p\"},\"Parts\":["
					"{\"Kind\":\"file\",\"Name\":\"x\",\"Path\":\"%s\"}]}",
					path);

	return archive_index_parse(&arena, slice_of(text), &(struct archive_index){}, &msg);
}

TEST(an_index_of_a_later_format_or_with_a_path_that_leads_out_is_refused)
{
	static const char *const paths[] = { "../x", "/etc", "files/../..", "files//x", "" };
	struct archive_index index;

	begin_archive_test();
	CHECK_INT(archive_index_parse(&arena, SLICE("{\"Format\":2}"), &index, &msg),
		  ERR_UNSUPPORTED);
	CHECK_INT(parse_index_with_path("files/x"), 0);
	for (size_t i = 0; i < sizeof(paths) / sizeof(*paths); i++)
		CHECK_INT(parse_index_with_path(paths[i]), ERR_CORRUPT);
}
