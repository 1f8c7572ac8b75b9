/* Nodes compress only where that saves time, and limit the unpacked size of a worker's piece. */
#include "base/err.h"
#include "codec/gzip.h"
#include "applets/lib/engine/images/adaptive_gzip.h"
#include "unit.h"

enum { PIECES = 400, SOCKET_BYTES = 1 << 20, PLAIN_BYTES = PIECES * ADAPTIVE_GZIP_PIECE_MAX };

static char text[ADAPTIVE_GZIP_PIECE_MAX + 1];

struct trip {
	uint64_t took_us;
	int squeezed;
};

/* Simulates sending pieces that compression halves through a socket's buffer. The rates are in
 * bytes per µs. */
static struct trip send_over_link(uint64_t link_rate, uint64_t zlib_rate)
{
	uint64_t now_us = 0, drained_us = 0;
	struct trip trip = { 0 };
	struct adaptive_gzip gzip;

	adaptive_gzip_init(&gzip);
	for (int i = 0; i < PIECES; i++) {
		const bool is_squeezed = adaptive_gzip_piece(&gzip, &(struct slice){ text, 1 });
		const size_t size =
			is_squeezed ? ADAPTIVE_GZIP_PIECE_MAX / 2 : ADAPTIVE_GZIP_PIECE_MAX;
		const uint64_t used_us = is_squeezed ? ADAPTIVE_GZIP_PIECE_MAX / zlib_rate : 0;
		const uint64_t full_us = SOCKET_BYTES / link_rate;
		uint64_t waited_us = 0;

		now_us += used_us;
		drained_us = (drained_us > now_us ? drained_us : now_us) + size / link_rate;
		if (drained_us - now_us > full_us) /* Linux wakes a writer when a third is free */
			waited_us = drained_us - now_us - full_us * 2 / 3;
		now_us += waited_us;
		adaptive_gzip_note_sent(&gzip, size, used_us, waited_us);
		trip.squeezed += is_squeezed;
	}
	adaptive_gzip_done(&gzip);
	trip.took_us = drained_us;
	return trip;
}

TEST(on_a_slow_link_all_pieces_are_compressed)
{
	CHECK_INT(send_over_link(2, 30).squeezed, PIECES);
}

TEST(on_a_fast_link_only_the_first_pieces_are_compressed)
{
	const int squeezed = send_over_link(100, 30).squeezed;

	CHECK(squeezed > 16 && squeezed < 32);
}

/* Below 3 MB/s, the socket can run empty during one piece, which costs up to a quarter. */
TEST(on_no_link_does_compression_cost_more_than_a_moment)
{
	for (uint64_t link = 1; link < 2000; link *= 3) {
		for (uint64_t zlib = 3; zlib < 100; zlib *= 3)
			CHECK(send_over_link(link, zlib).took_us < PLAIN_BYTES / link + 300000);
	}
}

TEST(compressed_pieces_arrive_whole_between_plain_ones)
{
	struct adaptive_gzip sender, receiver;
	uint32_t noise = 1;

	adaptive_gzip_init(&sender);
	adaptive_gzip_init(&receiver);
	for (int i = 0; i < 6; i++) {
		const struct slice plain = { text, i < 4 ? ADAPTIVE_GZIP_PIECE_MAX : 1 };
		struct slice piece = plain;

		for (size_t n = 0; n < plain.len; n++, noise = noise * 1664525 + 1013904223)
			text[n] = (char)(noise >> (i ? 24 : 30));
		CHECK_INT(adaptive_gzip_piece(&sender, &piece), i != 2);
		CHECK(i || piece.len < plain.len / 2);
		CHECK(i == 2 || adaptive_gzip_undo(&receiver, plain.len, &piece) == 0);
		CHECK(slice_equal(piece, plain));
		adaptive_gzip_note_sent(&sender, 0, i == 1 ? 2000000 : 0, 1000000);
	}
	adaptive_gzip_done(&sender);
	adaptive_gzip_done(&receiver);
}

static int undo_forged_piece(size_t size, size_t max, const char *junk)
{
	struct gzip *g = gzip_new(GZIP_QUICK);
	struct adaptive_gzip gzip;
	struct buf packed;

	buf_init(&packed, 2 * sizeof(text));
	gzip_feed(g, (struct slice){ text, size }, 0, &packed);
	buf_add_str(&packed, junk);
	struct slice piece = buf_slice(&packed);

	adaptive_gzip_init(&gzip);
	const int err = adaptive_gzip_undo(&gzip, max, &piece);

	adaptive_gzip_done(&gzip);
	buf_done(&packed);
	gzip_free(g);
	return err;
}

TEST(a_piece_that_is_damaged_or_unpacks_too_far_is_refused)
{
	CHECK_INT(undo_forged_piece(100, 100, ""), 0);
	CHECK_INT(undo_forged_piece(100, 100, "\xff\xff"), ERR_CORRUPT);
	CHECK_INT(undo_forged_piece(101, 100, ""), ERR_CORRUPT);
	CHECK_INT(undo_forged_piece(sizeof(text), SIZE_MAX, ""), ERR_CORRUPT);
}
