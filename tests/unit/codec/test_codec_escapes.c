/* Which parts of a program's output reach a terminal. */
#include <string.h>
#include "codec/escapes.h"
#include "unit.h"

/* Checks the filter's output, with the text split at every point. */
static void expect_shown(const char *text, const char *shown)
{
	for (size_t at = 0; at <= strlen(text); at++) {
		struct escapes filter = { .held_len = 0 };
		struct buf out;

		buf_init(&out, 1000);
		escapes_feed(&filter, (struct slice){ text, at }, &out);
		escapes_feed(&filter, slice_of(text + at), &out);
		escapes_end(&filter, &out);
		CHECK_STR(buf_str(&out), shown);
		buf_done(&out);
	}
}

TEST(only_colours_and_layout_pass_the_filter)
{
	static const char *const cases[][2] = {
		{ "a\tb\r\nc\n", "a\tb\r\nc\n" },
		{ "\033[1;38:5:9mred\033[0m\n", "\033[1;38:5:9mred\033[0m\n" },
		{ "\033[31mopen\n", "\033[31mopen\033[0m\n" },
		{ "\033[31mopen", "\033[31mopen\033[0m" },
		{ "\033[01;31m\033[Kx\033[m\033[K", "\033[01;31mx\033[m" },
		{ "a\033[2J\033[1;1H\033[6n\033[?1049hb", "ab" },
		{ "\033[>4;2mkeys", "keys" },
		{ "\033]0;title\007", "?]0;title?" },
		{ "\033P$q\033\\ \033c", "?P$q?\\ ?c" },
		{ "\033[31", "?[31" },
		{ "\033[3\033[2J1m", "?[31m" },
		{ "true\rfalse\b\177", "true?false??" },
		{ "\302\2332J \2332J", "?2J ?2J" },
		{ "\302\033[K\2332J", "??2J" },
		{ "\342\200\256abc", "?abc" },
		{ "\303\234 \342\234\223 \360\237\220\263 \344",
		  "\303\234 \342\234\223 \360\237\220\263 ?" },
		{ "\033[30mblack\r\nshown\n", "\033[30mblack\033[0m\r\nshown\n" },
		{ "\340\202\2332J \360\200\200\233c \300\233c", "?2J ?c ??c" },
		{ "\355\240\233 \364\220\200\233", "? ?" },
		{ "\302\2350;title\302\234 end\r", "?0;title? end?" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
		expect_shown(cases[i][0], cases[i][1]);
}

TEST(a_sequence_above_the_limit_is_shown_as_text)
{
	char text[ESCAPES_SEQUENCE_MAX + 2] = "\033[", shown[sizeof(text)];

	memset(text + 2, '1', ESCAPES_SEQUENCE_MAX - 2);
	text[ESCAPES_SEQUENCE_MAX] = 'J';
	memcpy(shown, text, sizeof(text));
	shown[0] = '?';
	expect_shown(text, shown);
	text[ESCAPES_SEQUENCE_MAX - 1] = 'K';
	expect_shown(text, "J");
}
