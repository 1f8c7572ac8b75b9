/* Nodes that exchange packets through the tunnel, over a wire that loses, reorders and repeats
 * datagrams. */
#include <endian.h>
#include <stdio.h>
#include <string.h>
#include "applets/tunnel/tunnel.h"
#include "base/mem.h"
#include "base/rng.h"
#include "codec/base64.h"
#include "unit.h"

enum { NODES = 3, WIRE_MAX = 4096, PACKET = 100, FIRST_ADDRESS = 0x0a000001 };

static const char *const ids[NODES] = { "node0", "node1", "node2" };

struct datagram {
	struct tunnel_endpoint from, to;
	size_t len;
	uint8_t bytes[300];
};

struct station {
	struct tunnel tunnel;
	struct tunnel_endpoint at;	/* where the others see it */
	int is_hidden;			/* behind NAT: hears only those that it has sent to */
	int has_sent_to[NODES];
	uint16_t heartbeat_s;
	const struct noise_key *listed;	/* by the managers; NULL: its newest key */
	uint32_t got;			/* packets */
	char last[PACKET];		/* the newest one's text */
};

static struct station stations[NODES];
static struct datagram wire[WIRE_MAX];
static uint32_t wire_count, sent_count;
static struct rng rng;
static uint64_t now_ms;
static int loss_percent;

static void invent_bytes(void *out, size_t n)
{
	for (size_t i = 0; i < n; i++)
		((uint8_t *)out)[i] = (uint8_t)rng_next(&rng);
}

static void put_on_wire(void *context, struct tunnel_endpoint to, const void *bytes, size_t n)
{
	struct station *s = context;
	struct datagram *d = &wire[wire_count];

	for (int i = 0; i < NODES; i++)
		s->has_sent_to[i] |= ip_equal(to.address, stations[i].at.address);
	sent_count++;
	if (wire_count == WIRE_MAX || n > sizeof(d->bytes) ||
	    rng_chance(&rng, (uint64_t)loss_percent, 100))
		return;
	wire_count++;
	d->from = s->at;
	d->to = to;
	d->len = n;
	memcpy(d->bytes, bytes, n);
}

static void take_packet(void *context, const void *packet, size_t n)
{
	struct station *s = context;

	CHECK_INT(n, PACKET);
	memcpy(s->last, (const char *)packet + 20, PACKET - 20);
	s->got++;
}

/* Passes on everything that is on the wire, and the answers, in random order. */
static void run_wire(void)
{
	while (wire_count) {
		uint32_t pick = (uint32_t)rng_below(&rng, wire_count);
		struct datagram d = wire[pick];

		wire[pick] = wire[--wire_count];
		for (int i = 0; i < NODES; i++) {
			struct station *s = &stations[i];
			uint32_t from = ip_v4(d.from.address) - FIRST_ADDRESS;

			if (!ip_equal(s->at.address, d.to.address) || s->at.port != d.to.port ||
			    (s->is_hidden && from < NODES && !s->has_sent_to[from]))
				continue;
			tunnel_receive(&s->tunnel, d.from, (struct slice){ (char *)d.bytes, d.len },
				       now_ms);
		}
	}
}

static void pass_time(uint64_t ms)
{
	for (uint64_t end_ms = now_ms + ms; now_ms < end_ms;) {
		now_ms += 50;
		for (int i = 0; i < NODES; i++)
			tunnel_tick(&stations[i].tunnel, now_ms);
		run_wire();
	}
}

