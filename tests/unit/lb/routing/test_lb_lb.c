/* The choice of a backend. */
#include <stdio.h>
#include <string.h>

#include "applets/lb/routing/lb.h"
#include "unit.h"

/* One TCP port 4000 with tasks t0 .. t(n-1), starting with t(from). */
struct world {
	struct lb lb;
	struct netmap map;
	struct netmap_port port;
	struct netmap_backend backends[16];
	char names[16][8];
};

static void set_backends(struct world *w, int from, int n)
{
	for (int i = 0; i < n; i++) {
		snprintf(w->names[i], sizeof(w->names[i]), "t%d", from + i);
		w->backends[i] = (struct netmap_backend){ .task = w->names[i],
			.address = 0x0a000000u + (uint32_t)(from + i), .port = 80 };
	}
	w->port = (struct netmap_port){ NETMAP_TCP, 4000, "web", w->backends, (uint32_t)n,
					IP_ANY_V6, 0, IP_EITHER };
	w->map = (struct netmap){ .ports = &w->port, .port_count = 1 };
	lb_update(&w->lb, &w->map);
}

static void open_world(struct world *w, int n)
{
	memset(w, 0, sizeof(*w));
	lb_init(&w->lb);
	set_backends(w, 0, n);
}

static struct lb_port *first_port(const struct world *w)
{
	return lb_next(&w->lb, NULL);
}

static struct lb_backend *pick_passed(struct world *w, uint64_t now_ms, uint32_t passes)
{
	struct lb_request r = { now_ms, first_port(w)->pool->failures, .passes = passes };

	return pool_pick(first_port(w)->pool, &r);
}

static struct lb_backend *pick_backend(struct world *w, uint64_t now_ms)
{
	return pick_passed(w, now_ms, 0);
}

TEST(all_answer_in_turn)
{
	struct world w;

	open_world(&w, 5);
	for (int i = 0; i < 20; i++) {
		struct lb_backend *b = pick_backend(&w, 0);
		char name[8];

		snprintf(name, sizeof(name), "t%d", i % 5);
		CHECK_STR(b->task, name);
		pool_succeeded(first_port(&w)->pool, b);
		pool_close(b);
	}
	lb_done(&w.lb);
}

TEST(the_fewest_connections_come_first)
{
	struct world w;
	struct lb_backend *open[9];

	open_world(&w, 3);
	for (int i = 0; i < 9; i++)
		open[i] = pick_backend(&w, 0);
	for (int i = 0; i < 3; i++)
		CHECK_INT(open[i]->open, 3);
	for (int i = 0; i < 9; i++)
		if (strcmp(open[i]->task, "t1") == 0)
			pool_close(open[i]);
	for (int i = 0; i < 3; i++)
		CHECK_STR(pick_backend(&w, 0)->task, "t1");
	for (int i = 0; i < 3; i++)
		while (first_port(&w)->pool->backends[i]->open)
			pool_close(first_port(&w)->pool->backends[i]);
	lb_done(&w.lb);
}

static void fail_backend(struct world *w, struct lb_backend *b, uint64_t now_ms)
{
	pool_failed(first_port(w)->pool, b, now_ms);
	pool_close(b);
}

TEST(a_refusal_sets_aside_longer_and_longer)
{
	static const uint64_t eject_ms[] = { 1000, 2000, 4000, 8000, 16000, 30000, 30000 };
	struct world w;
	uint64_t now_ms = 5000;

	open_world(&w, 2);
	pool_close(pick_backend(&w, now_ms));
	for (size_t i = 0; i < sizeof(eject_ms) / sizeof(eject_ms[0]); i++) {
		struct lb_backend *b = pick_backend(&w, now_ms), *other;

		CHECK_STR(b->task, "t1");
		fail_backend(&w, b, now_ms);
		for (int j = 0; j < 3; j++) {
			other = pick_backend(&w, now_ms + eject_ms[i] - 1);
			CHECK_STR(other->task, "t0");
			pool_close(other);
		}
		now_ms += eject_ms[i];
	}
	/* One connection tests the failed backend; the others use the healthy one. */
	CHECK_STR(pick_backend(&w, now_ms)->task, "t1");
	for (int i = 0; i < 3; i++)
		CHECK_STR(pick_backend(&w, now_ms)->task, "t0");
	pool_succeeded(first_port(&w)->pool, first_port(&w)->pool->backends[1]);
	CHECK_STR(pick_backend(&w, now_ms)->task, "t1");
	for (int i = 0; i < 2; i++)
		while (first_port(&w)->pool->backends[i]->open)
			pool_close(first_port(&w)->pool->backends[i]);
	lb_done(&w.lb);
}

