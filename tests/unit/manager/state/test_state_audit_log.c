/* The audit log in the replicated state: its limit, its stored forms, and its size. */
#include <string.h>
#include "applets/manager/state/state.h"
#include "unit.h"

static const struct audit_entry usual = {
	1800000000123456789,
	{ "user", "deploy@manager-1", "alice", "service update", "shop_checkout", "shop",
	  "done: image, env RELEASE" },
};

static int add_to_buf(void *context, struct slice bytes)
{
	buf_add_slice(context, bytes);
	return 0;
}

static void ignore_change(void *context, const struct change *change)
{
	(void)context, (void)change;
}

static int apply_text(struct state *s, const char *text)
{
	struct errmsg msg = { "" };
	struct arena a;

	arena_init(&a);
	const struct entry e = { ENTRY_TXN, .payload = slice_of(text), .level = LEVEL_OWN };
	const int err =
		state_apply(s, s->applied + 1, entry_build(&a, &e), ignore_change, NULL, &msg);

	arena_done(&a);
	return err;
}

TEST(a_full_audit_log_keeps_the_newest_entries_and_their_numbers_in_under_2_mb)
{
	struct errmsg msg = { "" };
	struct state s, loaded;
	struct buf saved;

	state_init(&s);
	state_init(&loaded);
	buf_init(&saved, 64 << 20);
	for (int i = 1; i <= AUDIT_KEPT + 5; i++) {
		struct audit_entry entry = usual;

		entry.time_ns += i;
		audit_log_add(&s.audit, &entry);
	}
	CHECK_INT(state_save(&s, &(struct sink){ add_to_buf, &saved }), 0);
	CHECK(saved.len < 2000000);
	CHECK_INT(state_load(&loaded, buf_slice(&saved), &msg), 0);
	CHECK(loaded.audit.count == AUDIT_KEPT && audit_log_first(&loaded.audit) == 6);
	CHECK(audit_log_at(&loaded.audit, 6).time_ns == usual.time_ns + 6);
	CHECK_STR(audit_log_at(&loaded.audit, AUDIT_KEPT + 5).texts[AUDIT_RESULT],
		  usual.texts[AUDIT_RESULT]);
	buf_done(&saved);
	state_done(&s);
	state_done(&loaded);
}

TEST(a_transaction_has_its_entry_only_if_it_is_applied)
{
	static const char *const refused[] = {
		"{\"Time\":1,\"Changes\":[{\"Kind\":\"task\",\"Remove\":\"a\",\"Version\":7}],"
		"\"Audit\":[1,\"user\",\"a\",\"\",\"exec\",\"\",\"\",\"done\"]}",
		"{\"Time\":1,\"Changes\":[],\"Audit\":[1,\"user\"]}",
		"{\"Time\":1,\"Changes\":[],"
		"\"Audit\":[1,2,\"a\",\"\",\"exec\",\"\",\"\",\"done\"]}",
		"{\"Time\":1,\"Changes\":[],"
		"\"Audit\":[1,\"user\",\"a\",\"\",\"exec\",\"\",\"\",\"\"]",
	};
	struct state s;

	state_init(&s);
	for (size_t i = 0; i < sizeof(refused) / sizeof(*refused); i++)
		CHECK(apply_text(&s, refused[i]) < 0 && s.audit.count == 0);
	CHECK_INT(apply_text(&s, "{\"Time\":1,\"Changes\":[],\"Audit\":[5,\"login\",\"bob\",\"al\","
				 "\"exec\",\"shop_web.1\",\"shop\",\"started\"]}"),
		  0);
	const struct audit_entry e = audit_log_at(&s.audit, 1);

	CHECK(e.time_ns == 5 && strcmp(e.texts[AUDIT_CLAIMED], "al") == 0);
	CHECK_STR(e.texts[AUDIT_STACK], "shop");
	state_done(&s);
}
