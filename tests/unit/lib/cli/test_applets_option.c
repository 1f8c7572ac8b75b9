#include <string.h>

#include "applets/lib/cli/applet.h"
#include "unit.h"

struct values {
	int all, quiet;
	const char *name;
	struct strings env;
	struct option_number count, delta, wait, memory, cpus, mode;
};

static const char *const modes[] = { "one", "two", "three", NULL };

#define ROW(name_, letter_, kind_, member, choices_) \
	{ name_, letter_, kind_, NULL, NULL, "Help of " name_, offsetof(struct values, member), \
	  choices_ }

static const struct option rows[] = {
	ROW("name", 0, OPTION_STRING, name, NULL), ROW("all", 'a', OPTION_FLAG, all, NULL),
	ROW("quiet", 'q', OPTION_FLAG, quiet, NULL), ROW("env", 'e', OPTION_LIST, env, NULL),
	ROW("count", 0, OPTION_COUNT, count, NULL), ROW("delta", 0, OPTION_INT, delta, NULL),
	ROW("wait", 0, OPTION_DURATION, wait, NULL), ROW("memory", 0, OPTION_SIZE, memory, NULL),
	ROW("cpus", 0, OPTION_NANO, cpus, NULL), ROW("mode", 'm', OPTION_CHOICE, mode, modes),
	{ .name = NULL },
};

static const struct command command = {
	.name = "do", .summary = "Do it", .arguments = "A [B...]", .options = rows,
	.size = sizeof(struct values), .args_min = 1, .args_max = 2,
};

static struct arena arena;
static struct option_result result;
static struct errmsg msg;

/* Parses words separated by blanks; the results are in result and msg. */
static int parse_words(const struct command *c, const char *words)
{
	static char text[256], *argv[32];
	int argc = 0;

	arena_done(&arena);
	arena_init(&arena);
	memset(&msg, 0, sizeof(msg));
	strncpy(text, words, sizeof(text) - 1);
	for (char *at = text; *at;) {
		size_t n = strcspn(at, " ");
		char *next = at[n] ? at + n + 1 : at + n;

		at[n] = '\0';
		argv[argc++] = at;
		at = next;
	}
	return option_parse(c, &arena, argc, argv, &result, &msg);
}

static const struct values *parsed_values(void)
{
	return result.values;
}

TEST(what_is_not_given_is_zero)
{
	CHECK_INT(parse_words(&command, "do x"), 0);
	CHECK(!parsed_values()->name && !parsed_values()->all && !parsed_values()->count.given &&
	      !parsed_values()->env.count);
	CHECK_INT(result.arg_count, 1);
	CHECK(!result.host && !result.help);
	arena_done(&arena);
}

TEST(every_form_of_an_option_is_understood)
{
	CHECK_INT(parse_words(&command, "do --name=a=b x -e A=1 -eB=2 -e=C=3 --env D=4 y"), 0);
	CHECK_STR(parsed_values()->name, "a=b");
	CHECK_INT(parsed_values()->env.count, 4);
	CHECK_STR(parsed_values()->env.items[1], "B=2");
	CHECK_STR(parsed_values()->env.items[2], "C=3");
	CHECK_STR(result.args[1], "y");
	CHECK_INT(parse_words(&command, "do -aq --host tcp://h:1 x"), 0);
	CHECK_INT(parsed_values()->all, OPTION_YES);
	CHECK_INT(parsed_values()->quiet, OPTION_YES);
	CHECK_STR(result.host, "tcp://h:1");
	CHECK_INT(parse_words(&command, "do --all=false -qH unix:///x x"), 0);
	CHECK_INT(parsed_values()->all, OPTION_NO);
	CHECK_STR(result.host, "unix:///x");
	arena_done(&arena);
}

