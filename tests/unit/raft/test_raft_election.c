/* Terms and votes: exact answers of one node, then clusters that lose their leader. */
#include "raft_cluster.h"
#include "raft_solo.h"
#include "unit.h"

#define MESSAGE(...) ((struct raft_message){ __VA_ARGS__ })
#define VOTE(t, i, l, ...) \
	MESSAGE(.type = RAFT_VOTE, .term = (t), .index = (i), .log_term = (l), __VA_ARGS__)

/* A request of node 2 to node 1 of 1, 2, 3, whose log is 1/1 2/1 3/2. */
static const struct {
	uint64_t term, vote;		/* of node 1 */
	struct raft_message asked;
	const char *said, *durable;	/* at once, and after the sync */
} votes[] = {
	{ 3, 0, { .type = RAFT_VOTE, .term = 3, .index = 3, .log_term = 2 },
	  "hard 3/2", "2: yes 3" },
	{ 3, 2, { .type = RAFT_VOTE, .term = 3, .index = 3, .log_term = 2 }, "2: yes 3", "" },
	{ 3, 3, { .type = RAFT_VOTE, .term = 3, .index = 3, .log_term = 2 }, "2: no 3", "" },
	{ 3, 1, { .type = RAFT_VOTE, .term = 3, .index = 9, .log_term = 2 }, "2: no 3", "" },
	{ 3, 0, { .type = RAFT_VOTE, .term = 2, .index = 3, .log_term = 2 }, "2: no 3", "" },
	/* One record for the new term and the vote. */
	{ 3, 3, { .type = RAFT_VOTE, .term = 4, .index = 3, .log_term = 2 },
	  "hard 4/2", "2: yes 4" },
	/* Our log is newer: because of its last term, or its length. */
	{ 3, 0, { .type = RAFT_VOTE, .term = 4, .index = 9, .log_term = 1 }, "hard 4/0", "" },
	{ 3, 0, { .type = RAFT_VOTE, .term = 4, .index = 2, .log_term = 2 }, "hard 4/0", "" },
	{ 3, 0, { .type = RAFT_VOTE, .term = 4, .index = 1, .log_term = 3 },
	  "hard 4/2", "2: yes 4" },
	{ 3, 0, { .type = RAFT_VOTE, .term = 3, .index = 2, .log_term = 2 }, "2: no 3", "" },
	/* A pre-vote writes nothing, and does not prevent another one. */
	{ 3, 3, { .type = RAFT_VOTE, .term = 4, .index = 3, .log_term = 2, .pre = 1 },
	  "2: yes 4 pre", "" },
	{ 3, 0, { .type = RAFT_VOTE, .term = 4, .index = 2, .log_term = 2, .pre = 1 },
	  "2: no 3 pre", "" },
	{ 3, 0, { .type = RAFT_VOTE, .term = 3, .index = 3, .log_term = 2, .pre = 1 },
	  "2: no 3 pre", "" },
	{ 3, 0, { .type = RAFT_VOTE, .term = 9, .index = 0, .log_term = 0, .pre = 1 },
	  "2: no 3 pre", "" },
};

TEST(a_vote_is_given_once_a_term_to_a_log_that_is_whole)
{
	for (size_t i = 0; i < sizeof(votes) / sizeof(*votes); i++) {
		struct solo s;

		solo_init(&s, "1 2 3", "1 1 2", votes[i].term, votes[i].vote);
		CHECK_STR(solo_receive(&s, 2, votes[i].asked), votes[i].said);
		CHECK_STR(solo_persisted(&s), votes[i].durable);
		solo_done(&s);
	}
}

