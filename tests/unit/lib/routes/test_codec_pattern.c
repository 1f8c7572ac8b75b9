/* The expected results come from the manual of Go's regexp. */
#include "base/err.h"
#include "applets/lib/routes/pattern.h"
#include "unit.h"

static struct arena arena;
static struct buf out;

static void end_pattern_test(void)
{
	arena_done(&arena);
	buf_done(&out);
}

static struct slice guarded_text(const char *text)
{
	return (struct slice){ unit_guard(text, strlen(text)), strlen(text) };
}

/* Returns the text after the replacement, or what is wrong. */
static const char *replaced_text(const char *expression, unsigned flags, const char *text,
				 const char *replacement)
{
	const struct pattern *p;
	const char *fault = pattern_compile(&arena, guarded_text(expression), flags, &p);

	unit_after_test(end_pattern_test);
	buf_done(&out);
	buf_init(&out, 1 << 20);
	if (fault)
		return fault;
	if (pattern_replace(p, guarded_text(text), guarded_text(replacement), &out) == ERR_LIMIT)
		return "limit";
	return buf_str(&out);
}

TEST(matches_and_groups_are_those_of_go)
{
	static const char *const cases[][4] = {
		{ "^https?://(?:www\\.)?(.+)", "http://www.a/b", "https://$1", "https://a/b" },
		{ "(a|ab)(c|bcd)?", "abcd", "$1-$2", "a-bcd" },
		{ "a|ab|abc", "abc", "X", "Xbc" },
		{ "/(.*?)/(.*)", "/a/b/c", "$2+$1", "b/c+a" },
		{ "(?U)a+|b+?", "aabb", "-", "---" },
		{ "a(x*)b", "-ab-axxb-", "$1W", "---" },
		{ "a(x*)b", "-ab-axxb-", "${1}W", "-W-xxW-" },
		{ "(?P<n>a)|(?<m>b)", "ab", "[${n}|$m]", "[a|][|b]" },
		{ "a", "a", "$$1 $ ${ ${1 $9$_", "$1 $ ${ ${1 " },
		{ "a*", "baaac", "X", "XbXcX" },
		{ "", "ab", "-", "-a-b-" },
		{ "(a*)*b|(a*)+", "aa", "<$2>", "<aa>" },
		{ "a{2}|b{2,}|c{1,2}?|d{,2}|e{0}f", "aaabbbccd{,2}ef", "-", "-a----e-" },
		{ "(?:ab|c){2,3}", "abcabc", "X", "Xc" },
		{ "(?i)a(?-i:b)[^c-d]", "AbE ABe abC", "X", "X ABe abC" },
		{ "[]a-][^\\d\\s][[:upper:][:^print:]]", "]xY-1Y", "X", "X-1Y" },
		{ "\\bx\\B.\\x20\\x{41}\\.\\W\\z", "xy A.- xy A.-", "X", "xy A.- X" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++)
		CHECK_STR(replaced_text(cases[i][0], 0, cases[i][1], cases[i][2]), cases[i][3]);
}

TEST(a_whole_match_covers_each_alternative)
{
	CHECK_STR(replaced_text("a|ab", PATTERN_WHOLE | PATTERN_NOCASE, "AB", "X"), "X");
	CHECK_STR(replaced_text("a|b", PATTERN_WHOLE, "ab", "X"), "ab");
	CHECK_STR(replaced_text("a)|(b", PATTERN_WHOLE, "", ""), "its parentheses do not pair");
}

TEST(a_wrong_expression_is_refused)
{
	for (struct slice rest = SLICE("( ) [a a** *a a|+ \\ \\1 \\pL (?=a) (?<!a) (?P<>a) [b-a] "
				       "[[:no:]] a{1001} a{3,2} \\xg \\x{100} (a{1000}){5} (?i");
	     rest.len;) {
		const struct pattern *p = NULL;

		unit_after_test(end_pattern_test);
		CHECK(pattern_compile(&arena, slice_word(&rest), 0, &p) && !p);
	}
}

TEST(nested_repeats_take_linear_time_and_the_work_has_a_limit)
{
	char *text = memset(arena_new(&arena, 64001), 'a', 64000);

	CHECK_STR(replaced_text("^(a+)+b", 0, text + 60000, ""), text + 60000);
	CHECK_STR(replaced_text("^(.*)$", 0, text, "X"), "X");
	CHECK_STR(replaced_text("a{1000}b", 0, text, ""), "limit");
}