TEST(values_have_units)
{
	CHECK_INT(parse_words(&command, "do --count 7 --delta -3 --wait 1m30s --memory 64m --cpus "
			      "0.1 -m three x"), 0);
	CHECK_INT(parsed_values()->count.value, 7);
	CHECK_INT(parsed_values()->delta.value, -3);
	CHECK_INT(parsed_values()->wait.value, INT64_C(90000000000));
	CHECK_INT(parsed_values()->memory.value, 64 << 20);
	CHECK_INT(parsed_values()->cpus.value, 100000000);
	CHECK_INT(parsed_values()->mode.value, 2);
	CHECK(parsed_values()->mode.given);
	arena_done(&arena);
}

TEST(an_empty_value_is_a_value)
{
	CHECK_INT(parse_words(&command, "do --name= x"), 0);
	CHECK_STR(parsed_values()->name, "");
	CHECK_INT(parse_words(&command, "do --count= x"), ERR_INVALID);
	arena_done(&arena);
}

TEST(two_dashes_end_the_options)
{
	CHECK_INT(parse_words(&command, "do -- --name -"), 0);
	CHECK_INT(result.arg_count, 2);
	CHECK_STR(result.args[0], "--name");
	CHECK_STR(result.args[1], "-");
	arena_done(&arena);
}

TEST(options_first_leaves_the_rest_alone)
{
	struct command first = command;

	first.options_first = 1;
	first.args_max = -1;
	CHECK_INT(parse_words(&first, "do -a image ls --all -q -- x"), 0);
	CHECK_INT(result.arg_count, 6);
	CHECK_STR(result.args[2], "--all");
	CHECK_STR(result.args[4], "--");
	CHECK_INT(parsed_values()->quiet, 0);
	arena_done(&arena);
}

TEST(a_bad_value_names_its_option)
{
	static const char *const pairs[][2] = {
		{ "do --count -1 x", "--count: \"-1\" is not a number, 0 or more" },
		{ "do --delta x x", "--delta: \"x\" is not a number" },
		{ "do --wait 3 x", "--wait: \"3\" is not a duration such as 1m30s" },
		{ "do --memory 3q x", "--memory: \"3q\" is not a size such as 64m or 2g" },
		{ "do --cpus=-1 x", "--cpus: \"-1\" is not a number such as 0.5" },
		{ "do --mode four x", "--mode: \"four\" is not one, two or three" },
		{ "do --all=maybe x", "--all: \"maybe\" is not true or false" },
		{ "do --nope x", "unknown option --nope" },
		{ "do -x x", "unknown option -x" },
		{ "do --name", "--name needs a value" },
		{ "do -e", "--env needs a value" },
		{ "do", "at least 1 argument is needed (A [B...])" },
		{ "do a b c", "\"c\" is one argument too many" },
	};

	for (size_t i = 0; i < sizeof(pairs) / sizeof(*pairs); i++) {
		CHECK_INT(parse_words(&command, pairs[i][0]), ERR_INVALID);
		CHECK_STR(msg.text, pairs[i][1]);
	}
	arena_done(&arena);
}

TEST(an_option_that_docker_run_has_names_ours)
{
	static const struct option ours[] = {
		ROW("limit-memory", 0, OPTION_SIZE, memory, NULL),
		ROW("mount-add", 0, OPTION_LIST, env, NULL), { .name = NULL },
	};
	struct command create = command;

	create.options = ours;
	CHECK_INT(parse_words(&create, "create -m 3m x"), ERR_INVALID);
	CHECK_STR(msg.text, "unknown option -m (use --limit-memory)");
	CHECK_INT(parse_words(&create, "create --volume=a:/b x"), ERR_INVALID);
	CHECK_STR(msg.text, "unknown option --volume (use --mount-add "
		"type=volume,source=NAME,target=/in/the/container)");
	CHECK_INT(parse_words(&create, "create --mount a:/b x"), ERR_INVALID);
	CHECK_STR(msg.text, "unknown option --mount (use --mount-add)");
	CHECK_INT(parse_words(&create, "create --restart always x"), ERR_INVALID);
	CHECK_STR(msg.text, "unknown option --restart");
	arena_done(&arena);
}

