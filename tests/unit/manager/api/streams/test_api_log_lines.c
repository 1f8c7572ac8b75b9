/* The reader of an engine's log: its messages become whole lines, wherever the stream is split. */
#include <stdio.h>
#include <string.h>
#include "applets/manager/api/streams/log_lines.h"
#include "base/err.h"
#include "unit.h"

#define T1 "2026-11-24T01:00:01.500000000Z "
#define T2 "2026-11-24T01:00:02.500000000Z "
#define T3 "2026-11-24T01:00:03.500000000Z "

enum { T1_S = 1795482001 };

static struct buf frames, out, shown;
static struct log_output output;
static struct log_position position;

static void begin_reading(struct log_output options)
{
	buf_init(&frames, 8 << 20);
	buf_init(&out, 8 << 20);
	buf_init(&shown, 8 << 20);
	output = options;
	output.out = &out;
	position = (struct log_position){ .has_begun = false };
}

static void end_reading(void)
{
	CHECK_INT(output.held_bytes, 0);
	buf_done(&frames);
	buf_done(&out);
	buf_done(&shown);
}

static void add_message(enum logmux_stream stream, const char *text)
{
	logmux_add_head(&frames, stream, (uint32_t)strlen(text));
	buf_add_str(&frames, text);
}

static void feed_messages(struct log_lines *r)
{
	CHECK_INT(log_lines_feed(r, buf_slice(&frames)), 0);
	buf_reset(&frames);
}

/* Returns the new frames, each as "1[PAYLOAD]". */
static const char *written_frames(void)
{
	struct slice rest = buf_slice(&out), payload;
	enum logmux_stream stream;
	struct logmux mux;

	buf_reset(&shown);
	logmux_init(&mux, 0);
	while (logmux_next(&mux, &rest, &stream, &payload) > 0)
		buf_printf(&shown, "%d[%.*s]", stream + 1, SLICE_ARGS(payload));
	buf_reset(&out);
	return buf_str(&shown);
}

TEST(the_messages_of_a_line_become_one_frame_wherever_the_pieces_end)
{
	begin_reading((struct log_output){ .timestamps = true, .details = true });
	add_message(LOGMUX_STDOUT, T1 "a=b one " T3);
	add_message(LOGMUX_STDERR, T2 "a=b  other \n");
	add_message(LOGMUX_STDOUT, T2 "a=b " T3 "two");
	add_message(LOGMUX_STDOUT, T2 "a=b \n");
	add_message(LOGMUX_STDOUT, T3 " \n");
	add_message(LOGMUX_STDOUT, T3 " last");
	for (size_t cut = 0; cut <= frames.len; cut++) {
		struct log_position at = { .has_begun = false };
		struct log_lines *r = log_lines_new(&output, &at, "t=1 ", true);
		const size_t left = frames.len - cut;

		CHECK_INT(log_lines_feed(r, (struct slice){ unit_guard(frames.data, cut), cut }),
			  0);
		CHECK_INT(log_lines_feed(
				  r, (struct slice){ unit_guard(frames.data + cut, left), left }),
			  0);
		log_lines_finish(r);
		log_lines_free(r);
		CHECK_STR(written_frames(), "2[" T2 "a=b,t=1  other \n]"
					    "1[" T1 "a=b,t=1 one " T3 T3 "two\n]"
					    "1[" T3 "t=1 \n]1[" T3 "t=1 last]");
	}
	end_reading();
}

TEST(the_lines_of_two_tasks_do_not_mix_and_brief_details_mark_each_change)
{
	struct log_position other = { .has_begun = false };

	begin_reading((struct log_output){ .details = true, .is_brief = true });
	struct log_lines *a = log_lines_new(&output, &position, "t=a ", false);
	struct log_lines *b = log_lines_new(&output, &other, "t=b ", false);

	add_message(LOGMUX_STDOUT, T1 "lo");
	feed_messages(a);
	add_message(LOGMUX_STDOUT, T1 "1\n");
	add_message(LOGMUX_STDERR, T1 "2\n");
	feed_messages(b);
	add_message(LOGMUX_STDOUT, T1 "ng\n");
	add_message(LOGMUX_STDOUT, T2 "end");
	feed_messages(a);
	log_lines_finish(a);
	CHECK_STR(written_frames(), "1[t=b 1\n]2[ 2\n]1[t=a long\n]1[ end\n]");
	log_lines_free(a);
	log_lines_free(b);
	end_reading();
}