TEST(a_connection_tries_each_backend_once)
{
	struct world w;
	char seen[16] = { 0 };

	open_world(&w, 5);
	for (int round = 0; round < 3; round++) {
		struct lb_request r = { 100, first_port(&w)->pool->failures, .passes = 0 };
		struct lb_backend *b;
		int n = 0;

		memset(seen, 0, sizeof(seen));
		while ((b = pool_pick(first_port(&w)->pool, &r)) != NULL) {
			CHECK_INT(seen[ip_v4(b->address) & 15], 0);
			seen[ip_v4(b->address) & 15] = 1;
			fail_backend(&w, b, 100);
			n++;
		}
		CHECK_INT(n, 5);
	}
	/* Simultaneous failures count as one for each. */
	for (int i = 0; i < 5; i++)
		CHECK_INT(first_port(&w)->pool->backends[i]->ejected_until_ms, 1100);
	lb_done(&w.lb);
}

/* Puts those of t0 .. t(n-1) whose bit is set on node n1, at 192.0.2.1; the others on this node. */
static void set_elsewhere(struct world *w, int n, unsigned bits)
{
	static struct netmap_node nodes[] = { { .id = "n0", .address = 0xc0000200 },
					      { .id = "n1", .address = 0xc0000201 } };

	set_backends(w, 0, n);
	w->map.node = "n0";
	w->map.nodes = nodes;
	w->map.node_count = 2;
	for (int i = 0; i < n; i++)
		w->backends[i].node = &nodes[bits >> i & 1];
	lb_update(&w->lb, &w->map);
}

TEST(tasks_of_another_node_are_reached_through_its_lb)
{
	struct world w;
	struct lb_backend *b;

	open_world(&w, 0);
	set_elsewhere(&w, 4, 6);
	CHECK_INT(first_port(&w)->pool->elsewhere, 2);
	for (int i = 0; i < 8; i++) {
		b = pick_backend(&w, 0);
		CHECK_INT(b->elsewhere, i % 4 == 1 || i % 4 == 2);
		CHECK_INT(ip_v4(b->address) >> 24, b->elsewhere ? 0xc0 : 10);
		CHECK_INT(b->port, b->elsewhere ? 4000 : 80);
		pool_close(b);
	}
	/* Connections must not go there: another program uses the port, or the node is down. */
	w.backends[1].closed = 1;
	lb_update(&w.lb, &w.map);
	CHECK_INT(first_port(&w)->pool->backend_count, 3);
	lb_done(&w.lb);
}

TEST(an_encrypted_network_carries_the_connection_to_another_nodes_task)
{
	struct netmap_network ingress = { .subnet = 10 << 24, .subnet_bits = 8, .encrypted = 1 };
	struct world w;

	open_world(&w, 0);
	set_elsewhere(&w, 4, 6);
	w.map.networks = &ingress;
	w.map.network_count = 1;
	lb_update(&w.lb, &w.map);
	CHECK_INT(first_port(&w)->pool->backend_count, 4);
	for (int i = 0; i < 4; i++) {
		CHECK_INT(ip_v4(first_port(&w)->pool->backends[i]->address) >> 24, 10);
		CHECK_INT(first_port(&w)->pool->backends[i]->port, 80);
	}
	lb_done(&w.lb);
}

