/* Tests of images/layer_check.h and images/manifest_chain.h. The lab that uses
 * tests/lab/images/false_engine.py tests them with real nodes. */
#include "codec/gzip.h"
#include "codec/tar.h"
#include "applets/lib/engine/images/image_export.h"
#include "applets/lib/engine/images/layer_check.h"
#include "applets/lib/engine/images/manifest_chain.h"
#include "unit.h"

#define ZSTD_BLOB "\x28\xb5\x2f\xfd and its frames"

enum { MB = 1 << 20, BLOB_MAX = 80 * MB };

static struct arena arena;
static struct errmsg why;
static uint64_t unpacked;

static void end_layer_test(void)
{
	arena_done(&arena);
}

static void begin_layer_test(void)
{
	arena_init(&arena);
	unit_after_test(end_layer_test);
}

static struct slice keep_and_free(struct buf *b)
{
	const struct slice kept = arena_copy(&arena, buf_slice(b));

	buf_done(b);
	return kept;
}

static struct slice join_bytes(struct slice a, struct slice b)
{
	struct buf both;

	buf_init(&both, BLOB_MAX);
	buf_add_slice(&both, a);
	buf_add_slice(&both, b);
	return keep_and_free(&both);
}

static struct slice zeros_of(size_t n)
{
	return (struct slice){ arena_new(&arena, n), n };
}

static struct slice head_of_file(const char *name, uint64_t size)
{
	struct buf b;

	buf_init(&b, BLOB_MAX);
	tar_write_head(&b, &(struct tar_entry){ .path = slice_of(name), .size = size });
	return keep_and_free(&b);
}

/* Returns a tar archive with one file of zeros. `size` is a multiple of TAR_BLOCK. */
static struct slice archive_of(const char *name, size_t size)
{
	return join_bytes(head_of_file(name, size), zeros_of(size + 2 * (size_t)TAR_BLOCK));
}

/* Returns a header block, and the content in whole blocks. `size` is the header's size field,
 * verbatim. */
static struct slice raw_entry(char type, const char *name, struct slice size, const char *content)
{
	char *block = arena_new(&arena, TAR_BLOCK);
	unsigned sum = 0;

	memcpy(block, name, strlen(name) + 1);
	memcpy(block + 124, size.data, size.len);
	memset(block + 148, ' ', 8);
	block[156] = type;
	for (int at = 0; at < TAR_BLOCK; at++)
		sum += (uint8_t)block[at];
	memcpy(block + 148, arena_printf(&arena, "%06o", sum), 7);
	return join_bytes(join_bytes((struct slice){ block, TAR_BLOCK }, slice_of(content)),
			  zeros_of(-strlen(content) % TAR_BLOCK));
}

static struct slice plain_entry(char type, const char *name, const char *content)
{
	return raw_entry(type, name, slice_of(arena_printf(&arena, "%zo", strlen(content))),
			 content);
}

static struct slice gzip_of(struct slice bytes)
{
	struct gzip *g = gzip_new(GZIP_THOROUGH);
	struct buf b;

	buf_init(&b, BLOB_MAX);
	gzip_feed(g, bytes, 1, &b);
	gzip_free(g);
	return keep_and_free(&b);
}

static struct image_layer layer_of(struct slice blob, struct slice tar)
{
	return (struct image_layer){
		.diff_id = image_offer_digest(&arena, tar),
		.blob = { .digest = image_offer_digest(&arena, blob), .size = blob.len },
	};
}

static int check_split(struct image_layer l, struct slice blob, size_t split)
{
	struct slice parts[] = { { blob.data, split }, slice_skip(blob, split) };
	struct layer_check *c = layer_check_new(&l);
	int result = 0;

	for (int i = 0; i < 2 && result == 0; i++) {
		for (result = 1; result == 1;)
			result = layer_check_next(c, &parts[i], &why);
	}
	unpacked = layer_check_unpacked(c);
	layer_check_free(c);
	return result;
}

static int check_blob(struct slice blob, struct slice tar)
{
	return check_split(layer_of(blob, tar), blob, blob.len);
}