TEST(a_hooks_line_does_not_enter_an_unfinished_line)
{
	begin_reading((struct log_output){ .details = false });
	struct log_lines *r = log_lines_new(&output, &position, "t=1 ", false);

	add_message(LOGMUX_STDOUT, T1 "lo");
	feed_messages(r);
	log_lines_feed_text(r, LOGMUX_STDOUT, SLICE(T2 " -> hook\n"));
	add_message(LOGMUX_STDOUT, T1 "ng\n");
	feed_messages(r);
	CHECK_STR(written_frames(), "1[ -> hook\n]1[long\n]");
	log_lines_free(r);
	end_reading();
}

TEST(a_line_beyond_the_limit_comes_in_parts_and_without_frames_has_one_head)
{
	static char message[16 << 10] = T1;
	const size_t text_bytes = sizeof(message) - 1 - strlen(T1);

	memset(message + strlen(T1), 'x', text_bytes);
	begin_reading((struct log_output){ .timestamps = true, .is_raw = true });
	struct log_lines *r = log_lines_new(&output, &position, "", false);

	for (int i = 0; i < 200; i++) {
		add_message(LOGMUX_STDOUT, message);
		feed_messages(r);
		CHECK(output.held_bytes <= LOG_HELD_MAX);
	}
	log_lines_finish(r);
	CHECK_INT(out.len, strlen(T1) + 200 * text_bytes);
	CHECK_INT(strspn(buf_str(&out) + strlen(T1), "x"), 200 * text_bytes);
	log_lines_free(r);
	end_reading();
}

TEST(a_further_reader_gets_a_dropped_line_again_and_repeats_no_other)
{
	begin_reading((struct log_output){ .details = false });
	for (int round = 0; round < 2; round++) {
		struct log_lines *r = log_lines_new(&output, &position, "", false);

		add_message(LOGMUX_STDERR, T1 "lo");
		add_message(LOGMUX_STDOUT, T2 "other\n");
		if (round == 1)
			add_message(LOGMUX_STDERR, T1 "ng\n");
		feed_messages(r);
		log_lines_free(r);
		CHECK_STR(written_frames(), round ? "2[long\n]" : "1[other\n]");
		CHECK_INT(log_lines_resume_s(&position), T1_S + round);
	}
	end_reading();
}

TEST(the_next_run_loses_no_line_after_a_run_that_ended_within_one)
{
	begin_reading((struct log_output){ .details = false });
	for (int run = 0; run < 2; run++) {
		struct log_lines *r = log_lines_new(&output, &position, "", false);

		add_message(LOGMUX_STDOUT, T1 "cut");
		if (run == 1)
			add_message(LOGMUX_STDOUT, T2 "again\n");
		feed_messages(r);
		log_lines_finish(r);
		log_lines_free(r);
		CHECK_STR(written_frames(), run ? "1[again\n]" : "1[cut]");
	}
	end_reading();
}

/* For a log with tail=0, the start position comes from the leader's clock, so it may be later than
 * the times of the node's new lines. */
TEST(the_first_reader_skips_no_line_of_a_node_whose_clock_is_behind)
{
	begin_reading((struct log_output){ .details = false });
	position.sent[LOGMUX_STDOUT].time_ns = INT64_MAX;
	struct log_lines *r = log_lines_new(&output, &position, "", false);

	add_message(LOGMUX_STDOUT, T1 "new\n");
	feed_messages(r);
	CHECK_STR(written_frames(), "1[new\n]");
	CHECK_INT(log_lines_feed(r, SLICE("not a frame")), ERR_INVALID);
	log_lines_free(r);
	end_reading();
}

TEST(a_tail_within_a_whole_second_repeats_no_line)
{
	begin_reading((struct log_output){ .details = false });
	for (int round = 0; round < 2; round++) {
		struct log_lines *r = log_lines_new(&output, &position, "", false);
		char message[64];

		for (int i = round ? 1 : 4; i <= 5 + round; i++) {
			snprintf(message, sizeof(message), "2026-11-24T01:00:01Z %d\n", i);
			add_message(LOGMUX_STDOUT, message);
		}
		feed_messages(r);
		log_lines_free(r);
		CHECK_STR(written_frames(), round ? "1[6\n]" : "1[4\n]1[5\n]");
	}
	end_reading();
}

TEST(an_engine_without_details_loses_no_word_and_a_hook_moves_no_mark)
{
	begin_reading((struct log_output){ .details = true });
	struct log_lines *r = log_lines_new(&output, &position, "t=1 ", true);

	log_lines_lack_attributes(r);
	add_message(LOGMUX_STDOUT, T1 "two words\n");
	feed_messages(r);
	log_lines_feed_text(r, LOGMUX_STDOUT, SLICE(T3 " -> hook\n"));
	CHECK_STR(written_frames(), "1[t=1 two words\n]1[t=1 -> hook\n]");
	CHECK_INT(log_lines_resume_s(&position), T1_S);
	log_lines_free(r);
	end_reading();
}
