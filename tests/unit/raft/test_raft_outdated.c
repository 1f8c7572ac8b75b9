/* Outdated logs: what members remember about each other, and what an outdated member does. */
#include "raft_cluster.h"
#include "raft_solo.h"
#include "unit.h"

TEST(an_outdated_member_promises_nothing_more)
{
	static const struct {
		struct raft_message had;
		const char *said;
	} cases[] = {
		{ { .type = RAFT_HAD, .term = 3, .index = 3, .log_term = 3 }, "" },
		{ { .type = RAFT_HAD, .term = 9, .index = 2, .log_term = 1 }, "" },
		/* From a replaced leader: another entry may have taken its place. */
		{ { .type = RAFT_HAD, .term = 2, .index = 4, .log_term = 2 }, "" },
		{ { .type = RAFT_HAD, .term = 3, .index = 4, .log_term = 3 },
		  "2: outdated 3 3; outdated" },
		{ { .type = RAFT_HAD, .term = 2, .index = 1, .log_term = 4 },
		  "2: outdated 3 3; outdated" },
		/* No log can lack so many entries. */
		{ { .type = RAFT_HAD, .term = 3, .index = (uint64_t)INT64_MAX / 2, .log_term = 3 },
		  "" },
		{ { .type = RAFT_HAD, .term = 3, .index = 1, .log_term = (uint64_t)INT64_MAX / 2 },
		  "" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		struct raft_message vote = { .type = RAFT_VOTE, .term = 5, .index = 9,
					     .log_term = 4 };
		struct solo s;

		solo_init(&s, "1 2 3", "1 1 2", 3, 0);
		CHECK_STR(solo_receive(&s, 2, cases[i].had), cases[i].said);
		CHECK_STR(solo_receive(&s, 3, vote), *cases[i].said ? "" : "hard 5/3");
		solo_done(&s);
	}
}

TEST(a_member_stops_if_a_forced_leader_has_replaced_a_committed_entry)
{
	enum { FORCED = 2000000 };
	static const struct {
		uint64_t index, log_term;
		const char *entries;
		int is_forked;
	} cases[] = {
		{ 0, 0, "", 0 }, { 1, 1, "1", 0 }, { 2, 1, "2 2000000", 0 }, { 4, FORCED, "", 0 },
		{ 2, FORCED, "", 1 }, { 3, 1, "", 1 }, { 1, 1, "1 2000000 2000000", 1 },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		struct solo s;

		solo_init(&s, "1 2 3", "1 1 2 2", 3, 0);
		(void)solo_receive(&s, 2, (struct raft_message){ .type = RAFT_APPEND, .term = 3,
				   .index = 3, .log_term = 2, .commit = 3 });
		(void)solo_receive(&s, 3, solo_append(&s, FORCED, cases[i].index,
						      cases[i].log_term, cases[i].entries));
		CHECK_INT(s.u.outdated != NULL, cases[i].is_forked);
		solo_done(&s);
	}
}

TEST(each_connection_starts_with_the_remembered_log_position)
{
	struct raft_message refusal = { .type = RAFT_APPEND_REPLY, .index = 2, .log_term = 1 };
	struct solo s;

	solo_init(&s, "1 2 3", "1 1 2", 3, 0);
	CHECK_STR(solo_up(&s, 2), "");
	solo_lead(&s);
	(void)solo_down(&s, 2);
	CHECK_STR(solo_up(&s, 2), "2: had 4 4/4; 2: append 4 4/4 +0 commit 4");
	refusal.term = 4;
	CHECK_STR(solo_receive(&s, 2, refusal), "2: had 4 4/4");
	/* Also as a follower. */
	(void)solo_receive(&s, 3, solo_append(&s, 6, 4, 4, ""));
	(void)solo_persisted(&s);
	(void)solo_down(&s, 2);
	CHECK_STR(solo_up(&s, 2), "2: had 6 4/4");
	solo_done(&s);
}

TEST(what_an_outdated_manager_confirmed_does_not_count)
{
	struct raft_message has = { .type = RAFT_APPEND_REPLY, .term = 4, .index = 5,
				    .log_term = 4, .granted = 1 };
	uint64_t index;
	struct solo s;

	solo_init(&s, "1 2 3", "1 1 2", 3, 0);
	solo_lead(&s);
	CHECK_INT(raft_propose(&s.raft, SLICE("x"), &index, &s.u), 0);
	(void)solo_flush(&s);
	CHECK_STR(solo_receive(&s, 2, has), "");
	CHECK_STR(solo_receive(&s, 2, (struct raft_message){ .type = RAFT_OUTDATED, .term = 4,
							      .index = 3 }), "config");
	CHECK(raft_is_outdated(&s.raft, 2) && !raft_is_outdated(&s.raft, 3));
	CHECK_STR(solo_receive(&s, 2, has), "");	/* already reported */
	(void)solo_persisted(&s);
	CHECK_INT(s.raft.commit, 4);
	(void)solo_receive(&s, 3, has);
	CHECK_INT(s.raft.commit, 5);
	solo_done(&s);
}

static struct cluster c;

/* Any member, follower or leader; the others continue. */
TEST(a_restored_older_disk_is_recognised_by_the_others)
{
	for (uint64_t seed = 1; seed <= 20 && !unit_failed(); seed++) {
		struct cluster_node *leader, *node;
		uint64_t last;

		cluster_init(&c, seed, 3, 0);
		cluster_start_all(&c);
		leader = cluster_lead(&c);
		node = seed % 3 ? &c.nodes[leader->id % 3] : leader;
		cluster_run(&c, 300);
		last = node->written;
		CHECK_INT(cluster_propose(&c, "lost"), 0);
		cluster_run(&c, 300);
		cluster_crash(&c, node->id, 0, 1);
		cluster_set_back(&c, node->id, last - seed % 2);
		(void)cluster_lead(&c);
		cluster_start(&c, node->id);
		cluster_run(&c, 200);
		CHECK(node->outdated);
		CHECK_INT(cluster_propose(&c, "more"), 0);
		cluster_crash(&c, node->id, 0, 1);
		cluster_run(&c, 300);
		cluster_check_equal(&c);
		cluster_done(&c);
	}
}