TEST(a_vote_is_sent_only_when_it_is_durable)
{
	struct solo s;

	solo_init(&s, "1 2 3", "1", 1, 0);
	CHECK_STR(solo_receive(&s, 2, VOTE(2, 1, 1)), "hard 2/2");
	CHECK_STR(solo_receive(&s, 2, VOTE(2, 1, 1)), "");	/* repeated: the first answer is on
								 * its way */
	CHECK_STR(solo_receive(&s, 3, VOTE(2, 1, 1)), "");
	CHECK_STR(solo_receive(&s, 3, VOTE(3, 1, 1, .pre = 1)), "");
	CHECK_STR(solo_persisted(&s), "2: yes 2");
	CHECK_STR(solo_receive(&s, 3, VOTE(2, 1, 1)), "3: no 2");
	/* A newer term arrives before the sync has finished: the old vote no longer matters. */
	CHECK_STR(solo_receive(&s, 3, VOTE(3, 1, 1)), "hard 3/3");
	CHECK_STR(solo_receive(&s, 2, VOTE(4, 1, 1)), "hard 4/2");
	CHECK_STR(solo_persisted(&s), "2: yes 4");
	solo_done(&s);
}

TEST(a_follower_with_a_leader_refuses_other_candidates)
{
	struct solo s;

	solo_init(&s, "1 2 3", "1 1 2", 3, 0);
	CHECK_STR(solo_receive(&s, 3, solo_append(&s, 3, 3, 2, "")), "3: has 3 3/2; role");
	CHECK_STR(solo_receive(&s, 2, VOTE(4, 3, 2, .pre = 1)), "2: no 3 pre");
	CHECK_STR(solo_receive(&s, 2, VOTE(9, 9, 3)), "2: no 3");
	s.now += RAFT_ELECTION_MS - 1;
	CHECK_STR(solo_receive(&s, 2, VOTE(4, 3, 2, .pre = 1)), "2: no 3 pre");
	s.now += 1;	/* the leader has been silent */
	CHECK_STR(solo_receive(&s, 2, VOTE(4, 3, 2, .pre = 1)), "2: yes 4 pre");
	CHECK_STR(solo_receive(&s, 2, VOTE(4, 3, 2)), "hard 4/2; role");
	solo_done(&s);
}

TEST(a_vote_that_the_leader_wants_or_whose_leader_is_gone_is_given_at_once)
{
	struct solo s;

	solo_init(&s, "1 2 3", "1 1 2", 3, 0);
	(void)solo_receive(&s, 3, solo_append(&s, 3, 3, 2, ""));
	CHECK_STR(solo_receive(&s, 2, VOTE(4, 3, 2, .transfer = 1)), "hard 4/2; role");
	CHECK_STR(solo_persisted(&s), "2: yes 4");
	solo_done(&s);
	solo_init(&s, "1 2 3", "1 1 2", 3, 0);
	(void)solo_receive(&s, 3, solo_append(&s, 3, 3, 2, ""));
	CHECK_STR(solo_down(&s, 2), "");
	CHECK_STR(solo_receive(&s, 2, VOTE(4, 3, 2, .pre = 1)), "2: no 3 pre");
	CHECK_STR(solo_down(&s, 3), "2: yes 4 pre; role");
	CHECK_INT(s.raft.deadline_ms, s.now + RAFT_WAY_MS);
	CHECK_STR(solo_receive(&s, 2, VOTE(4, 3, 2, .pre = 1)), "2: yes 4 pre");
	CHECK_STR(solo_receive(&s, 2, VOTE(4, 3, 2)), "hard 4/2");
	solo_done(&s);
}

TEST(a_refused_pre_vote_is_not_granted_after_another_message_of_the_leader)
{
	struct solo s;

	solo_init(&s, "1 2 3", "1 1 2", 3, 0);
	(void)solo_receive(&s, 3, solo_append(&s, 3, 3, 2, ""));
	CHECK_STR(solo_receive(&s, 2, VOTE(4, 3, 2, .pre = 1)), "2: no 3 pre");
	(void)solo_receive(&s, 3, solo_append(&s, 3, 3, 2, ""));
	CHECK_STR(solo_down(&s, 3), "role");
	CHECK_INT(s.raft.deadline_ms, s.now);	/* no other follower is connected */
	solo_done(&s);
}