/* The managers tell all nodes the keys of the first `count` nodes. */
static void distribute_keys(int count)
{
	struct netmap_node nodes[NODES];
	struct buf keys[NODES];
	struct netmap map = { .id = "", .nodes = nodes, .node_count = (uint32_t)count };

	for (int i = 0; i < count; i++) {
		const struct noise_key *key =
			stations[i].listed ? stations[i].listed : &stations[i].tunnel.next.open;

		buf_init(&keys[i], 64);
		base64_encode((struct slice){ (const char *)key, NOISE_KEY_LEN }, &keys[i]);
		nodes[i] = (struct netmap_node){ .id = ids[i], .key = buf_str(&keys[i]),
						 .address = ip_v4(stations[i].at.address) };
		nodes[i].heartbeat_s = stations[i].heartbeat_s;
		if (!nodes[i].address)
			nodes[i].ipv6 = stations[i].at.address;
		if (stations[i].is_hidden || !nodes[i].address)
			nodes[i].address = netmap_tunnel_address(ids[i]);
	}
	for (int i = 0; i < NODES; i++) {
		map.node = ids[i];
		tunnel_nodes(&stations[i].tunnel, &map, now_ms);
	}
	for (int i = 0; i < count; i++)
		buf_done(&keys[i]);
}

static void start_station(int i)
{
	struct station *s = &stations[i];
	struct noise_key secret;

	invent_bytes(&secret, sizeof(secret));
	s->tunnel = (struct tunnel){ .send = put_on_wire, .deliver = take_packet,
				     .random = invent_bytes, .context = s };
	s->at = (struct tunnel_endpoint){ ip_of_v4(FIRST_ADDRESS + (uint32_t)i), TUNNEL_PORT };
	tunnel_init(&s->tunnel, &secret, &secret);
}

static void start_stations(void)
{
	memset(stations, 0, sizeof(stations));
	wire_count = sent_count = 0;
	loss_percent = 0;
	now_ms = 1000;
	rng_init(&rng, 1);
	for (int i = 0; i < NODES; i++)
		start_station(i);
	distribute_keys(NODES);
}

static void stop_stations(void)
{
	for (int i = 0; i < NODES; i++)
		tunnel_done(&stations[i].tunnel);
}

static void send_text(int from, int to, const char *text)
{
	struct { uint8_t version, service; uint16_t length; uint32_t id, more, from, to;
		 char text[PACKET - 20]; } packet = {
		0x45, 0, htobe16(PACKET), 0, 0, htobe32(netmap_tunnel_address(ids[from])),
		htobe32(netmap_tunnel_address(ids[to])), "" };

	snprintf(packet.text, sizeof(packet.text), "%s", text);
	tunnel_transmit(&stations[from].tunnel, (struct slice){ (char *)&packet, sizeof(packet) },
			now_ms);
}

static int is_readable_on_wire(const char *text)
{
	for (uint32_t i = 0; i < wire_count; i++) {
		if (memmem(wire[i].bytes, wire[i].len, text, strlen(text)))
			return 1;
	}
	return 0;
}

TEST(packets_arrive_in_both_directions_and_are_unreadable_on_the_way)
{
	start_stations();
	send_text(0, 1, "first");
	run_wire();
	CHECK_STR(stations[1].last, "first");
	send_text(1, 0, "second");
	CHECK_INT(wire_count, 1);
	CHECK(!is_readable_on_wire("second"));
	run_wire();
	CHECK_STR(stations[0].last, "second");
	CHECK_INT(stations[2].got, 0);
	stop_stations();
}

TEST(a_removed_node_can_neither_send_nor_receive)
{
	start_stations();
	send_text(0, 2, "before");
	run_wire();
	CHECK_STR(stations[2].last, "before");
	distribute_keys(2);
	send_text(0, 2, "after");
	CHECK_INT(wire_count, 0);
	/* The removed node still knows the others. */
	send_text(2, 0, "after");
	CHECK_INT(wire_count, 1);
	run_wire();
	CHECK_STR(stations[0].last, "");
	stop_stations();
}

/* Its session and its handshakes are refused: the others have forgotten its key. */
TEST(a_removed_node_that_ignores_the_managers_is_not_heard)
{
	struct netmap_node nodes[2] = { { .id = "node0", .address = FIRST_ADDRESS },
					{ .id = "node1", .address = 0 } };
	struct netmap map = { .id = "", .node = "node0", .nodes = nodes, .node_count = 2 };

	start_stations();
	send_text(2, 0, "before");
	run_wire();
	CHECK_STR(stations[0].last, "before");
	tunnel_nodes(&stations[0].tunnel, &map, now_ms);
	for (int i = 0; i < 100; i++) {
		send_text(2, 0, "after");
		pass_time(3000);
	}
	CHECK_STR(stations[0].last, "before");
	stop_stations();
}