TEST(an_honest_layer_passes_wherever_it_is_split)
{
	begin_layer_test();
	const struct slice tar = archive_of("a", TAR_BLOCK);
	const struct slice members =
		join_bytes(gzip_of((struct slice){ tar.data, 700 }), gzip_of(slice_skip(tar, 700)));
	const struct slice blobs[] = { tar, gzip_of(tar), members };

	for (size_t i = 0; i < sizeof(blobs) / sizeof(*blobs); i++) {
		const struct image_layer l = layer_of(blobs[i], tar);

		for (size_t split = 4; split <= blobs[i].len; split++) {
			CHECK_INT(check_split(l, blobs[i], split), 0);
			CHECK_INT(unpacked, 4096);
		}
	}
}

TEST(an_empty_layer_passes_and_so_does_one_that_ends_with_a_step)
{
	begin_layer_test();
	const struct slice tars[] = { SLICE(""), zeros_of(2 * (size_t)TAR_BLOCK),
				      archive_of("a", MB - 3 * TAR_BLOCK) };

	for (size_t i = 0; i < sizeof(tars) / sizeof(*tars); i++) {
		CHECK_INT(check_blob(tars[i], tars[i]), 0);
		CHECK_INT(check_blob(gzip_of(tars[i]), tars[i]), 0);
		CHECK_INT(unpacked, tars[i].len);
	}
}

TEST(a_layer_with_another_diff_id_or_digest_is_refused)
{
	begin_layer_test();
	const struct slice tar = archive_of("a", 0), junk = archive_of("b", 0);
	struct image_layer l = layer_of(gzip_of(junk), tar);

	CHECK_INT(check_blob(junk, tar), ERR_CORRUPT);
	CHECK_INT(check_blob(gzip_of(junk), tar), ERR_CORRUPT);
	CHECK_STR(why.text, "has the wrong digest");
	l.blob.size = gzip_of(tar).len;
	CHECK_INT(check_split(l, gzip_of(tar), 4), ERR_CORRUPT);
	l.blob.digest = "";
	CHECK_INT(check_split(l, gzip_of(tar), 4), 0);
}

TEST(a_layer_with_a_cut_or_continued_gzip_stream_is_refused)
{
	begin_layer_test();
	const struct slice tar = archive_of("a", 0), blob = gzip_of(tar);

	CHECK_INT(check_blob((struct slice){ blob.data, blob.len - 1 }, tar), ERR_CORRUPT);
	CHECK_INT(check_blob(join_bytes(blob, SLICE("junk")), tar), ERR_CORRUPT);
	CHECK_STR(why.text, "is damaged");
}

TEST(a_layer_that_an_engine_would_decompress_further_is_refused_despite_its_diff_id)
{
	static const char *const starts[] = { "BZh9", "\3757zXZ", "\x28\xb5\x2f\xfd",
					      "\x5a\x2a\x4d\x18", "\x1f\x8b\x08." };

	begin_layer_test();
	for (size_t i = 0; i < sizeof(starts) / sizeof(*starts); i++) {
		const struct slice tar = plain_entry('0', starts[i], "");

		CHECK_INT(check_blob(gzip_of(tar), tar), ERR_CORRUPT);
		CHECK_STR(why.text, "is not a valid tar archive");
	}
}

TEST(a_bomb_is_refused_at_its_files_header)
{
	begin_layer_test();
	const struct slice bomb = head_of_file("a", UINT64_C(10) << 30);
	const struct slice large = head_of_file("a", UINT64_C(3) << 30);
	struct image_layer l = layer_of(gzip_of(bomb), bomb);

	l.blob.size = 10 * (uint64_t)MB;
	CHECK_INT(check_split(l, gzip_of(bomb), 4), ERR_LIMIT);
	CHECK_STR(why.text, "unpacks from 10 MB to at least 10240 MB");
	CHECK_INT(check_split(l, gzip_of(large), 4), 0);
	CHECK_INT(unpacked, UINT64_C(3) << 30);
	l.blob.size = UINT64_C(1) << 30;
	CHECK_INT(check_split(l, gzip_of(bomb), 4), 0);
}