/* Otherwise both begin the same term and split the votes. */
TEST(of_two_members_that_ask_for_pre_votes_at_once_one_gives_way)
{
	struct solo s;

	solo_init(&s, "1 2 3", "1 1 2", 3, 0);
	(void)solo_receive(&s, 3, solo_append(&s, 3, 3, 2, ""));
	(void)solo_down(&s, 3);
	(void)solo_tick(&s, 0);
	CHECK_INT(s.raft.role, RAFT_PRE_CANDIDATE);
	/* The logs are equal: the lower id goes on. */
	CHECK_STR(solo_receive(&s, 2, VOTE(4, 3, 2, .pre = 1)), "2: yes 4 pre");
	CHECK_INT(s.raft.role, RAFT_PRE_CANDIDATE);
	CHECK_STR(solo_receive(&s, 2, VOTE(4, 4, 2, .pre = 1)), "2: yes 4 pre; role");
	CHECK_INT(s.raft.role, RAFT_FOLLOWER);
	CHECK_INT(s.raft.deadline_ms, s.now + RAFT_WAY_MS);
	solo_done(&s);
}

TEST(the_leader_itself_may_ask)
{
	struct solo s;

	solo_init(&s, "1 2 3", "1 1 2", 3, 0);
	(void)solo_receive(&s, 3, solo_append(&s, 3, 3, 2, ""));
	CHECK_STR(solo_receive(&s, 3, VOTE(4, 3, 2, .pre = 1)), "3: yes 4 pre");
	solo_done(&s);
}

/* A candidate that cannot win must not delay others that can (thesis 3.4). */
TEST(only_a_vote_or_a_leader_moves_the_deadline)
{
	struct solo s;
	uint64_t deadline;

	solo_init(&s, "1 2 3", "1 1 2", 3, 0);
	deadline = s.raft.deadline_ms;
	s.now += 300;
	CHECK_STR(solo_receive(&s, 2, VOTE(4, 2, 1)), "hard 4/0");
	CHECK_INT(s.raft.deadline_ms, deadline);
	CHECK_STR(solo_receive(&s, 2, VOTE(5, 3, 2, .pre = 1)), "");
	CHECK_INT(s.raft.deadline_ms, deadline);
	CHECK_STR(solo_receive(&s, 3, VOTE(4, 3, 2)), "hard 4/3");
	CHECK(s.raft.deadline_ms >= s.now + RAFT_ELECTION_MS);
	deadline = s.raft.deadline_ms;
	s.now += 300;
	(void)solo_receive(&s, 3, solo_append(&s, 4, 3, 2, ""));
	CHECK(s.raft.deadline_ms >= s.now + RAFT_ELECTION_MS);
	solo_done(&s);
}

TEST(attempts_slow_down_without_answers)
{
	struct solo s;
	uint64_t begin, last = 0;
	int attempts = 0;

	solo_init(&s, "1 2 3", "1 1 2", 3, 0);
	(void)solo_receive(&s, 3, solo_append(&s, 3, 3, 2, ""));
	(void)solo_down(&s, 3);
	begin = s.now;
	while (s.now - begin < 10000) {
		uint64_t wait = s.raft.deadline_ms - s.now;

		(void)solo_tick(&s, wait);
		attempts++;
		last = s.raft.deadline_ms - s.now;
		CHECK(attempts > 1 || last <= 2 * RAFT_TURN_MS);
	}
	CHECK(attempts > 10 && attempts < 45);
	CHECK(last >= RAFT_ELECTION_MS);
	solo_done(&s);
}