/* Each node makes a new key in turn, and uses it once the others know it. */
TEST(new_keys_lose_no_packet)
{
	struct noise_key secret;
	uint32_t sent = 0;

	start_stations();
	for (int i = 0; i < 4000; i++) {
		send_text(0, 1, "to");
		send_text(1, 0, "back");
		sent++;
		run_wire();
		pass_time(100);
		if (i % 700 != 300)
			continue;
		invent_bytes(&secret, sizeof(secret));
		noise_identity(&stations[i / 700 % 2].tunnel.next, &secret);
		distribute_keys(NODES);
	}
	CHECK_INT(stations[0].got, sent);
	CHECK_INT(stations[1].got, sent);
	stop_stations();
}

TEST(a_node_that_starts_again_is_reached_at_the_next_packet)
{
	start_stations();
	send_text(0, 1, "before");
	run_wire();
	tunnel_done(&stations[1].tunnel);
	start_station(1);
	distribute_keys(NODES);
	send_text(0, 1, "lost");	/* encrypted for the old process */
	run_wire();
	send_text(0, 1, "after");
	run_wire();
	CHECK_STR(stations[1].last, "after");
	send_text(1, 0, "answer");
	run_wire();
	CHECK_STR(stations[0].last, "answer");
	stop_stations();
}

TEST(a_repeated_datagram_is_delivered_once)
{
	struct datagram copy;

	start_stations();
	send_text(0, 1, "begin");
	run_wire();
	for (int i = 0; i < 100; i++) {
		send_text(0, 1, "once");
		copy = wire[0];
		run_wire();
		for (int k = 0; k < 3; k++)
			tunnel_receive(&stations[1].tunnel, copy.from,
				       (struct slice){ (char *)copy.bytes, copy.len }, now_ms);
	}
	CHECK_INT(stations[1].got, 101);
	stop_stations();
}

/* The wire delivers the 1,500 packets in random order. */
TEST(overtaken_packets_are_delivered)
{
	start_stations();
	send_text(0, 1, "begin");
	run_wire();
	for (int i = 0; i < 1500; i++)
		send_text(0, 1, "one of many");
	run_wire();
	CHECK_INT(stations[1].got, 1501);
	stop_stations();
}

TEST(the_tunnel_recovers_from_a_bad_network)
{
	start_stations();
	for (int percent = 30; percent <= 90; percent += 30) {
		loss_percent = percent;
		for (int i = 0; i < 600; i++) {
			send_text(0, 1, "x");
			send_text(1, 0, "x");
			pass_time(1000);
		}
		loss_percent = 0;
		pass_time(20000);
		send_text(0, 1, "again");
		pass_time(6000);
		CHECK_STR(stations[1].last, "again");
		stations[1].last[0] = '\0';
	}
	stop_stations();
}

/* A suspended host's clock jumps; its sessions are outdated then. */
TEST(the_tunnel_recovers_from_jumps_of_the_clock)
{
	static const uint64_t jumps_ms[] = { 130000, 179000, 181000, 3600000, 86400000 };

	start_stations();
	for (size_t i = 0; i < sizeof(jumps_ms) / sizeof(jumps_ms[0]); i++) {
		now_ms += jumps_ms[i];
		stations[1].last[0] = '\0';
		send_text(0, 1, "here");
		pass_time(100);
		CHECK_STR(stations[1].last, "here");
	}
	stop_stations();
}

TEST(a_node_that_moves_is_found_again)
{
	start_stations();
	send_text(0, 1, "begin");
	run_wire();
	stations[0].at.address = ip_of_v4(0x0b000001);
	send_text(0, 1, "from elsewhere");
	run_wire();
	send_text(1, 0, "to elsewhere");
	run_wire();
	CHECK_STR(stations[0].last, "to elsewhere");
	stop_stations();
}

