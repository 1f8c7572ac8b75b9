/* An HTTP/2 server stops each flood of frames with its own budget, whatever limits nghttp2 has, and
 * lets busy clients continue. The clock stands still, so only responses and data refill the
 * budget. */
#include "applets/lb/http/http2.h"
#include "base/err.h"
#include "unit.h"

enum frame_type {
	FRAME_DATA = 0,
	FRAME_HEADERS = 1,
	FRAME_PRIORITY = 2,
	FRAME_RESET = 3,
	FRAME_SETTINGS = 4,
	FRAME_PING = 6,
	FRAME_WINDOW_UPDATE = 8,
	FRAME_CONTINUATION = 9,
	FRAME_ALTSVC = 10,
	FRAME_ORIGIN = 12,
	FRAME_PRIORITY_UPDATE = 16,
	FRAME_UNKNOWN = 200,
};
enum { END_STREAM = 1, END_HEADERS = 4, PADDED = 8 };
enum {
	OPEN_STREAM = 1, /* a stream with an unfinished upload */
	CLOSED_STREAM = 3,
	FIRST_NEW_STREAM = 5,
	ROUNDS_MAX = 2 * HTTP2_BUDGET,
	UNREAD_MAX = 64 << 10, /* bytes of answers that may wait for a client that does not read */
};

/* POST / by http at the authority "a", from the static table of HPACK. */
#define REQUEST SLICE("\x83\x86\x84\x01\x01\x61")
#define CANCEL	SLICE("\0\0\0\x08")

static struct {
	struct http2_shared shared;
	struct http2 *server;
	struct buf in, out;
	size_t held;
} flood;

static void ignore_flood_wake(void *context)
{
	(void)context;
}

static void add_flood_frame(enum frame_type type, unsigned flags, uint32_t stream,
			    struct slice payload)
{
	const uint8_t head[] = { 0, (uint8_t)(payload.len >> 8), (uint8_t)payload.len,
				 (uint8_t)type, (uint8_t)flags };

	buf_add(&flood.in, head, sizeof(head));
	buf_add_uint(&flood.in, 4, __builtin_bswap32(stream));
	buf_add_slice(&flood.in, payload);
}

/* Feeds the frames in pieces of that size. */
static int feed_flood_frames(size_t piece)
{
	int err = 0;

	for (size_t at = 0; at < flood.in.len && err == 0; at += piece) {
		const size_t left = flood.in.len - at;

		err = http2_feed(flood.server,
				 (struct slice){ flood.in.data + at, left < piece ? left : piece },
				 0);
	}
	buf_reset(&flood.in);
	return err;
}

/* Returns the number of bytes that have waited for the client. */
static size_t read_flood_answers(void)
{
	buf_reset(&flood.out);
	(void)http2_produce(flood.server, &flood.out, SIZE_MAX); /* only the output matters */
	return flood.out.len;
}

static void end_flood_test(void)
{
	if (!flood.server)
		return;
	http2_free(flood.server, ERR_UNAVAILABLE);
	http2_shared_done(&flood.shared);
	buf_done(&flood.in);
	buf_done(&flood.out);
	flood.server = nullptr;
}

static void begin_flood_test(void)
{
	end_flood_test();
	flood.shared = (struct http2_shared){ .held = &flood.held };
	flood.server = http2_new(&(struct http2_config){ .shared = &flood.shared,
							 .wake = ignore_flood_wake,
							 .streams_max = HTTP2_STREAMS_MAX,
							 .is_server = 1 });
	buf_init(&flood.in, SIZE_MAX / 2);
	buf_init(&flood.out, SIZE_MAX / 2);
	buf_add_str(&flood.in, HTTP2_PREFACE "SM\r\n\r\n");
	add_flood_frame(FRAME_SETTINGS, 0, 0, SLICE(""));
	add_flood_frame(FRAME_HEADERS, END_HEADERS, OPEN_STREAM, REQUEST);
	add_flood_frame(FRAME_HEADERS, END_HEADERS, CLOSED_STREAM, REQUEST);
	add_flood_frame(FRAME_RESET, 0, CLOSED_STREAM, CANCEL);
	CHECK_INT(feed_flood_frames(1), 0);
	CHECK(read_flood_answers() > 0);
}

/* One frame of a flood. The stream NEW stands for a new stream in each round. */
#define NEW UINT32_MAX
struct flood_frame {
	enum frame_type type;
	unsigned flags;
	uint32_t stream;
	struct slice payload;
	uint32_t times; /* 0 ends the list */
};

struct flood_kind {
	const char *name;
	struct flood_frame first; /* is sent once */
	struct flood_frame round[3];
};

static void add_flood_frames(const struct flood_frame *f, uint32_t round)
{
	for (uint32_t i = 0; i < f->times; i++)
		add_flood_frame(f->type, f->flags,
				f->stream == NEW ? FIRST_NEW_STREAM + 2 * round : f->stream,
				f->payload);
}