/* A file of 1 TB that is all hole. */
static struct slice sparse_bomb(const char *name)
{
	const char *records = "22 GNU.sparse.major=1\n22 GNU.sparse.minor=0\n"
			      "37 GNU.sparse.realsize=1099511627776\n";

	return join_bytes(plain_entry('x', "pax", records),
			  raw_entry('0', name, SLICE("1000"), "0\n"));
}

TEST(a_layer_passes_with_what_the_engines_ignore)
{
	begin_layer_test();
	const struct slice tars[] = {
		join_bytes(archive_of("a", 0), archive_of("stargz.index.json", TAR_BLOCK)),
		join_bytes(plain_entry('x', "pax", "35 SCHILY.acl.access=group:adm:r-x\n"),
			   archive_of("journal", 0)),
		join_bytes(plain_entry('5', "", ""), archive_of("a", 0)),
	};

	for (size_t i = 0; i < sizeof(tars) / sizeof(*tars); i++)
		CHECK_INT(check_blob(gzip_of(tars[i]), tars[i]), 0);
}

TEST(a_sparse_bomb_is_refused_wherever_an_engine_would_find_it)
{
	begin_layer_test();
	const struct slice size = plain_entry('x', "pax", "13 size=2048\n");
	const struct slice file = plain_entry('0', "a", "");
	const struct slice covers[] = {
		SLICE(""),
		join_bytes(plain_entry('g', "pax", "13 size=2048\n"), file),
		join_bytes(join_bytes(size, plain_entry('x', "pax", "11 mtime=1\n")), file),
		join_bytes(join_bytes(size, plain_entry('g', "pax", "11 mtime=1\n")), file),
		raw_entry('\0', "d/", SLICE("4000"), ""),
	};
	const struct slice hidden =
		join_bytes(raw_entry('0', "a",
				     (struct slice){ "\0"
						     "1000",
						     5 },
				     ""),
			   join_bytes(raw_entry('0', "b", SLICE("4000"), ""), sparse_bomb("c")));

	for (size_t i = 0; i < sizeof(covers) / sizeof(*covers); i++) {
		const struct slice tar = join_bytes(covers[i], sparse_bomb("c"));

		CHECK_INT(check_blob(tar, tar), ERR_LIMIT);
	}
	CHECK_INT(check_blob(sparse_bomb("c/"), sparse_bomb("c/")), ERR_LIMIT);
	CHECK_INT(check_blob(hidden, hidden), ERR_CORRUPT);
}

TEST(each_folder_of_a_layer_counts_once_even_without_an_entry)
{
	begin_layer_test();
	const struct slice tar = join_bytes(
		join_bytes(plain_entry('5', "a", ""), plain_entry('0', "a/b/c/1", "")),
		join_bytes(plain_entry('0', "a/b/c/2", ""), plain_entry('0', "a/d/3", "")));

	CHECK_INT(check_blob(tar, tar), 0);
	CHECK_INT(unpacked, 4 * 4096);
}

TEST(a_layer_of_endless_zeros_is_refused_early)
{
	begin_layer_test();
	const struct slice member = gzip_of(zeros_of(MB));
	struct slice blob = SLICE("");

	for (int i = 0; i < 70; i++)
		blob = join_bytes(blob, member);
	CHECK_INT(check_blob(blob, SLICE("")), ERR_CORRUPT);
	CHECK_STR(why.text, "is not a valid tar archive");
	CHECK(unpacked < 65 * (uint64_t)MB);
}

TEST(a_zstd_layer_needs_its_trusted_digest)
{
	begin_layer_test();
	const struct slice blob = SLICE(ZSTD_BLOB);
	struct image_layer l = layer_of(blob, SLICE("unknown"));

	CHECK_INT(check_split(l, blob, 4), ERR_UNSUPPORTED);
	l.trusted_digest = l.diff_id;
	CHECK_INT(check_split(l, blob, 4), ERR_CORRUPT);
	l.trusted_digest = l.blob.digest;
	CHECK_INT(check_split(l, blob, 4), 0);
}