TEST(a_node_behind_nat_gets_packets)
{
	start_stations();
	stations[2].is_hidden = 1;
	distribute_keys(NODES);
	tunnel_behind_nat(&stations[2].tunnel, 1, now_ms);
	pass_time(100);
	for (int hour = 0; hour < 3; hour++) {
		stations[2].last[0] = '\0';
		send_text(hour % 2, 2, "hello inside");
		run_wire();
		CHECK_STR(stations[2].last, "hello inside");
		pass_time(3600000);
	}
	stop_stations();
}

TEST(keepalives_behind_nat_follow_the_nodes_heartbeat)
{
	start_stations();
	stations[2].is_hidden = 1;
	tunnel_behind_nat(&stations[2].tunnel, 1, now_ms);
	for (int is_long = 1; is_long >= 0; is_long--) {
		stations[2].heartbeat_s = is_long ? 100 : 0;
		distribute_keys(NODES);
		pass_time(1000);
		sent_count = 0;
		pass_time(90000);
		CHECK(is_long ? sent_count == 0 : sent_count >= 6);
	}
	stop_stations();
}

/* Both have the router's address. The managers list one with its address in the tunnel, and learn
 * its address in the local network later. */
TEST(two_nodes_behind_the_same_nat_reach_each_other)
{
	char keys[2][80];
	struct netmap_node nodes[2] = { { .id = "node1", .address = 0x0c000001, .key = keys[0] },
					{ .id = "node2", .address = netmap_tunnel_address("node2"),
					  .key = keys[1] } };
	struct netmap map = { .id = "", .nodes = nodes, .node_count = 2 };

	start_stations();
	for (int i = 1; i < 3; i++) {
		tunnel_done(&stations[i].tunnel);
		start_station(i);
	}
	for (int step = 0; step < 2; step++) {
		for (int i = 0; i < 2; i++) {
			struct buf key;

			buf_init(&key, 64);
			base64_encode((struct slice){ (char *)&stations[i + 1].tunnel.identity.open,
						      NOISE_KEY_LEN }, &key);
			snprintf(keys[i], sizeof(keys[i]), "%s%s", buf_str(&key),
				 step == 0 ? "" : i == 0 ? "@10.0.0.2" : "@10.0.0.3");
			buf_done(&key);
		}
		for (int i = 0; i < 2; i++) {
			struct station *s = &stations[i + 1];

			map.node = ids[i + 1];
			tunnel_nodes(&s->tunnel, &map, now_ms);
			tunnel_behind_nat(&s->tunnel, 1, now_ms);
		}
		pass_time(100);
	}
	pass_time(6000);
	send_text(1, 2, "to the neighbour");
	send_text(2, 1, "and back");
	run_wire();
	CHECK_STR(stations[2].last, "to the neighbour");
	CHECK_STR(stations[1].last, "and back");
	stop_stations();
}

TEST(without_packets_the_tunnel_is_silent)
{
	start_stations();
	pass_time(600000);
	CHECK_INT(sent_count, 0);
	send_text(0, 1, "one");
	pass_time(600000);
	CHECK(sent_count < 10);
	CHECK(stations[0].tunnel.next_ms == UINT64_MAX);
	stop_stations();
}

/* Sends handshakes of one node from many false addresses. */
TEST(in_a_flood_of_handshakes_nodes_still_connect)
{
	struct datagram hello;

	start_stations();
	send_text(2, 0, "x");
	hello = wire[0];
	wire_count = 0;
	for (int i = 0; i < 2 * TUNNEL_HANDSHAKES_MAX; i++)
		tunnel_receive(&stations[0].tunnel,
			       (struct tunnel_endpoint){ ip_of_v4(1), (uint16_t)i },
			       (struct slice){ (char *)hello.bytes, hello.len }, now_ms);
	wire_count = 0;
	send_text(1, 0, "in the flood");
	run_wire();
	CHECK_STR(stations[0].last, "");
	for (int i = 0; i < 60; i++) {
		for (int k = 0; k < 2 * TUNNEL_HANDSHAKES_MAX; k++)
			tunnel_receive(&stations[0].tunnel,
				       (struct tunnel_endpoint){ ip_of_v4(1), (uint16_t)k },
				       (struct slice){ (char *)hello.bytes, hello.len }, now_ms);
		wire_count = 0;
		pass_time(100);
	}
	CHECK_STR(stations[0].last, "in the flood");
	stop_stations();
}