/* Returns "" if the server stops the flood in time and with few answers waiting, or else the
 * flood's name. */
static const char *run_flood(const struct flood_kind *kind, bool is_reading, size_t piece)
{
	int err = 0;

	begin_flood_test();
	add_flood_frames(&kind->first, 0);
	for (uint32_t round = 0; round < ROUNDS_MAX && err == 0; round++) {
		for (size_t i = 0; i < sizeof(kind->round) / sizeof(*kind->round); i++)
			add_flood_frames(&kind->round[i], round);
		err = feed_flood_frames(piece);
		if (is_reading)
			(void)read_flood_answers(); /* the byte count is checked only at the end */
	}
	return err == ERR_LIMIT && read_flood_answers() < UNREAD_MAX ? "" : kind->name;
}

static void check_floods(const struct flood_kind *kinds, size_t count)
{
	struct buf survivors;

	buf_init(&survivors, UNREAD_MAX);
	unit_after_test(end_flood_test);
	for (const struct flood_kind *kind = kinds; kind < kinds + count; kind++) {
		const char *name = run_flood(kind, true, SIZE_MAX / 2);

		name = *name ? name : run_flood(kind, false, SIZE_MAX / 2);
		name = *name ? name : run_flood(kind, true, 4);
		buf_printf(&survivors, "%s%s", name, *name ? "; " : "");
	}
	CHECK_STR(buf_str(&survivors), "");
	buf_done(&survivors);
}

#define CHECK_FLOODS(kinds) check_floods(kinds, sizeof(kinds) / sizeof(*(kinds)))

/* clang-format off */
TEST(a_flood_of_ignored_or_bad_frames_ends_the_connection)
{
	const struct flood_kind kinds[] = {
		{ "unknown frames", {}, { { FRAME_UNKNOWN, 0, 0, SLICE(""), 1 } } },
		{ "ALTSVC", {}, { { FRAME_ALTSVC, 0, 0, SLICE("\0\0"), 1 } } },
		{ "ORIGIN", {}, { { FRAME_ORIGIN, 0, 0, SLICE(""), 1 } } },
		{ "PRIORITY_UPDATE", {},
		  { { FRAME_PRIORITY_UPDATE, 0, 0, SLICE("\0\0\0\1"), 1 } } },
		{ "PRIORITY", {}, { { FRAME_PRIORITY, 0, NEW, SLICE("\0\0\0\0\1"), 1 } } },
		{ "empty data", {}, { { FRAME_DATA, 0, OPEN_STREAM, SLICE(""), 1 } } },
		{ "padding", {}, { { FRAME_DATA, PADDED, OPEN_STREAM, SLICE("\0"), 1 } } },
		{ "late data", {}, { { FRAME_DATA, 0, CLOSED_STREAM, SLICE("x"), 1 } } },
		{ "late heads", {}, { { FRAME_HEADERS, END_HEADERS, CLOSED_STREAM, REQUEST, 1 } } },
		{ "late resets", {}, { { FRAME_RESET, 0, CLOSED_STREAM, CANCEL, 1 } } },
		{ "windows", {}, { { FRAME_WINDOW_UPDATE, 0, 0, SLICE("\0\0\0\1"), 1 } } },
		{ "resets between single bytes", {},
		  { { FRAME_HEADERS, END_HEADERS, NEW, REQUEST, 1 },
		    { FRAME_RESET, 0, NEW, CANCEL, 1 },
		    { FRAME_DATA, 0, OPEN_STREAM, SLICE("x"), 5 } } },
	};

	CHECK_FLOODS(kinds);
}

TEST(a_flood_of_continuation_frames_ends_the_connection)
{
	const struct flood_kind kinds[] = {
		{ "empty", { FRAME_HEADERS, 0, NEW, REQUEST, 1 },
		  { { FRAME_CONTINUATION, 0, FIRST_NEW_STREAM, SLICE(""), 1 } } },
		{ "with fields", { FRAME_HEADERS, 0, NEW, REQUEST, 1 },
		  { { FRAME_CONTINUATION, 0, FIRST_NEW_STREAM, SLICE("\x90"), 1 } } },
		{ "of an ignored head", { FRAME_HEADERS, 0, CLOSED_STREAM, REQUEST, 1 },
		  { { FRAME_CONTINUATION, 0, CLOSED_STREAM, SLICE(""), 1 } } },
		{ "some in each head", {},
		  { { FRAME_HEADERS, 0, CLOSED_STREAM, REQUEST, 1 },
		    { FRAME_CONTINUATION, 0, CLOSED_STREAM, SLICE(""), 1 },
		    { FRAME_CONTINUATION, END_HEADERS, CLOSED_STREAM, SLICE(""), 1 } } },
	};

	CHECK_FLOODS(kinds);
}