TEST(help_comes_before_complaints)
{
	CHECK_INT(parse_words(&command, "do --help"), 0);
	CHECK_INT(result.help, OPTION_YES);
	arena_done(&arena);
}

TEST(help_is_sorted_and_aligned)
{
	static const struct option two[] = {
		ROW("quiet", 'q', OPTION_FLAG, quiet, NULL),
		{ "mode", 'm', OPTION_CHOICE, NULL, "one", "How", offsetof(struct values, mode),
		  modes },
		{ .name = NULL },
	};
	struct command c = command;
	struct buf out;

	c.options = two;
	buf_init(&out, 4096);
	option_help(&c, "swarmbox x do", &out);
	CHECK_STR(buf_str(&out),
		"Usage:  swarmbox x do [OPTIONS] A [B...]\n\n"
		"Do it\n\n"
		"Options:\n"
		"      --help           Print this help\n"
		"  -H, --host address   Address of the manager's API, or ssh://USER@HOST (default: "
		"$SWARMBOX_HOST, or this host's socket)\n"
		"  -m, --mode string    How: one, two, three (default one)\n"
		"  -q, --quiet          Help of quiet\n");
	buf_reset(&out);
	option_complete(&c, "--mode", "", &out);
	CHECK_STR(buf_str(&out), "one\ntwo\nthree\n");
	buf_done(&out);
}

static const struct command subs[] = { { .name = "a", .summary = "A" },
	{ .name = "b", .summary = "B" }, { .name = NULL } };
static const struct command single[] = { { .name = "", .summary = "S", .arguments = "" },
	{ .name = NULL } };
static const struct applet table[] = {
	{ "one", "First", NULL, single, APPLET_INTERNAL, 0 },
	{ "two", "Second", NULL, subs, APPLET_EVERYDAY, 0 },
	{ .name = NULL },
};

TEST(the_name_of_the_program_names_the_applet)
{
	int is_link;

	CHECK(slice_is(applet_called("/usr/bin/swarmbox-two", &is_link), "two"));
	CHECK_INT(is_link, 1);
	CHECK(slice_is(applet_called("docker-one", &is_link), "one"));
	CHECK_INT(is_link, 1);
	CHECK(slice_is(applet_called("a/one", &is_link), "one"));
	CHECK_INT(is_link, 0);
	CHECK_INT(applet_called(NULL, &is_link).len, 0);
	CHECK(applet_find(table, SLICE("two")) == &table[1]);
	CHECK(!applet_find(table, SLICE("tw")));
	CHECK(applet_is_single(&table[0]) && !applet_is_single(&table[1]));
	CHECK(applet_command(&table[1], "b") == &subs[1]);
	CHECK(!applet_command(&table[1], "c"));
}

TEST(every_applet_and_command_can_be_completed)
{
	struct buf out;

	buf_init(&out, 65536);
	applet_complete(table, (char *[]){ "swarmbox", "" }, 2, &out);
	applet_complete(table, (char *[]){ "swarmbox", "-H", "x", "two", "" }, 5, &out);
	applet_complete(table, (char *[]){ "swarmbox", "one", "" }, 3, &out);
	CHECK_STR(buf_str(&out), "one\tFirst\ntwo\tSecond\na\tA\nb\tB\n");
	applet_complete(table, (char *[]){ "swarmbox-two", "b", "-" }, 3, &out);
	CHECK(strstr(buf_str(&out), "B\n--help\tPrint this help\n--host\t"));
	buf_reset(&out);
	applet_help(&table[1], "swarmbox two", &out);
	CHECK_STR(buf_str(&out), "Usage:  swarmbox two COMMAND\n\nSecond\n\nCommands:\n"
		"  a            A\n  b            B\n\n"
		"Run 'swarmbox two COMMAND --help' for more information on a command.\n");
	buf_done(&out);
}