TEST(a_leader_needs_pre_votes_and_then_votes)
{
	struct solo s;

	solo_init(&s, "1 2 3", "1 1 2", 3, 0);
	CHECK(s.raft.deadline_ms >= s.now + RAFT_ELECTION_MS);
	CHECK(s.raft.deadline_ms < s.now + 2 * RAFT_ELECTION_MS);
	CHECK_STR(solo_tick(&s, RAFT_ELECTION_MS - 1), "");
	CHECK_STR(solo_tick(&s, RAFT_ELECTION_MS),
		  "2: vote 4 3/2 pre; 3: vote 4 3/2 pre; role");
	CHECK_INT(s.raft.role, RAFT_PRE_CANDIDATE);
	/* An answer to another request does not count. */
	CHECK_STR(solo_receive(&s, 2, MESSAGE(.type = RAFT_VOTE_REPLY, .term = 5, .pre = 1,
					      .granted = 1)), "");
	CHECK_STR(solo_receive(&s, 2, MESSAGE(.type = RAFT_VOTE_REPLY, .term = 4,
					      .granted = 1)), "");
	CHECK_STR(solo_receive(&s, 9, MESSAGE(.type = RAFT_VOTE_REPLY, .term = 4, .pre = 1,
					      .granted = 1)), "");
	CHECK_STR(solo_receive(&s, 2, MESSAGE(.type = RAFT_VOTE_REPLY, .term = 4, .pre = 1,
					      .granted = 1)), "hard 4/1; role");
	CHECK_INT(s.raft.role, RAFT_CANDIDATE);
	/* Sends no requests before the vote is durable. */
	CHECK_STR(solo_up(&s, 2), "2: had 4 0/4");
	CHECK_STR(solo_receive(&s, 2, MESSAGE(.type = RAFT_VOTE_REPLY, .term = 4,
					      .granted = 1)), "");	/* and ignores answers */
	CHECK_STR(solo_persisted(&s), "2: vote 4 3/2; 3: vote 4 3/2");
	CHECK_STR(solo_up(&s, 3), "3: vote 4 3/2");
	CHECK_STR(solo_receive(&s, 2, MESSAGE(.type = RAFT_VOTE_REPLY, .term = 4, .pre = 1,
					      .granted = 1)), "");
	CHECK_STR(solo_receive(&s, 3, MESSAGE(.type = RAFT_VOTE_REPLY, .term = 4)), "");
	CHECK_STR(solo_receive(&s, 2, MESSAGE(.type = RAFT_VOTE_REPLY, .term = 4,
					      .granted = 1)), "entry 4/4; role");
	CHECK_INT(s.raft.role, RAFT_LEADER);
	CHECK(!raft_is_ready(&s.raft));
	CHECK_STR(solo_flush(&s), "2: append 4 3/2 +1 commit 0; 3: append 4 3/2 +1 commit 0");
	CHECK_STR(solo_receive(&s, 2, MESSAGE(.type = RAFT_APPEND_REPLY, .term = 4, .index = 4,
					      .log_term = 4, .granted = 1)), "");
	CHECK_STR(solo_persisted(&s), "commit 4; role");
	CHECK(raft_is_ready(&s.raft));
	solo_done(&s);
}

TEST(a_refusal_in_a_newer_term_is_followed)
{
	struct solo s;

	solo_init(&s, "1 2 3", "1 1 2", 3, 0);
	(void)solo_tick(&s, 2 * RAFT_ELECTION_MS);
	CHECK_STR(solo_receive(&s, 2, MESSAGE(.type = RAFT_VOTE_REPLY, .term = 7, .pre = 1)),
		  "hard 7/0; role");
	CHECK_INT(s.raft.role, RAFT_FOLLOWER);
	solo_done(&s);
	solo_init(&s, "1 2 3", "1 1 2", 3, 0);
	solo_lead(&s);
	CHECK_STR(solo_receive(&s, 2, MESSAGE(.type = RAFT_APPEND_REPLY, .term = 9, .index = 1,
					      .log_term = 1)), "hard 9/0; role");
	CHECK_INT(s.raft.role, RAFT_FOLLOWER);
	CHECK_INT(s.raft.leader, 0);
	solo_done(&s);
}