TEST(a_forwarded_connection_prefers_local_tasks)
{
	struct world w;
	struct lb_backend *b;

	open_world(&w, 0);
	set_elsewhere(&w, 4, 7);
	for (int i = 0; i < 8; i++)
		CHECK_STR(pick_passed(&w, 0, 1)->task, "t3");
	b = first_port(&w)->pool->backends[3];
	while (b->open)
		pool_close(b);
	/* The node's own task has just ended: forwards the connection to another node once, but no
	 * further. */
	set_elsewhere(&w, 3, 7);
	b = pick_passed(&w, 0, 1);
	CHECK(b && b->elsewhere);
	pool_close(b);
	CHECK(!pick_passed(&w, 0, LB_PASSES_MAX));
	for (uint32_t i = 0; i <= LB_PASSES_MAX; i++)
		CHECK_INT(lb_passes(lb_mark(i)), i);
	for (uint32_t dscp = 0; dscp < 64; dscp++)
		CHECK_INT(lb_passes((uint8_t)dscp), dscp == 3 ? 1 : dscp == 7 ? 2 : 0);
	lb_done(&w.lb);
}

TEST(a_node_that_is_down_costs_one_try)
{
	struct world w;
	struct lb_request r = { .now_ms = 100 };
	struct lb_backend *b;

	open_world(&w, 0);
	set_elsewhere(&w, 8, 0x7f);
	b = pool_pick(first_port(&w)->pool, &r);
	CHECK(b->elsewhere && r.others);
	pool_failed(first_port(&w)->pool, b, 100);
	pool_close(b);
	b = pool_pick(first_port(&w)->pool, &r);
	CHECK_STR(b->task, "t7");
	CHECK(!r.others);
	for (int i = 0; i < 20; i++)
		CHECK_STR(pick_backend(&w, 1099)->task, "t7");
	/* One connection tests it again. */
	CHECK(pick_backend(&w, 1100)->elsewhere);
	CHECK_STR(pick_backend(&w, 1100)->task, "t7");
	for (int i = 0; i < 8; i++)
		while (first_port(&w)->pool->backends[i]->open)
			pool_close(first_port(&w)->pool->backends[i]);
	lb_done(&w.lb);
}

TEST(state_survives_a_new_map)
{
	struct world w;
	struct lb_backend *b;

	open_world(&w, 4);
	b = pick_backend(&w, 0);
	fail_backend(&w, b, 0);
	b = pick_backend(&w, 0);
	CHECK_STR(b->task, "t1");
	set_backends(&w, 1, 4);
	CHECK(first_port(&w)->pool->backends[0] == b);
	CHECK_INT(b->open, 1);
	set_backends(&w, 2, 4);
	CHECK_INT(b->gone, 1);
	CHECK_INT(first_port(&w)->pool->backend_count, 4);
	CHECK_STR(first_port(&w)->pool->backends[0]->task, "t2");
	pool_close(b);
	/* The same task with another address is another backend. */
	b = pick_backend(&w, 0);
	w.backends[0].port = 81;
	w.backends[1].port = 81;
	w.backends[2].port = 81;
	w.backends[3].port = 81;
	lb_update(&w.lb, &w.map);
	CHECK_INT(b->gone, 1);
	pool_close(b);
	lb_done(&w.lb);
}

static uint32_t leaver_names(struct lb_user *users, uint32_t count, uint32_t most,
			     uint32_t newcomer,
	char names[32])
{
	uint32_t n = lb_choose_leavers(users, count, most, newcomer);

	for (uint32_t i = 0; i < n; i++)
		names[i] = *(const char *)users[i].of;
	names[n] = '\0';
	return n;
}

