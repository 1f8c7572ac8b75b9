/* The tables that describe swarmbox's own API answers: their bytes, and the answers of older and
 * newer managers. */
#include "applets/lib/model/answer.h"
#include "applets/lib/model/health_answer.h"
#include "applets/lib/model/move_answer.h"
#include "applets/lib/model/project.h"
#include "applets/lib/model/volume_answer.h"
#include "unit.h"

enum { TEXT_MAX = 4096 };

static struct arena arena;

/* Returns the text with double quotes for its single ones. */
static const char *with_quotes(const char *text)
{
	char *copy = arena_str(&arena, slice_of(text));

	for (char *c = strchr(copy, '\''); c; c = strchr(c, '\''))
		*c = '"';
	return copy;
}

static const struct json *parse_answer(const char *text)
{
	const struct json *root = nullptr;

	/* after a failure `root` is null, and the caller's check fails */
	(void)json_parse(&arena, slice_of(with_quotes(text)), &root, nullptr);
	return root;
}

static const char *encode_answer(const struct table *table, const void *in)
{
	struct json_writer w;
	struct buf out;

	buf_init(&out, TEXT_MAX);
	json_begin(&w, &out);
	model_encode(&w, table, MODEL_API, in);
	const char *text = arena_str(&arena, buf_slice(&out));

	buf_done(&out);
	return text;
}

TEST(a_volume_has_its_lists_also_when_they_are_empty)
{
	struct holder_answer holder = { "n1", "h1", .node_state = HOLDER_NODE_REMOVED,
					.bytes = &(uint64_t){ 0 } };
	const struct volume_answer v = { .stored.name = "data",
					 .state = VOLUME_STATE_IN_USE,
					 .holders = { &holder, 1 } };

	CHECK_STR(strstr(encode_answer(&volume_answer_table, &v), "\"Name\""),
		  with_quotes("'Name':'data','State':'in use','Users':[],'GroupTaskIDs':[],"
			      "'Holders':[{'NodeID':'n1','Host':'h1','NodeState':'removed',"
			      "'Standing':'unsorted','Generation':0,'Seen':false,'Empty':false,"
			      "'Shared':false,'Bytes':0}],'Measuring':false,'OldData':[]}"));
	arena_done(&arena);
}

TEST(a_volume_without_its_other_members_has_empty_texts)
{
	struct volume_answer v;

	volume_answer_decode(&arena, parse_answer("{'Name':'data','State':'unused'}"), &v);
	CHECK_INT(v.state, VOLUME_STATE_UNUSED);
	CHECK_INT(v.old_data.count, 0);
	CHECK_STR(v.host, "");
	CHECK(!v.stored.err);
	volume_answer_decode(&arena, parse_answer("{'OldData':[]}"), &v);
	CHECK_STR(v.stored.name, "");
	arena_done(&arena);
}

TEST(a_volume_of_a_newer_manager_keeps_its_words_and_its_other_members)
{
	struct volume_answer v;

	volume_answer_decode(&arena,
			     parse_answer("{'State':'frozen','Colour':1,'Holders':[{'NodeID':'n1',"
					  "'NodeState':'asleep','Standing':'spare','Bytes':7}],"
					  "'Name':'data'}"),
			     &v);
	const struct holder_answer *h = volume_answer_holder(&v, "n1");

	CHECK_STR(v.stored.name, "data");
	CHECK_INT(v.state, VOLUME_STATE_OTHER);
	CHECK_STR(answer_name(&arena, v.state_text), "frozen");
	CHECK(h && h->bytes && *h->bytes == 7);
	CHECK_INT(h->node_state, HOLDER_NODE_OTHER);
	CHECK_STR(answer_name(&arena, h->node_state_text), "asleep");
	CHECK_INT(h->standing, HOLDER_UNSORTED);
	CHECK(!volume_answer_home(&v));
	arena_done(&arena);
}

TEST(an_answer_keeps_a_list_that_is_too_long_for_a_request)
{
	/* The second text adds a wrong value, which the decoder skips. */
	static const char *const further[] = { "", ",'Measuring':7" };

	for (size_t i = 0; i < sizeof(further) / sizeof(*further); i++) {
		struct volume_answer v;
		struct buf text;

		buf_init(&text, JSON_TEXT_MAX);
		buf_printf(&text, "{'GroupTaskIDs':[");
		for (int k = 0; k < MODEL_LIST_MAX; k++)
			buf_printf(&text, "'t%d',", k);
		buf_printf(&text, "'last']%s}", further[i]);
		answer_decode(&arena, &volume_answer_table, parse_answer(buf_str(&text)), &v);
		buf_done(&text);
		CHECK_INT(v.group_tasks.count, MODEL_LIST_MAX + 1);
		CHECK_STR(v.group_tasks.items[MODEL_LIST_MAX], "last");
	}
	arena_done(&arena);
}

TEST(only_the_move_of_a_project_says_that_something_changes)
{
	const struct move_answer move = { .node_id = "n2", .host = "h2", .from = "" };

	CHECK_STR(encode_answer(&move_answer_volume_table, &move),
		  with_quotes("{'NodeID':'n2','Host':'h2','From':''}"));
	CHECK_STR(encode_answer(&move_answer_project_table, &move),
		  with_quotes("{'Projects':[],'NodeID':'n2','Host':'h2','From':'','Needs':[],"
			      "'Services':[],'Volumes':[],'Deployed':false,'Unchanged':false}"));
	arena_done(&arena);
}

TEST(a_move_in_an_unknown_state_goes_on)
{
	struct move_progress move;

	answer_decode(&arena, &move_answer_progress_table,
		      parse_answer("{'State':'paused','NodeID':'n2'}"), &move);
	CHECK_INT(move.state, PROJECT_MOVING);
	CHECK_STR(move.node_id, "n2");
	CHECK_STR(move.step, "");
	arena_done(&arena);
}

TEST(a_problem_of_a_worker_has_no_services)
{
	struct problem_answer p = { .severity = SEVERITY_NOTICE, "node", "", "", "late" };

	CHECK_STR(encode_answer(&health_answer_problem_table, &p),
		  with_quotes("{'severity':'notice','rule':'node','object':'','subject':'',"
			      "'text':'late'}"));
	p.subject = nullptr;
	p.services = &(struct strings){};
	CHECK_STR(encode_answer(&health_answer_problem_table, &p),
		  with_quotes("{'severity':'notice','rule':'node','object':'','text':'late',"
			      "'services':[]}"));
	arena_done(&arena);
}

TEST(health_tells_a_missing_leader_from_a_worker_that_names_none)
{
	const struct health_answer manager = health_answer_decode(
		&arena, parse_answer("{'problems':[{'severity':'fatal'}],'leader':''}"));
	const struct problem_answer *p = manager.problems.items;

	CHECK_STR(manager.summary.leader, "");
	CHECK_INT(manager.problems.count, 1);
	CHECK_INT(p->severity, SEVERITY_OTHER);
	CHECK_STR(answer_name(&arena, p->severity_text), "fatal");
	CHECK_STR(p->rule, "");
	CHECK(!p->subject);
	CHECK(!health_answer_decode(&arena, parse_answer("{'status':'ok'}")).summary.leader);
	arena_done(&arena);
}