static void repeat_hello(const uint8_t hello[NOISE_HELLO_LEN], int times)
{
	struct tunnel_endpoint from = { ip_of_v4(FIRST_ADDRESS + NODES), 7 };

	for (int i = 0; i < times; i++) {
		wire_count = 0;
		tunnel_receive(&stations[0].tunnel, from,
			       (struct slice){ (const char *)hello, NOISE_HELLO_LEN }, now_ms);
	}
}

/* Each handshake takes most of a millisecond, in which no packet passes. A node that was removed
 * still knows our key. */
TEST(who_has_a_cookie_cannot_flood_either)
{
	struct tunnel *t = &stations[0].tunnel;
	const struct noise_key random = { { 1 } };
	uint8_t hello[NOISE_HELLO_LEN], cookie[NOISE_MAC_LEN], time[NOISE_TIME_LEN] = { 1 };
	struct noise_handshake h = { .own = 1 };
	struct noise_identity stranger;

	start_stations();
	noise_identity(&stranger, &random);
	CHECK_INT(noise_begin(&h, &stranger, &t->identity.open, &random, time, hello), 0);
	noise_sign(hello, sizeof(hello), &t->identity.open, NULL);
	repeat_hello(hello, TUNNEL_HANDSHAKES_MAX + 1);
	CHECK_INT(wire[0].len, NOISE_COOKIE_LEN);
	CHECK_INT(noise_read_cookie(wire[0].bytes, &t->identity.open,
				    hello + sizeof(hello) - 2 * NOISE_MAC_LEN, cookie), 0);
	noise_sign(hello, sizeof(hello), &t->identity.open, cookie);
	now_ms++;
	repeat_hello(hello, TUNNEL_SENDER_MAX);
	CHECK_INT(t->stranger_ms, now_ms);
	now_ms++;
	repeat_hello(hello, 300);
	CHECK_INT(t->stranger_ms, now_ms - 1);
	now_ms += 1000;
	repeat_hello(hello, 1);
	CHECK_INT(t->stranger_ms, now_ms);
	stop_stations();
}

static char noted_peers[64];

static void note_test_peer(const char *node_id, int is_silent)
{
	size_t n = strlen(noted_peers);

	snprintf(noted_peers + n, sizeof(noted_peers) - n, "%c%s", is_silent ? '+' : '-', node_id);
}

/* The first node sends to the second at the start of each review, or not at all. */
static void pass_reviews(int count, int sends)
{
	stations[0].tunnel.note = note_test_peer;
	for (int i = 0; i < count; i++) {
		if (sends)
			send_text(0, 1, "hello");
		pass_time(TUNNEL_REVIEW_MS);
		tunnel_review(&stations[0].tunnel);
	}
}

TEST(a_peer_is_silent_only_while_it_leaves_packets_unanswered)
{
	start_stations();
	noted_peers[0] = '\0';
	pass_reviews(50, 1);
	pass_reviews(50, 0);
	CHECK_STR(noted_peers, "");
	loss_percent = 100;
	pass_reviews(30, 1);
	CHECK_STR(noted_peers, "+node1");
	loss_percent = 0;
	pass_reviews(1, 1);
	CHECK_STR(noted_peers, "+node1-node1");
	loss_percent = 100;
	pass_reviews(4, 1);
	CHECK_STR(noted_peers, "+node1-node1+node1");
	distribute_keys(1);
	CHECK_STR(noted_peers, "+node1-node1+node1-node1");
	stop_stations();
}

