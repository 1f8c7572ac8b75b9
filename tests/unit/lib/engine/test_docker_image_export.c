/* Tests of images/image_export.h and images/image_offer.h; tests/lab/images has real engines. */
#include "applets/lib/engine/images/image_export.h"
#include "unit.h"

#define THREE_LAYERS "{\"rootfs\":{\"diff_ids\":[\"sha256:01\",\"sha256:02\",\"sha256:01\"]}}"

static struct {
	struct arena arena;
	struct buf tar;
	struct image_export x;
	struct image_offer offer;
	struct errmsg why;
} reading;

static void add_exported(const char *name, struct slice content)
{
	tar_write_head(&reading.tar,
		       &(struct tar_entry){ .path = slice_of(name), .size = content.len });
	buf_add_slice(&reading.tar, content);
	tar_write_padding(&reading.tar, content.len);
}

/* Writes an export. The first layer has `first_bytes` zeros, and occurs twice. The second layer
 * ends like the gzip of 258 bytes. */
static void write_export(size_t first_bytes, const char *second_name)
{
	arena_init(&reading.arena);
	buf_init(&reading.tar, 2 * (size_t)IMAGE_EXPORT_KEPT_MAX);
	image_export_init(&reading.x, &reading.arena);
	add_exported("a", (struct slice){ arena_new(&reading.arena, first_bytes), first_bytes });
	add_exported(second_name, SLICE("\x1f\x8b\x08...\x02\x01\0\0"));
	tar_write_head(&reading.tar,
		       &(struct tar_entry){ TAR_SYMLINK, SLICE("l/a"), .link = SLICE("../a") });
	add_exported("c", SLICE(THREE_LAYERS));
	add_exported("manifest.json",
		     SLICE("[{\"Config\":\"c\",\"Layers\":[\"a\",\"blobs/sha256/ff\",\"l/a\"]}]"));
	tar_write_end(&reading.tar);
}

static int read_export(size_t split)
{
	image_export_done(&reading.x);
	image_export_init(&reading.x, &reading.arena);
	int err = image_export_feed(&reading.x, (struct slice){ reading.tar.data, split },
				    &reading.why);

	if (err == 0)
		err = image_export_feed(&reading.x, slice_skip(buf_slice(&reading.tar), split),
					&reading.why);
	return err < 0 ? err : image_export_end(&reading.x, &reading.offer, &reading.why);
}

static void end_reading(void)
{
	image_export_done(&reading.x);
	buf_done(&reading.tar);
	arena_done(&reading.arena);
}

/* Returns the bytes of all pieces, or -1 if they need more than `in`. */
static long count_picked_bytes(struct slice in)
{
	struct image_picker picker = { .offer = &reading.offer };
	struct image_piece piece = { 0 };
	int pick = IMAGE_PICK_PIECE;
	long sum = 0;

	tar_read_init(&picker.tar);
	for (; pick == IMAGE_PICK_PIECE;
	     pick = image_export_pick(&picker, &in, &piece, &reading.why))
		sum += (long)piece.data.len;
	tar_read_done(&picker.tar);
	return pick == IMAGE_PICK_DONE ? sum : -1;
}

TEST(an_image_export_is_described_wherever_it_is_split)
{
	write_export(5, "blobs/sha256/ff");
	for (size_t split = 0; split < reading.tar.len; split++) {
		CHECK_INT(read_export(split), 0);
		const struct image_layer *l = reading.offer.layers;

		CHECK(l[0].blob.packing == IMAGE_PLAIN && l[0].blob.unpacked == 5);
		CHECK(l[1].blob.packing == IMAGE_GZIP && l[1].blob.unpacked == 258);
		CHECK_STR(l[1].blob.digest, "sha256:ff");
		CHECK_STR(l[2].blob.digest, "sha256:01");
	}
	end_reading();
}

TEST(only_a_large_layer_needs_a_second_image_export_and_travels_once)
{
	write_export(IMAGE_EXPORT_KEPT_MAX, "blobs/sha256/ff");
	CHECK_INT(read_export(0), 0);
	reading.offer.layers[1].travels = 1;
	CHECK_INT(count_picked_bytes(SLICE("")), 10);
	reading.offer.layers[0].travels = reading.offer.layers[2].travels = 1;
	CHECK_INT(count_picked_bytes(SLICE("")), -1);
	CHECK_INT(count_picked_bytes(buf_slice(&reading.tar)), IMAGE_EXPORT_KEPT_MAX + 10);
	end_reading();
}

TEST(an_image_export_without_a_layer_or_its_end_or_with_too_many_files_is_refused)
{
	write_export(5, "other");
	CHECK_INT(read_export(0), ERR_CORRUPT);
	CHECK(strstr(reading.why.text, "lacks sha256:02") != NULL);
	reading.tar.len = TAR_BLOCK + 1;
	CHECK_INT(read_export(0), ERR_CORRUPT);
	CHECK(strstr(reading.why.text, "only a part") != NULL);
	buf_reset(&reading.tar);
	for (int i = 0; i <= IMAGE_EXPORT_FILES_MAX; i++)
		add_exported("a", SLICE(""));
	CHECK_INT(read_export(0), ERR_LIMIT);
	end_reading();
}

static int adopt_own_offer(struct image_offer written)
{
	const struct json *root = NULL;
	struct json_writer w;

	buf_reset(&reading.tar);
	json_begin(&w, &reading.tar);
	image_offer_write(&w, &written);
	(void)json_parse(&reading.arena, buf_slice(&reading.tar), &root, NULL);
	return image_offer_adopt(&reading.arena, root, &reading.offer, &reading.why);
}

TEST(an_offer_must_fit_its_image_export_and_the_limits)
{
	write_export(5, "blobs/sha256/ff");
	CHECK_INT(read_export(0), 0);
	struct image_offer shorter = reading.offer;

	shorter.count--;
	CHECK_INT(adopt_own_offer(reading.offer), 0);
	CHECK_INT(adopt_own_offer(shorter), ERR_CORRUPT);
	reading.offer.layers[0].blob.size = IMAGE_LAYER_MAX + 1;
	CHECK_INT(adopt_own_offer(reading.offer), ERR_CORRUPT);
	end_reading();
}

TEST(an_offer_needs_room_to_unpack_a_reused_layer_above_a_changed_one)
{
	struct image_layer layers[] = {
		{ .blob = { .size = 1, .unpacked = 2 } },
		{ .blob = { .size = 10, .unpacked = 20 }, .travels = 1 },
		{ .blob = { .size = 100, .unpacked = 200 } },
	};
	const struct image_offer offer = { .layers = layers, .count = 3, .common = 1 };

	CHECK_INT(image_offer_totals(&offer).size, 10);
	CHECK_INT(image_offer_totals(&offer).unpacked, 220);
}
