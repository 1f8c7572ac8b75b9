/* The election timeout on slow hosts, and the commit index after a restart. */
#include "raft_cluster.h"
#include "unit.h"

static struct cluster slow;

/* Stalls a member. To the others, a stalled process is a member whose messages do not arrive. */
static void stall_member(uint64_t id, uint64_t ms)
{
	for (int on = 1; on >= 0; on--) {
		for (uint64_t other = 1; other <= slow.node_count; other++) {
			if (other != id)
				cluster_cut(&slow, id, other, on);
		}
		cluster_run(&slow, on ? ms : 1000);
	}
}

static uint64_t failover_ms(int is_seen)
{
	uint64_t from = slow.now, id = cluster_lead(&slow)->id;

	cluster_crash(&slow, id, 0, is_seen);
	while (!cluster_leader(&slow) && slow.now - from < 60000)
		cluster_run(&slow, 5);
	from = slow.now - from;
	cluster_start(&slow, id);
	cluster_run(&slow, 1000);
	return from;
}

static void begin_slow_cluster(uint64_t seed, uint32_t voters)
{
	cluster_init(&slow, seed, voters, 0);
	cluster_start_all(&slow);
	cluster_lead(&slow);
	cluster_run(&slow, 1000);
}

TEST(a_leader_that_is_often_late_keeps_its_role)
{
	for (uint64_t seed = 1; seed <= 20; seed++) {
		uint64_t term;

		begin_slow_cluster(seed, seed % 2 ? 3 : 5);
		for (int i = 0; i < 3; i++)
			stall_member(cluster_lead(&slow)->id, 900);
		term = cluster_lead(&slow)->raft.hard.term;
		for (uint64_t i = 0; i < 20; i++)
			stall_member(cluster_lead(&slow)->id, 400 + i * 50);
		CHECK_INT(cluster_lead(&slow)->raft.hard.term, term);
		CHECK(failover_ms(1) < 100);
		cluster_done(&slow);
	}
}

TEST(dead_leaders_and_transfers_do_not_make_the_next_failover_slower)
{
	begin_slow_cluster(1, 3);
	for (int i = 0; i < 6; i++) {
		struct cluster_node *n = cluster_lead(&slow);

		n->u = (struct raft_update){ .arena = &n->arena, .now_ms = slow.now };
		CHECK_INT(raft_transfer(&n->raft, 0, &n->u), 0);
		cluster_take(&slow, n);
		cluster_run(&slow, 1000);
		CHECK(failover_ms(0) <= 450);
	}
	cluster_done(&slow);
}

TEST(the_election_timeout_returns_when_the_hosts_are_fast_again)
{
	begin_slow_cluster(1, 3);
	for (int i = 0; i < 3; i++)
		stall_member(cluster_lead(&slow)->id, 500);
	CHECK(cluster_lead(&slow)->raft.election_ms > 1000);
	cluster_run(&slow, (uint64_t)8 * RAFT_DELAY_KEPT_MS);
	CHECK(failover_ms(0) <= 450);
	cluster_done(&slow);
}

TEST(heartbeats_may_wait_behind_bulk_data_but_only_while_it_flows)
{
	for (int is_crowded = 0; is_crowded <= 1; is_crowded++) {
		begin_slow_cluster(1, 2);
		const uint64_t term = cluster_lead(&slow)->raft.hard.term;

		for (uint64_t id = 1; id <= 2 && is_crowded; id++)
			raft_crowded(&cluster_node(&slow, id)->raft, slow.now);
		cluster_run(&slow, 400);
		stall_member(1, 800);
		CHECK_INT(cluster_lead(&slow)->raft.hard.term == term, is_crowded);
		cluster_done(&slow);
	}
	begin_slow_cluster(1, 3);
	for (uint64_t id = 1; id <= 3; id++)
		raft_crowded(&cluster_node(&slow, id)->raft, slow.now);
	cluster_run(&slow, RAFT_CROWDED_MS + 200);
	CHECK(failover_ms(0) <= 450);
	cluster_done(&slow);
}
