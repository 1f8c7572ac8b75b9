/* The cause of a failure, from the last lines of real programs. */
#include "applets/lib/model/failure_line.h"
#include "unit.h"

/* Checks the summary of `log`, whose lines each end with a newline. */
static void check_summary(const char *log, const char *expected)
{
	struct slice rest = slice_of(log);
	struct strings lines = {};
	struct arena a;

	arena_init(&a);
	while (rest.len) {
		lines.items = arena_grow(&a, lines.items, lines.count, sizeof(char *));
		lines.items[lines.count++] = arena_str(&a, slice_cut(&rest, '\n'));
	}
	CHECK_STR(failure_line_summarize(&a, &lines), expected);
	arena_done(&a);
}

TEST(a_failure_line_names_the_error_before_a_trace)
{
	check_summary("ERROR: no table\nLINE 1: t\n        ^\n", "ERROR: no table ... LINE 1: t");
	check_summary("Error: refused\n    at onError (a.js:1)\n}\n\nNode.js v26\n",
		      "Error: refused ... Node.js v26");
}

TEST(a_failure_line_keeps_the_last_words)
{
	check_summary("Traceback:\n  File x\nKeyError: 'DB'\n\n", "KeyError: 'DB'");
	check_summary("0 errors\ncat: no\tfile\r\n", "0 errors ... cat: no file");
	check_summary("one\ntwo\n", "two");
	check_summary("\n", "");
}
