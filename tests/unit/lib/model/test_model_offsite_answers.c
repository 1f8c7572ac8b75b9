/* The answers about backups keep their JSON, and those of other releases can be read. */
#include "applets/lib/model/offsite_answers.h"
#include "unit.h"

static struct arena arena;

/* Parses a text that has ' in place of each ", like the result of encode_answer. */
static const struct json *parse_answer(const char *text)
{
	const struct json *root = nullptr;

	arena_done(&arena);
	arena_init(&arena);
	char *copy = arena_printf(&arena, "%s", text);

	for (char *c = copy; *c; c++)
		*c = *c == '\'' ? '"' : *c;
	/* on failure, the test's checks fail */
	(void)json_parse(&arena, slice_of(copy), &root, nullptr);
	return root;
}

static const char *encode_answer(const struct table *table, const void *answer)
{
	struct json_writer w;
	struct buf text;

	buf_init(&text, JSON_TEXT_MAX);
	json_begin(&w, &text);
	model_encode(&w, table, MODEL_API, answer);
	char *copy = arena_printf(&arena, "%s", buf_str(&text));

	buf_done(&text);
	for (char *c = copy; *c; c++)
		*c = *c == '"' ? '\'' : *c;
	return copy;
}

TEST(a_backup_status_keeps_its_members_and_their_order)
{
	static const char text[] =
		"{'Plan':{'On':true,'Settings':{}},'NextRun':'','Drill':'d','Parts':["
		"{'Title':'t','Repository':'r','SavedAt':'','Bytes':0,'Omitted':'','Err':'',"
		"'RepositoryErr':''},"
		"{'Title':'t','Repository':'r','SavedAt':'1970-01-01T00:00:01Z','Bytes':1,"
		"'Omitted':'o','Err':'e','RepositoryErr':'f','Gap':'failing','Outside':'/a',"
		"'Loose':true,'Dumped':true,'Excused':'x','Empty':true,'HadFiles':true,"
		"'Obstacle':'b'}],'Repositories':["
		"{'Name':'n','Doing':'','Progress':'','Restoring':0,'RestoreErr':'','Err':''},"
		"{'Name':'n','Doing':'d','Progress':'p','Restoring':2,'RestoreErr':'r','Err':'e',"
		"'Reverting':true,'Warnings':['w']}]}";
	struct offsite_status s;

	CHECK_INT(offsite_answers_read_status(&arena, parse_answer(text), &s, nullptr), 0);
	CHECK_STR(encode_answer(&offsite_status_table, &s), text);
	const struct offsite_part_status *parts = s.parts.items;

	CHECK_INT(offsite_answers_saved_ns(&parts[0]), 0);
	CHECK_INT(offsite_answers_saved_ns(&parts[1]), 1000000000);
}

TEST(a_preview_managers_backup_status_is_read_and_its_unknown_gap_counts)
{
	const struct json *json = parse_answer(
		"{'New':1,'Plan':{'Verification':{'Step':'new'},'On':true},"
		"'Parts':[{'Gap':'new','New':{},'Title':'t'},{}],'Repositories':[{'Name':'n'}]}");
	struct offsite_status s;

	CHECK_INT(offsite_answers_read_status(&arena, json, &s, nullptr), 0);
	CHECK(s.plan.is_on && s.plan.verification && s.parts.count == 2);
	const struct offsite_part_status *parts = s.parts.items;

	CHECK_INT(parts[0].gap, GAP_NAMED);
	CHECK_STR(parts[0].title, "t");
	CHECK_INT(parts[1].gap, GAP_NONE);
	CHECK_STR(parts[1].omitted, "");
	CHECK_STR(LIST_AT(&s.repositories, struct offsite_repository_status, 0)->restore_err, "");
}

TEST(a_backup_status_without_a_plan_is_refused)
{
	struct errmsg msg = { "" };
	struct offsite_status s;

	CHECK_INT(offsite_answers_read_status(&arena, parse_answer("{}"), &s, &msg), ERR_INVALID);
	CHECK_STR(msg.text, "OffsitePlan: missing");
}

TEST(only_a_restores_preview_has_the_lists_of_questions)
{
	static const char begun[] = "{'Repository':'r','State':'s','Notes':['n']}";
	static const char preview[] = "{'Repository':'r','Notes':[],'Shared':[],"
				      "'Risks':['x'],'Services':[]}";
	const struct table *table = &offsite_restore_answer_table;
	struct offsite_restore_answer answer;

	answer_decode(&arena, table, parse_answer(begun), &answer);
	CHECK(!answer.shared && !answer.risks && !answer.services);
	CHECK_STR(encode_answer(table, &answer), begun);
	answer_decode(&arena, table, parse_answer(preview), &answer);
	CHECK(answer.shared && !*answer.state);
	CHECK_STR(encode_answer(table, &answer), preview);
}