/* The next process of the node has the same key and netmap, so the others learn nothing. */
static void restart_station(int i, struct slice saved, uint64_t epoch_ms)
{
	struct tunnel *t = &stations[i].tunnel;
	const struct noise_key secret = t->identity.secret;

	tunnel_done(t);
	*t = (struct tunnel){ .send = put_on_wire, .deliver = take_packet, .random = invent_bytes,
			      .context = &stations[i], .epoch_ms = epoch_ms };
	tunnel_init(t, &secret, &secret);
	now_ms += 100;
	distribute_keys(NODES);
	tunnel_resume(t, saved, now_ms);
	run_wire();
}

TEST(a_new_process_gets_the_next_packet_without_a_manager)
{
	start_stations();
	send_text(1, 0, "before");
	run_wire();
	restart_station(1, SLICE(""), 0);
	send_text(0, 1, "after");
	run_wire();
	CHECK_STR(stations[1].last, "after");
	stop_stations();
}

TEST(a_new_process_finds_a_node_behind_nat_where_the_last_one_has_heard_it)
{
	struct buf saved;

	start_stations();
	stations[2].is_hidden = 1;
	stations[2].at.port = 40000;
	for (int i = 0; i < NODES; i++)
		restart_station(i, SLICE(""), 0);
	buf_init(&saved, NODES * TUNNEL_SAVED_BYTES);
	tunnel_save_endpoints(&stations[0].tunnel, &saved);
	for (int has_file = 0; has_file < 2; has_file++) {
		restart_station(0, has_file ? buf_slice(&saved) : SLICE(""), 0);
		send_text(0, 2, "inside");
		run_wire();
		CHECK_STR(stations[2].last, has_file ? "inside" : "");
	}
	buf_done(&saved);
	stop_stations();
}

/* The second node has made a new key, and starts again before a manager has distributed it. */
TEST(a_new_process_uses_the_former_key_while_the_netmap_lists_it)
{
	struct tunnel *t = &stations[1].tunnel;
	const struct noise_key secret = { { 9, 9 } };
	struct noise_identity fresh;

	start_stations();
	noise_identity(&fresh, &secret);
	const struct noise_identity former = t->identity;

	tunnel_done(t);
	*t = (struct tunnel){ .send = put_on_wire, .deliver = take_packet, .random = invent_bytes,
			      .context = &stations[1] };
	tunnel_init(t, &secret, &former.secret);
	for (int is_distributed = 0; is_distributed < 2; is_distributed++) {
		stations[1].listed = is_distributed ? NULL : &former.open;
		distribute_keys(NODES);
		pass_time(TUNNEL_REJECT_MS);
		send_text(1, 0, is_distributed ? "new key" : "former key");
		run_wire();
		CHECK_STR(stations[0].last, is_distributed ? "new key" : "former key");
	}
	CHECK(memcmp(&t->identity, &fresh, sizeof(fresh)) == 0);
	stop_stations();
}

TEST(a_node_that_boots_with_an_earlier_time_connects_again)
{
	start_stations();
	restart_station(1, SLICE(""), 86400000);
	restart_station(1, SLICE(""), 0);
	send_text(1, 0, "from yesterday");
	run_wire();
	CHECK_STR(stations[0].last, "from yesterday");
	stop_stations();
}

static char told_peers[64];

static void note_told_peer(void *context, const struct device_peer *peer)
{
	size_t n = strlen(told_peers);

	(void)context;
	if (peer->is_removed)
		snprintf(told_peers + n, sizeof(told_peers) - n, "removed ");
	else
		snprintf(told_peers + n, sizeof(told_peers) - n, "%u ", peer->port);
}

/* So the kernel forgets the time of the peer's last handshake. */
TEST(the_kernel_gets_a_peer_again_once_after_its_sessions_have_ended)
{
	struct tunnel *t = &stations[0].tunnel;

	start_stations();
	t->tell = note_told_peer;
	told_peers[0] = '\0';
	tunnel_count(t, &(struct device_traffic){ netmap_tunnel_address(ids[1]), 92, 148,
						  ip_of_v4(1), 40000 });
	pass_reviews(1 + TUNNEL_REJECT_MS / TUNNEL_REVIEW_MS, 0);
	CHECK_STR(told_peers, "");
	pass_reviews(100, 0);
	CHECK_STR(told_peers, "removed 40000 ");
	stop_stations();
}
