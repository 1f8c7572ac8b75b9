/* The flow-control window on links of several speeds, and which messages are treated as plain
 * data. */
#include "applets/lib/model/session.h"
#include "applets/lib/model/window.h"
#include "codec/json.h"
#include "unit.h"

/* Plays 30 rounds on a link that needs piece_us for a piece. Returns the longest round. */
static uint64_t play_rounds(struct window *w, uint64_t round_trip_ms, uint64_t piece_us)
{
	uint64_t longest_ms = 0;

	for (int i = 0; i < 30; i++) {
		const uint64_t busy_ms = w->size * piece_us / 1000;
		const uint64_t alone_ms = round_trip_ms + piece_us / 1000;
		const uint64_t took_ms = busy_ms > alone_ms ? busy_ms : alone_ms;

		longest_ms = took_ms > longest_ms ? took_ms : longest_ms;
		window_adapt(w, w->size, took_ms);
	}
	return longest_ms;
}

TEST(the_window_fills_a_far_link_and_keeps_its_queue_short)
{
	for (uint64_t piece_us = 1000; piece_us <= 16000; piece_us *= 2) {
		struct window w = { .size = WINDOW_FIRST };

		CHECK(play_rounds(&w, 80, piece_us) < 80 + 100);
		CHECK(w.size * piece_us >= 80000);
	}
}

TEST(the_window_stays_small_on_a_narrow_link_and_limited_on_a_wide_one)
{
	struct window narrow = { .size = WINDOW_FIRST }, wide = narrow;

	(void)play_rounds(&narrow, 80, 230000); /* 3 Mbit/s */
	CHECK(narrow.size <= WINDOW_FIRST + 1);
	(void)play_rounds(&wide, 0, 0);
	CHECK_INT(wide.size, WINDOW_MAX);
}

TEST(the_window_follows_a_link_that_gets_narrower_or_longer)
{
	struct window w = { .size = WINDOW_FIRST };

	(void)play_rounds(&w, 80, 1000);
	window_adapt(&w, w.size, 10000);
	CHECK_INT(w.size, WINDOW_MIN);
	(void)play_rounds(&w, 10, 1000);
	(void)play_rounds(&w, 200, 4000);
	CHECK(w.size >= 200 / 4);
}

TEST(small_pieces_do_not_change_the_window)
{
	struct window w = { .size = WINDOW_FIRST };

	window_adapt(&w, 0, 1);
	window_adapt(&w, 0, 5000);
	CHECK_INT(w.size, WINDOW_FIRST);
}

static bool is_piece_when_encoded(const struct table *table, const void *message)
{
	struct json_writer w;
	struct buf text;

	buf_init(&text, SESSION_REPORT_MAX);
	json_begin(&w, &text);
	model_encode(&w, table, MODEL_STORE, message);
	const bool is_piece = window_is_piece(buf_slice(&text));

	buf_done(&text);
	return is_piece;
}

TEST(raw_bytes_are_a_piece_only_after_a_short_object_with_output)
{
	char text[WINDOW_PIECE_FULL] = "{\"Output\":{\"Stream\":\"stdout\"}}";
	const struct slice message = { text, sizeof(text) };
	const size_t object_length = strlen(text);

	memset(text + object_length + 1, ',', sizeof(text) - object_length - 1);
	CHECK(window_is_piece(message));
	text[object_length] = ',';
	text[sizeof(text) / 2] = '\0';
	CHECK(!window_is_piece(message));
}

TEST(only_a_message_with_nothing_but_a_commands_data_is_a_piece)
{
	char data[WINDOW_PIECE_FULL] = "";
	struct session_output output = { "id", "stdout", .data = data };
	struct session_report report = { .output = &output };
	const struct session_order order = { .exec = &(struct session_exec){ "id", .data = data } };

	memset(data, 'A', sizeof(data) - 1);
	CHECK(is_piece_when_encoded(&session_order_table, &order));
	CHECK(is_piece_when_encoded(&session_report_table, &report));
	report.resync = 1;
	CHECK(!is_piece_when_encoded(&session_report_table, &report));
	report = (struct session_report){ .node_message = data };
	CHECK(!is_piece_when_encoded(&session_report_table, &report));
}