TEST(a_candidate_follows_a_leader_of_its_term)
{
	struct solo s;

	solo_init(&s, "1 2 3", "1 1 2", 3, 0);
	(void)solo_tick(&s, 2 * RAFT_ELECTION_MS);
	(void)solo_receive(&s, 2, MESSAGE(.type = RAFT_VOTE_REPLY, .term = 4, .pre = 1,
					  .granted = 1));
	(void)solo_persisted(&s);
	CHECK_STR(solo_receive(&s, 3, solo_append(&s, 4, 3, 2, "4")), "entry 4/4; role");
	CHECK_INT(s.raft.leader, 3);
	CHECK_STR(solo_persisted(&s), "3: has 4 4/4");
	/* A second leader in the same term is impossible. */
	CHECK_STR(solo_receive(&s, 2, solo_append(&s, 4, 4, 4, "4")), "");
	/* A leader of an older term learns the newer one. */
	CHECK_STR(solo_receive(&s, 2, solo_append(&s, 3, 3, 2, "3")), "2: refuses 4 0/0");
	solo_done(&s);
}

TEST(a_learner_votes_if_it_is_asked_but_never_asks)
{
	struct solo s;

	solo_init(&s, "1- 2 3", "1 1 2", 3, 0);
	CHECK_INT(s.raft.deadline_ms, 0);
	CHECK_STR(solo_receive(&s, 2, VOTE(4, 3, 2)), "hard 4/2");
	CHECK_STR(solo_persisted(&s), "2: yes 4");
	(void)solo_receive(&s, 2, solo_append(&s, 4, 3, 2, ""));
	CHECK_INT(s.raft.leader, 2);
	CHECK_STR(solo_tick(&s, 2 * RAFT_ELECTION_MS), "role");	/* it only knows no leader */
	CHECK_INT(s.raft.leader, 0);
	CHECK_INT(s.raft.deadline_ms, 0);
	(void)solo_receive(&s, 2, solo_append(&s, 4, 3, 2, ""));
	CHECK_STR(solo_down(&s, 2), "role");
	CHECK_INT(s.raft.deadline_ms, 0);
	solo_done(&s);
}

TEST(a_node_with_nothing_waits_and_votes)
{
	struct solo s;

	solo_init(&s, "", "", 0, 0);
	CHECK_INT(s.raft.deadline_ms, 0);
	CHECK_STR(solo_receive(&s, 2, VOTE(4, 3, 2)), "hard 4/2");
	CHECK_STR(solo_persisted(&s), "2: yes 4");
	solo_done(&s);
}

TEST(a_removed_leader_may_lead_again_until_others_know)
{
	struct raft_config two = { .count = 2, .members = { { .id = 2, .votes = 1 },
							    { .id = 3, .votes = 1 } } };
	struct solo s;
	uint64_t index;

	solo_init(&s, "1 2 3", "1", 1, 0);
	solo_lead(&s);
	CHECK_INT(raft_propose_config(&s.raft, &two, &index, &s.u), 0);
	(void)solo_persisted(&s);
	for (int ms = 0; ms < 2 * RAFT_ELECTION_MS; ms += RAFT_HEARTBEAT_MS)
		(void)solo_tick(&s, RAFT_HEARTBEAT_MS);		/* no answers */
	CHECK_INT(s.raft.role, RAFT_FOLLOWER);
	CHECK(s.raft.deadline_ms != 0);
	CHECK_STR(solo_tick(&s, 2 * RAFT_ELECTION_MS),
		  "2: vote 3 3/2 pre; 3: vote 3 3/2 pre; role");
	/* A learner's own vote does not count: it needs two others. */
	CHECK_STR(solo_receive(&s, 2, MESSAGE(.type = RAFT_VOTE_REPLY, .term = 3, .pre = 1,
					      .granted = 1)), "");
	CHECK_STR(solo_receive(&s, 3, MESSAGE(.type = RAFT_VOTE_REPLY, .term = 3, .pre = 1,
					      .granted = 1)), "hard 3/1; role");
	solo_done(&s);
}