TEST(a_flood_cannot_fill_the_queue_of_answers)
{
	const struct flood_kind kinds[] = {
		{ "pings", {}, { { FRAME_PING, 0, 0, SLICE("12345678"), 1 } } },
		{ "settings", {}, { { FRAME_SETTINGS, 0, 0, SLICE(""), 1 } } },
		{ "too many streams", {}, { { FRAME_HEADERS, END_HEADERS, NEW, REQUEST, 1 } } },
		{ "bad heads", {}, { { FRAME_HEADERS, END_HEADERS, NEW, SLICE("\x83"), 1 } } },
		{ "bad heads between padding", {},
		  { { FRAME_HEADERS, END_HEADERS, NEW, SLICE("\x83"), 1 },
		    { FRAME_DATA, PADDED, OPEN_STREAM, SLICE("\0"), 8 } } },
	};

	CHECK_FLOODS(kinds);
}
/* clang-format on */

TEST(an_upload_in_single_bytes_is_no_flood)
{
	unit_after_test(end_flood_test);
	begin_flood_test();
	for (uint32_t i = 0; i < 4 * HTTP2_BUDGET; i++)
		add_flood_frame(FRAME_DATA, 0, OPEN_STREAM, SLICE("x"));
	CHECK_INT(feed_flood_frames(SIZE_MAX / 2), 0);
}

TEST(a_frame_that_arrives_byte_by_byte_pays_for_no_flood)
{
	int err = 0;

	unit_after_test(end_flood_test);
	begin_flood_test();
	for (uint32_t round = 0; round < ROUNDS_MAX && err == 0; round++) {
		add_flood_frame(FRAME_UNKNOWN, 0, 0, SLICE(""));
		add_flood_frame(FRAME_DATA, 0, OPEN_STREAM, SLICE("12345678"));
		err = feed_flood_frames(1);
	}
	CHECK_INT(err, ERR_LIMIT);
}

TEST(an_unknown_frame_beside_each_request_is_no_flood)
{
	struct http_message response;
	struct http_piece first;
	int is_too_large;

	unit_after_test(end_flood_test);
	begin_flood_test();
	message_init(&response);
	response.status = 204;
	for (uint32_t round = 0; round < ROUNDS_MAX; round++) {
		add_flood_frame(FRAME_UNKNOWN, 0, 0, SLICE("grease"));
		add_flood_frame(FRAME_HEADERS, END_HEADERS | END_STREAM,
				FIRST_NEW_STREAM + 2 * round, REQUEST);
		CHECK_INT(feed_flood_frames(7), 0);
		while (http2_has_new(flood.server)) {
			struct http_stream *s = http2_accept(flood.server, &first, &is_too_large);

			s->kind->write(s, &(struct http_piece){ .head = &response, .is_last = 1 });
			s->kind->end(s, STREAM_DONE);
		}
		CHECK(read_flood_answers() > 0);
	}
	message_done(&response);
}

/* Returns how many further bytes the server's waiting frames allow on that stream. */
static uint32_t sum_flood_windows(uint32_t stream)
{
	enum { HEAD = 9 };
	const size_t len = read_flood_answers();
	const uint8_t *bytes = (const uint8_t *)flood.out.data;
	uint32_t sum = 0;

	for (size_t at = 0; at < len; at += HEAD + (size_t)(bytes[at + 1] << 8 | bytes[at + 2])) {
		uint32_t words[2];

		if (bytes[at + 3] != FRAME_WINDOW_UPDATE)
			continue;
		memcpy(words, bytes + at + HEAD - sizeof(*words), sizeof(words));
		sum += __builtin_bswap32(words[0]) == stream ? __builtin_bswap32(words[1]) : 0;
	}
	return sum;
}

/* lb budgets only one ordinary flow-control window for each waiting request, so the window must not
 * widen before the body is read. */
TEST(an_upload_gets_a_wide_window_only_once_its_owner_reads_the_body)
{
	static const char zeros[16 << 10];
	const struct slice data = { zeros, sizeof(zeros) };
	struct http_piece piece;
	int is_too_large;

	unit_after_test(end_flood_test);
	begin_flood_test();
	add_flood_frame(FRAME_DATA, 0, OPEN_STREAM, data);
	CHECK_INT(feed_flood_frames(SIZE_MAX / 2), 0);
	struct http_stream *s = http2_accept(flood.server, &piece, &is_too_large);

	s->wake = ignore_flood_wake;
	CHECK_INT(piece.data.len, data.len);
	CHECK(sum_flood_windows(OPEN_STREAM) <= data.len);
	add_flood_frame(FRAME_DATA, 0, OPEN_STREAM, data);
	CHECK_INT(feed_flood_frames(SIZE_MAX / 2), 0);
	CHECK_INT(s->kind->read(s, &piece), 1);
	CHECK(sum_flood_windows(OPEN_STREAM) >= HTTP2_WIDE_WINDOW - HTTP2_WINDOW);
	s->kind->end(s, STREAM_ABORT);
}