/* ---- manifests ---- */

static const char *digest_of_text(const char *text)
{
	return image_offer_digest(&arena, slice_of(text));
}

static const char *manifest_of(const char *config, const char *layer)
{
	return arena_printf(&arena,
			    "{\"config\":{\"digest\":\"%s\"},\"layers\":[{\"digest\":\"%s\"}]}",
			    config, layer);
}

static struct image_offer offer_of_one_layer(void)
{
	struct image_offer o;

	(void)image_offer_init(&arena, SLICE("{\"rootfs\":{\"diff_ids\":[\"d\"]}}"), &o, &why);
	return o;
}

static const char *trusted_by(const char *root, const char **texts, uint32_t count)
{
	struct image_offer o = offer_of_one_layer();

	o.manifests = (struct strings){ texts, count };
	manifest_chain_follow(&arena, &o, root);
	return o.layers[0].trusted_digest ? o.layers[0].trusted_digest : "none";
}

/* Returns the offer of a sender whose engine has loaded o, and sets that manifest's digest. */
static struct image_offer offer_again(struct image_offer o, struct slice blob, const char **id)
{
	const char *file = arena_printf(&arena, "blobs/sha256/%s",
					image_offer_digest(&arena, blob) + strlen("sha256:"));
	const char *list =
		arena_printf(&arena, "[{\"Config\":\"blobs/sha256/%s\",\"Layers\":[\"%s\"]}]",
			     o.digest + strlen("sha256:"), file);
	struct image_export x;
	struct buf archive;

	buf_init(&archive, BLOB_MAX);
	buf_add_slice(&archive, plain_entry('0', file, arena_str(&arena, blob)));
	buf_add_slice(&archive, plain_entry('0', "manifest.json", list));
	o.needs_layout = 1;
	image_offer_pack_end(&arena, &o, &archive);
	image_export_init(&x, &arena);
	if (image_export_feed(&x, keep_and_free(&archive), &why) == 0 &&
	    image_export_end(&x, &o, &why) == 0)
		image_export_add_manifests(&x, &o);
	image_export_done(&x);
	*id = o.manifests.count ? digest_of_text(o.manifests.items[0]) : NULL;
	return o;
}

TEST(a_receiver_of_a_zstd_layer_can_show_the_senders_manifests_and_its_own)
{
	begin_layer_test();
	struct image_offer o = offer_of_one_layer();
	const char *blob = digest_of_text(ZSTD_BLOB), *first = manifest_of(o.digest, blob), *id;

	o.layers[0].blob.digest = blob;
	o.manifests = (struct strings){ &first, 1 };
	o = offer_again(o, SLICE(ZSTD_BLOB), &id);
	CHECK_INT(o.manifests.count, 2);
	CHECK_STR(trusted_by(digest_of_text(first), o.manifests.items, 2), blob);
	CHECK_STR(trusted_by(id, o.manifests.items, 2), blob);
}

TEST(only_manifests_below_the_trusted_digest_give_a_layer_its_digest)
{
	begin_layer_test();
	const char *config = offer_of_one_layer().digest;
	const char *right = manifest_of(config, "right"), *forged = manifest_of(config, "forged");
	const char *foreign = manifest_of("another platform's", "foreign");
	const char *index = arena_printf(
		&arena, "{\"manifests\":[{\"digest\":\"%s\"},{},{\"digest\":\"%s\"},{}]}",
		digest_of_text(foreign), digest_of_text(right));
	const char *texts[] = { forged, foreign, index, right };

	CHECK_STR(trusted_by(digest_of_text(right), texts, 4), "right");
	CHECK_STR(trusted_by(digest_of_text(index), texts, 4), "right");
	CHECK_STR(trusted_by(digest_of_text(index), texts, 3), "none");
	CHECK_STR(trusted_by(digest_of_text(foreign), texts, 4), "none");
	CHECK_STR(trusted_by(config, texts, 4), "none");
	CHECK_STR(trusted_by(NULL, texts, 4), "none");
}
