/* A node's list of problems, and the text of each kind of problem. */
#include "applets/lib/model/health_rules.h"
#include "applets/lib/model/problem.h"
#include "unit.h"

static bool problems_are(const struct problems *p, const char *lines)
{
	struct buf text;
	bool is_equal;

	buf_init(&text, PROBLEMS_TEXT_MAX);
	problems_write(p, &text);
	is_equal = slice_is(buf_slice(&text), lines);
	buf_done(&text);
	return is_equal;
}

TEST(only_a_new_problem_or_detail_is_a_change)
{
	struct problems p = { .changes = 0 };

	problems_set(&p, PROBLEM_FOLDER, "/a", "full");
	problems_set(&p, PROBLEM_FOLDER, "/a", "full");
	problems_clear(&p, PROBLEM_FOLDER, "/b");
	problems_read(&p, SLICE("\nfolder /a\tfull\n"));
	CHECK_INT(p.changes, 1);
	problems_set(&p, PROBLEM_FOLDER, "/a", "gone");
	CHECK_INT(p.changes, 2);
	problems_read(&p, SLICE("folder /b\tgone\n"));
	CHECK_INT(p.changes, 3);
	problems_done(&p);
}

TEST(clearing_a_problem_leaves_other_subjects_and_kinds)
{
	struct problems p = { .changes = 0 };

	problems_set(&p, PROBLEM_TCP, "a", NULL);
	problems_set(&p, PROBLEM_TCP, "ab", "refused");
	problems_set(&p, PROBLEM_TCP, NULL, NULL);
	problems_set(&p, PROBLEM_TUN, NULL, NULL);
	problems_clear(&p, PROBLEM_TCP, "a");
	CHECK(problems_are(&p, "tcp \ntcp ab\trefused\ntun \n"));
	problems_clear(&p, PROBLEM_TCP, NULL);
	CHECK(problems_are(&p, "tun \n"));
	CHECK(!problems_find(&p, PROBLEM_TCP, NULL));
	CHECK(problems_find(&p, PROBLEM_TUN, NULL));
	problems_done(&p);
}

TEST(the_texts_of_a_problem_stay_on_its_line)
{
	struct problems p = { .changes = 0 };

	problems_set(&p, PROBLEM_TCP, "a\tb", "c\ntun \033[2J");
	CHECK(problems_are(&p, "tcp a b\tc tun  [2J\n"));
	problems_clear(&p, PROBLEM_TCP, "a\tb");
	CHECK(problems_are(&p, ""));
	problems_done(&p);
}

TEST(a_full_list_of_long_problems_fits_its_text)
{
	struct problems p = { .changes = 0 };
	struct buf text, wide;

	buf_init(&text, PROBLEMS_TEXT_MAX);
	buf_init(&wide, PROBLEMS_TEXT_MAX);
	buf_add_char(&wide, 'x');
	for (int i = 0; i < PROBLEM_DETAIL_MAX; i++)
		buf_add_str(&wide, "\xc3\xa4");
	for (int i = 0; i <= PROBLEMS_OF_NODE_MAX; i++) {
		buf_printf(&text, "%d%s", i, buf_str(&wide));
		problems_set(&p, PROBLEM_CONTAINERS, buf_str(&text), buf_str(&wide));
		buf_done(&text);
	}
	problems_write(&p, &text);
	CHECK(!text.failed);
	CHECK_INT(p.items.count, PROBLEMS_OF_NODE_MAX);
	CHECK_INT(strlen(problems_find(&p, PROBLEM_CONTAINERS, NULL)->detail),
		  PROBLEM_DETAIL_MAX - 1);
	buf_done(&text);
	buf_done(&wide);
	problems_done(&p);
}

TEST(each_kind_of_problem_has_its_own_name_a_cause_and_a_remedy)
{
	for (int i = 0; i < PROBLEM_KINDS; i++) {
		const struct problem_words *words = &problem_kinds[i];

		CHECK(words->name && !strchr(words->name, ' ') && strlen(words->name) <= 32);
		CHECK(problem_words(words->name) == words);
		CHECK(*words->cause && words->cause[strlen(words->cause) - 1] != '.');
		CHECK(*words->remedy && words->remedy[strlen(words->remedy) - 1] != '.');
	}
}

TEST(each_health_rule_has_its_own_name_and_a_severity)
{
	for (int i = 0; i < HEALTH_RULES; i++) {
		const char *name = health_rules[i].name;

		CHECK(name && health_rules[i].severities);
		for (int other = 0; name && other < i; other++) {
			const char *earlier = health_rules[other].name;

			CHECK(earlier && strcmp(name, earlier) != 0);
		}
	}
	CHECK_INT(health_rules[RULE_QUORUM].severities,
		  (1U << SEVERITY_WARNING) | (1U << SEVERITY_CRITICAL));
}

TEST(a_subject_is_not_searched_for_placeholders)
{
	struct arena a;

	arena_init(&a);
	CHECK_STR(problem_fill(&a, "$1: $2 $3 $", "$2", "$1"), "$2: $1 $3 $");
	arena_done(&a);
}
