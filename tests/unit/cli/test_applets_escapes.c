/* What reaches a terminal of a program's output. */
#include "applets/cli/escapes.h"
#include "applets/secret/secret.h"
#include "applets/service/service.h"
#include "cli_fake.h"
#include "unit.h"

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
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct buf out;

		buf_init(&out, 100);
		escapes_filter(slice_of(cases[i][0]), &out);
		CHECK_STR(buf_str(&out), cases[i][1]);
		buf_done(&out);
	}
}

static void expect_shown(const struct command *commands, const char *words, int is_tty,
			 const char *part)
{
	static const char frame[] = "\1\0\0\0\0\0\0\x11k=v \033[1ma\033]0;b\007\n\n";
	static const struct fake_answer answers[] = {
		{ .request = "GET /services/s/logs",
		  .status = 200,
		  .body = frame,
		  .size = sizeof(frame) - 1 },
		{ .request = "GET /services/", .status = 200, .body = "{\"ID\":\"s\"}" },
		{ .request = "GET /configs/",
		  .status = 200,
		  .body = "{\"Spec\":{\"Data\":\"G1sxbWEbXTA7Ygc=\"}}" },
		{ .request = NULL },
	};
	static struct cli_fake fake;

	cli_fake_init(&fake, answers);
	fake.cli.out_is_tty = is_tty;
	cli_fake_run(&fake, commands, words);
	CHECK(strstr(buf_str(&fake.out), part));
	cli_fake_done(&fake);
}

TEST(logs_and_configs_are_filtered_only_on_a_terminal)
{
	for (int is_tty = 0; is_tty < 2; is_tty++) {
		const char *part = is_tty ? "\033[1ma?]0;b?\033[0m\n" : "\033[1ma\033]0;b\007\n";

		expect_shown(service_commands, "logs s", is_tty, part);
		expect_shown(service_commands, "logs --raw s", is_tty, part);
		expect_shown(config_commands, "inspect --pretty c", is_tty, part);
	}
}