TEST(a_leader_that_hears_no_majority_steps_down)
{
	struct solo s;
	uint64_t begin;

	solo_init(&s, "1 2 3", "1", 1, 0);
	solo_lead(&s);
	begin = s.now;
	while (s.raft.role == RAFT_LEADER && s.now < begin + 5000) {
		(void)solo_tick(&s, s.raft.deadline_ms - s.now);
		/* Messages of learners, unknown nodes and older terms do not matter. */
		(void)solo_receive(&s, 2, MESSAGE(.type = RAFT_APPEND_REPLY, .term = 1,
						  .index = 1, .log_term = 1, .granted = 1));
	}
	CHECK(s.now - begin >= RAFT_ELECTION_MS && s.now - begin <= 2 * RAFT_ELECTION_MS);
	CHECK_INT(s.raft.leader, 0);
	CHECK_INT(s.raft.hard.term, 2);
	solo_done(&s);
}

TEST(a_leader_that_hears_one_of_two_others_stays)
{
	struct solo s;

	solo_init(&s, "1 2 3", "1", 1, 0);
	solo_lead(&s);
	for (int i = 0; i < 50; i++) {
		(void)solo_tick(&s, s.raft.deadline_ms - s.now);
		(void)solo_receive(&s, 2, MESSAGE(.type = RAFT_APPEND_REPLY, .term = 2,
						  .index = 2, .log_term = 2, .granted = 1));
		CHECK_INT(s.raft.role, RAFT_LEADER);
	}
	solo_done(&s);
}

/* ---- clusters ---------------------------------------------------------------------- */

static struct cluster c;

TEST(a_leader_whose_process_ends_is_replaced_within_40_ms)
{
	uint64_t longest = 0, total = 0;

	for (uint64_t seed = 1; seed <= 100 && !unit_failed(); seed++) {
		struct cluster_node *leader;
		uint64_t begin, term;

		cluster_init(&c, seed, seed % 2 ? 3 : 5, 0);
		cluster_start_all(&c);
		leader = cluster_lead(&c);
		cluster_run(&c, 300);
		term = leader->raft.hard.term;
		begin = c.now;
		cluster_crash(&c, leader->id, 0, 1);
		leader = cluster_lead(&c);
		CHECK(leader->raft.hard.term > term);
		longest = c.now - begin > longest ? c.now - begin : longest;
		total += c.now - begin;
		cluster_done(&c);
	}
	CHECK(longest < 40);
	CHECK(total / 100 < 15);
}

/* Kills the leader. Each other node notices it up to notice_ms later; a message takes up to 4 ms,
 * a sync up to 8 ms. Returns the ms until another leader is ready. */
static uint64_t replace_leader(uint64_t notice_ms)
{
	uint64_t old = cluster_lead(&c)->id, begin = c.now, notices[CLUSTER_NODES + 1];

	cluster_crash(&c, old, 0, 0);
	for (uint64_t id = 1; id <= c.node_count; id++)
		notices[id] = begin + rng_below(&c.rng, notice_ms + 1);
	while (!cluster_leader(&c) && c.now < begin + 1000) {
		for (uint64_t id = 1; id <= c.node_count; id++) {
			struct cluster_node *n = cluster_node(&c, id);

			if (id == old || notices[id] != c.now)
				continue;
			raft_peer_down(&n->raft, old, &n->u);
			cluster_take(&c, n);
		}
		c.delay_max = 1 + (uint32_t)rng_below(&c.rng, 4);
		c.disk_ms = 1 + (uint32_t)rng_below(&c.rng, 8);
		cluster_run(&c, 1);
	}
	return c.now - begin;
}

TEST(followers_that_notice_the_end_of_a_leader_at_different_times_do_not_split_the_votes)
{
	uint64_t total = 0;

	for (uint64_t seed = 1; seed <= 200 && !unit_failed(); seed++) {
		uint64_t ms;

		cluster_init(&c, seed, seed % 2 ? 3 : 5, 0);
		cluster_start_all(&c);
		(void)cluster_lead(&c);
		cluster_run(&c, 300);
		ms = replace_leader(5);
		CHECK(ms < 60);
		total += ms;
		cluster_done(&c);
	}
	CHECK(total / 200 < 30);
}

