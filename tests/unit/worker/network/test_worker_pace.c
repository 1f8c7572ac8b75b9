/* When a node probes its peers' gateways, and when it considers a gateway silent. */
#include "applets/worker/network/pace.h"
#include "unit.h"

enum { PACED_MAX = 200, PACED_HOUR_MS = 3600 * 1000 };

static struct netmap_node paced_nodes[PACED_MAX];

static struct probe_peer make_paced_peer(uint32_t nodes, uint32_t own, uint32_t other)
{
	const struct data_plane d = { .nodes = { .nodes = paced_nodes, .node_count = nodes } };
	struct probe_peer peer = { .link = 0 };

	pace_set_rest(&d, &paced_nodes[own], &paced_nodes[other], &peer);
	return peer;
}

static struct pace_tick make_idle_tick(uint64_t now_ms)
{
	return (struct pace_tick){ .now_ms = now_ms, .last_ms = now_ms - PACE_TICK_MS };
}

static uint32_t count_hourly_questions(struct probe_peer peer, bool answers)
{
	struct peer_pace pace = { 0 };
	uint32_t count = 0;

	for (uint64_t ms = PACE_TICK_MS; ms <= PACED_HOUR_MS; ms += PACE_TICK_MS) {
		count += pace_asks(&pace, &peer, make_idle_tick(ms));
		if (answers)
			pace = (struct peer_pace){ 0 };
	}
	return count;
}

static uint64_t time_to_silence(struct probe_peer peer, uint64_t from_ms, bool is_used)
{
	struct peer_pace pace = { 0 };

	for (uint64_t ms = from_ms; !pace.silent_ms; ms += PACE_TICK_MS) {
		struct pace_tick tick = make_idle_tick(ms);

		tick.is_used = is_used;
		(void)pace_asks(&pace, &peer, tick); /* no answer comes */
	}
	return pace.silent_ms - from_ms;
}

TEST(an_idle_node_asks_every_peer_and_no_more_often_in_a_larger_swarm)
{
	for (uint32_t nodes = 2; nodes < PACED_MAX; nodes *= 2) {
		uint32_t sum = 0;

		for (uint32_t i = 1; i < nodes; i++) {
			const uint32_t count =
				count_hourly_questions(make_paced_peer(nodes, 0, i), true);

			CHECK(count > 0);
			sum += count;
		}
		CHECK(sum <= 360);
	}
}

TEST(the_longer_heartbeat_of_two_nodes_counts_for_both)
{
	paced_nodes[1].heartbeat_s = 120;
	CHECK_INT(count_hourly_questions(make_paced_peer(3, 0, 1), true), 4);
	CHECK_INT(count_hourly_questions(make_paced_peer(3, 1, 0), true), 4);
	CHECK(count_hourly_questions(make_paced_peer(3, 0, 2), true) > 100);
	paced_nodes[1].heartbeat_s = 0;
}

TEST(a_used_path_is_silent_within_a_second_and_a_cut_off_node_knows_within_40)
{
	for (uint32_t nodes = 2; nodes < PACED_MAX; nodes *= 2) {
		for (uint64_t from_ms = 1000; from_ms < 100000; from_ms += 7001) {
			uint64_t first_ms = UINT64_MAX;

			for (uint32_t i = 1; i < nodes; i++) {
				const struct probe_peer peer = make_paced_peer(nodes, 0, i);
				const uint64_t ms = time_to_silence(peer, from_ms, false);

				CHECK_INT(time_to_silence(peer, from_ms, true), 900);
				first_ms = ms < first_ms ? ms : first_ms;
			}
			CHECK(first_ms < 40000);
		}
	}
}

TEST(a_silent_peer_is_asked_rarely_but_at_once_after_a_change)
{
	const struct probe_peer peer = make_paced_peer(2, 0, 1);
	struct peer_pace pace = { .silent_ms = 1, .again_ms = PACED_HOUR_MS };
	struct pace_tick tick = make_idle_tick(1000);

	CHECK(count_hourly_questions(peer, false) < 2 * count_hourly_questions(peer, true));
	CHECK(!pace_asks(&pace, &peer, tick));
	tick.has_news = true;
	CHECK(pace_asks(&pace, &peer, tick));
}