TEST(the_address_with_most_connections_loses_its_longest_idle_one)
{
	static const struct lb_user all[] = {
		{ "a", 1, 9000, 0, 0 }, { "b", 2, 5000, 0, 0 }, { "c", 2, 3000, 0, 0 },
		{ "d", 2, 0, 0, 0 }, { "e", 2, 4000, 0, 0 }, { "f", 3, 8000, 0, 0 },
		{ "g", 3, 1, 0, 0 },
	};
	struct lb_user users[7];
	char names[32];

	memcpy(users, all, sizeof(all));
	leaver_names(users, 7, 4, 0, names);
	CHECK_STR(names, "befc");
	/* All idle ones are closed in the end, but not the busy ones of the new client's
	 * address. */
	memcpy(users, all, sizeof(all));
	leaver_names(users, 7, 9, 0, names);
	CHECK_STR(names, "befcagd");
	memcpy(users, all, sizeof(all));
	leaver_names(users, 7, 9, 2, names);
	CHECK_STR(names, "befcag");
	/* A busy connection with much memory goes before them all. */
	memcpy(users, all, sizeof(all));
	users[6].weight = 9;
	leaver_names(users, 7, 3, 0, names);
	CHECK_STR(names, "gbe");
	memcpy(users, all, sizeof(all));
	CHECK_INT(leaver_names(&users[3], 1, 9, 2, names), 0);
}

TEST(the_fullest_port_makes_room)
{
	struct world w;
	struct netmap_port ports[3] = {
		{ NETMAP_TCP, 80, "a", NULL, 0, IP_ANY_V6, 0, IP_EITHER },
		{ NETMAP_TCP, 81, "b", NULL, 0, IP_ANY_V6, 0, IP_EITHER },
		{ NETMAP_UDP, 53, "c", NULL, 0, IP_ANY_V6, 0, IP_EITHER },
	};
	struct netmap map = { .ports = ports, .port_count = 3 };

	open_world(&w, 0);
	lb_update(&w.lb, &map);
	lb_sweep(&w.lb);
	CHECK(!lb_fullest(&w.lb, 0));
	first_port(&w)->users = 2;
	first_port(&w)->next->users = 3;
	first_port(&w)->next->next->users = 9;
	CHECK_INT(lb_fullest(&w.lb, 0)->at.port, 81);
	first_port(&w)->next->users = 0;
	lb_done(&w.lb);
}

TEST(ports_come_and_go_in_order)
{
	struct world w;
	struct netmap_port ports[4] = {
		{ NETMAP_TCP, 80, "a", NULL, 0, IP_ANY_V6, 0, IP_EITHER },
		{ NETMAP_TCP, 4000, "b", NULL, 0, IP_ANY_V6, 0, IP_EITHER },
		{ NETMAP_TCP, 5000, "c", NULL, 0, IP_ANY_V6, 0, IP_EITHER },
		{ NETMAP_UDP, 53, "d", NULL, 0, IP_ANY_V6, 0, IP_EITHER },
	};
	struct netmap map = { .ports = ports, .port_count = 4 };
	struct lb_port *old;
	struct buf text;

	open_world(&w, 2);
	old = first_port(&w);
	lb_update(&w.lb, &map);
	CHECK(first_port(&w)->next == old);
	CHECK_INT(old->pool->backend_count, 0);
	CHECK(pick_backend(&w, 0) == NULL);
	(void)lb_explain(first_port(&w)->next->next, "address already in use");
	buf_init(&text, 4096);
	lb_status(&w.lb, 1, &text);
	CHECK_STR(buf_str(&text),
		  "{\"protocol\":\"tcp\",\"published\":80,\"service\":\"\"}\n"
		  "{\"protocol\":\"tcp\",\"published\":4000,\"service\":\"\"}\n"
		  "{\"protocol\":\"tcp\",\"published\":5000,\"service\":\"\","
		  "\"error\":\"address already in use\"}\n"
		  "{\"protocol\":\"udp\",\"published\":53,\"service\":\"\"}\n");
	map = (struct netmap){ .ports = ports + 1, .port_count = 1 };
	lb_update(&w.lb, &map);
	old->users = 1;
	lb_sweep(&w.lb);
	CHECK(first_port(&w) == old && old->next == NULL);
	map.port_count = 0;
	lb_update(&w.lb, &map);
	lb_sweep(&w.lb);
	CHECK(first_port(&w) == old);
	old->users = 0;
	lb_sweep(&w.lb);
	CHECK(first_port(&w) == NULL);
	buf_done(&text);
	lb_done(&w.lb);
}