TEST(a_candidate_that_cannot_win_delays_others_only_once)
{
	for (uint64_t seed = 1; seed <= 100 && !unit_failed(); seed++) {
		uint64_t first, second;

		cluster_init(&c, seed, 5, 0);
		cluster_start_all(&c);
		first = cluster_lead(&c)->id == 1 ? 2 : 1;
		second = first + 1 == cluster_lead(&c)->id ? first + 2 : first + 1;
		cluster_run(&c, 300);
		for (uint64_t id = 1; id <= 5; id++) {
			if (id != first && id != second)
				cluster_cut(&c, first, id, 1);
		}
		CHECK(replace_leader(5) < 100);
		cluster_done(&c);
	}
}

/* A sync takes longer than the first pause between two attempts: a candidate that tried again
 * before its votes arrived would waste them. */
TEST(slow_disks_cost_an_election_no_second_attempt)
{
	for (uint64_t seed = 1; seed <= 50 && !unit_failed(); seed++) {
		uint64_t begin, old;

		cluster_init(&c, seed, 3, 0);
		c.disk_ms = 20;
		cluster_start_all(&c);
		old = cluster_lead(&c)->id;
		cluster_run(&c, 300);
		begin = c.now;
		cluster_crash(&c, old, 0, 1);
		(void)cluster_lead(&c);
		CHECK(c.now - begin < 100);
		cluster_done(&c);
	}
}

TEST(a_leader_that_is_silent_is_replaced_within_400_ms)
{
	for (uint64_t seed = 1; seed <= 100 && !unit_failed(); seed++) {
		struct cluster_node *leader;
		uint64_t begin, old;

		cluster_init(&c, seed, 3, 0);
		cluster_start_all(&c);
		leader = cluster_lead(&c);
		cluster_run(&c, 300);
		old = leader->id;
		begin = c.now;
		cluster_crash(&c, old, 0, 0);
		leader = cluster_lead(&c);
		CHECK(c.now - begin >= RAFT_ELECTION_MS - RAFT_HEARTBEAT_MS);
		CHECK(c.now - begin < 400);
		cluster_done(&c);
	}
}

/* A separated node returns: because of the pre-vote its term has not grown, and the leader
 * stays. */
TEST(a_separated_node_does_not_disturb_the_leader)
{
	struct cluster_node *leader;
	uint64_t term, other;

	cluster_init(&c, 3, 3, 0);
	cluster_start_all(&c);
	leader = cluster_lead(&c);
	term = leader->raft.hard.term;
	other = leader->id % 3 + 1;
	cluster_cut(&c, other, leader->id, 1);	/* but it can still reach the third node */
	cluster_run(&c, 10 * RAFT_ELECTION_MS);
	CHECK_INT(cluster_propose(&c, "a"), 0);
	cluster_run(&c, 100);
	CHECK_INT(leader->raft.hard.term, term);
	cluster_cut(&c, other, leader->id, 0);
	cluster_run(&c, 2 * RAFT_ELECTION_MS);
	CHECK(raft_is_ready(&leader->raft));
	CHECK_INT(leader->raft.hard.term, term);
	cluster_check_equal(&c);
	cluster_done(&c);
}

TEST(nothing_moves_on_an_idle_node_alone)
{
	uint64_t sent, written;

	cluster_init(&c, 3, 1, 0);
	cluster_start_all(&c);
	(void)cluster_lead(&c);
	sent = c.nodes[0].sent;
	written = c.nodes[0].written;
	cluster_run(&c, 10000);
	CHECK_INT(c.nodes[0].raft.deadline_ms, 0);
	CHECK_INT(c.nodes[0].sent, sent);
	CHECK_INT(c.nodes[0].written, written);
	cluster_done(&c);
}
