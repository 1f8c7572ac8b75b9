/* How the target of a volume's move handles the list of files that the source offers. */
#include <sys/stat.h>
#include "applets/daemon/transfer/copies/move_offer.h"
#include "base/err.h"
#include "golden.h"
#include "unit.h"

static const char stored_hash[SHA256_LEN] = "stored", new_hash[SHA256_LEN] = "new";
static const struct manifest_entry root = { { 0, S_IFDIR }, .name = { "data", 4 } };
static const struct manifest_entry idle = {
	{ 1, S_IFREG, [ENTRY_SIZE] = 5, [ENTRY_INODE] = 2, [ENTRY_STAMP] = 9 },
	.name = { "idle", 4 },
};
static struct buf offer, earlier;
static struct manifest_index base;
static struct move_offer_reader reader;

static bool has_stored_hash(void *context, struct slice hashes)
{
	(void)context;
	return memcmp(hashes.data, stored_hash, SHA256_LEN) == 0;
}

static void end_offers(void)
{
	move_offer_done(&reader);
	manifest_index_done(&base);
	buf_done(&offer);
	buf_done(&earlier);
}

static void put_record(enum move_offer_kind kind, struct manifest_entry e)
{
	buf_add_char(&offer, (char)kind);
	manifest_add(&offer, &e);
}

static void put_block_record(const char *hash)
{
	buf_add_char(&offer, MOVE_OFFER_BLOCK);
	buf_add(&offer, hash, SHA256_LEN);
}

/* Starts a test. The target's earlier copy has the file `idle` with this block, and the offer
 * begins with the volume's root folder. */
static void begin_offers(const char *hash)
{
	struct manifest_entry e = idle;

	e.data = (struct slice){ hash, SHA256_LEN };
	buf_init(&offer, MOVE_OFFER_MAX);
	buf_init(&earlier, MOVE_OFFER_MAX);
	buf_add_uint(&earlier, MANIFEST_HEAD, 1);
	manifest_add(&earlier, &root);
	manifest_add(&earlier, &e);
	put_record(MOVE_OFFER_ENTRY, root);
	unit_after_test(end_offers);
	CHECK_INT(manifest_index_init(&base, buf_slice(&earlier)), 0);
}

static int read_offer(struct slice bytes, size_t max)
{
	move_offer_done(&reader);
	reader = (struct move_offer_reader){ .base = &base, .has_blocks = has_stored_hash };
	move_offer_init(&reader, 1, max);
	return move_offer_take(&reader,
			       (struct slice){ unit_guard(bytes.data, bytes.len), bytes.len });
}

TEST(an_offer_has_its_golden_bytes_and_asks_only_for_new_blocks)
{
	struct manifest_entry busy = idle;

	busy.name = SLICE("busy");
	busy.numbers[ENTRY_INODE] = 3;
	busy.numbers[ENTRY_SIZE] = (uint64_t)3 * MANIFEST_BLOCK;
	begin_offers(stored_hash);
	put_record(MOVE_OFFER_QUESTION, idle);
	put_record(MOVE_OFFER_QUESTION, busy);
	put_block_record(stored_hash);
	put_block_record(new_hash);
	put_block_record(new_hash);
	put_record(MOVE_OFFER_ENTRY, busy);
	put_record(MOVE_OFFER_SAME, idle);
	const struct slice golden = golden_check("level-3/move.offer", buf_slice(&offer));
	int whole_count = 0;

	CHECK_INT(read_offer(golden, MOVE_OFFER_MAX), 0);
	CHECK(slice_equal(buf_slice(&reader.answer), SLICE("\0\1\0\1\0")));
	CHECK(slice_equal(buf_slice(&reader.wanted), (struct slice){ new_hash, SHA256_LEN }));
	CHECK_STR(reader.manifest.data + reader.manifest.len - SHA256_LEN, "stored");
	CHECK_INT(read_offer(golden, reader.manifest.len - 1), ERR_LIMIT);
	for (size_t n = 0; n <= golden.len; n++)
		whole_count += read_offer((struct slice){ golden.data, n }, MOVE_OFFER_MAX) == 0 &&
			       move_offer_is_whole(&reader);
	CHECK_INT(whole_count, 5); /* after each record but a block */
}

TEST(a_file_with_any_other_number_is_not_the_same)
{
	begin_offers(stored_hash);
	const size_t start = offer.len;

	for (int i = 0; i < ENTRY_NUMBERS; i++) {
		struct manifest_entry e = idle;

		e.numbers[i]++;
		offer.len = start;
		put_record(MOVE_OFFER_SAME, e);
		CHECK_INT(read_offer(buf_slice(&offer), MOVE_OFFER_MAX), ERR_CORRUPT);
	}
}

TEST(an_unchanged_file_that_is_a_volume_is_not_read_again)
{
	struct manifest_entry single = idle;

	begin_offers(stored_hash);
	single.name = SLICE("/srv/app.db");
	single.numbers[ENTRY_DEPTH] = 0;
	single.numbers[ENTRY_INODE] = 3;
	put_record(MOVE_OFFER_QUESTION, single);
	put_record(MOVE_OFFER_SAME, single);
	single.data = (struct slice){ stored_hash, SHA256_LEN };
	manifest_index_done(&base);
	manifest_add(&earlier, &single);
	CHECK_INT(manifest_index_init(&base, buf_slice(&earlier)), 0);
	CHECK_INT(read_offer(buf_slice(&offer), MOVE_OFFER_MAX), 0);
	CHECK(slice_equal(buf_slice(&reader.answer), SLICE("\0")));
}

TEST(a_file_whose_block_is_lost_is_read_again)
{
	begin_offers(new_hash);
	put_record(MOVE_OFFER_QUESTION, idle);
	CHECK_INT(read_offer(buf_slice(&offer), MOVE_OFFER_MAX), 0);
	CHECK(slice_is(buf_slice(&reader.answer), "\1"));
}
