/* The methods of balancing. test_lb_lb.c has the back-off. */
#include "applets/lb/routing/router.h"
#include "unit.h"

#define THREE "port=1\nbackend=0.0.0.1\nbackend=0.0.0.2\nbackend=0.0.0.3"

static struct lb_router router;
static int picks[5];	/* by address */

static struct lb_pool *set_test_route(const char *text)
{
	struct lb_route *route = NULL;

	if (!router.members.count)
		router_init(&router);
	(void)route_parse(text, &route, NULL);
	router_add(&router, "", route);
	router_settle(&router);
	return map_first(&router.pools)->value;
}

static uint32_t pick_for_client(struct lb_pool *p, uint32_t client, uint64_t now_ms)
{
	struct lb_backend *b = pool_pick(p, &(struct lb_request){ .now_ms = now_ms,
		.since = p->failures, .client = ip_of_v4(client), .random = pool_mix(client) });

	pool_close(b);
	return ip_v4(b->address);
}

static void count_picks(struct lb_pool *p, uint64_t now_ms)
{
	memset(picks, 0, sizeof(picks));
	for (uint32_t i = 0; i < 1000; i++)
		picks[pick_for_client(p, i, now_ms)]++;
}

TEST(every_method_follows_the_weights)
{
	static const char *const routes[] = {
		THREE ",weight=8\nbalance=least", THREE ",weight=8\nbalance=round-robin",
		THREE ",weight=8\nbalance=source", THREE ",weight=8\nbalance=two-choices" };

	for (int i = 0; i < 4; i++) {
		count_picks(set_test_route(routes[i]), 1);
		router_done(&router);
		CHECK(picks[3] > 760 && picks[3] < 840 && picks[1] > 70 && picks[2] > 70);
	}
}

TEST(a_new_backend_moves_only_the_clients_that_it_gets)
{
	struct lb_pool *p = set_test_route("balance=source\n" THREE);
	uint32_t before[1000], moved = 0;

	for (uint32_t i = 0; i < 1000; i++)
		before[i] = pick_for_client(p, i, 1);
	p = set_test_route("balance=source\nbackend=0.0.0.4\n" THREE);
	for (uint32_t i = 0; i < 1000; i++) {
		uint32_t now = pick_for_client(p, i, 1);

		CHECK(now == before[i] || now == 4);
		moved += now == 4;
	}
	CHECK(moved > 200 && moved < 300);
	router_done(&router);
}

TEST(two_choices_never_take_the_busiest_backend)
{
	struct lb_pool *p = set_test_route("balance=two-choices\n" THREE);
	struct lb_backend *busy = pool_pick(p, &(struct lb_request){ .now_ms = 1 });

	count_picks(p, 1);
	CHECK_INT(picks[ip_v4(busy->address)], 0);
	pool_close(busy);
	router_done(&router);
}

TEST(a_slow_start_grows_to_the_full_share)
{
	struct lb_pool *p = set_test_route("slow-start=10s\n" THREE);

	count_picks(p, 1);
	p = set_test_route("slow-start=10s\nbackend=0.0.0.4\n" THREE);
	count_picks(p, 20000);
	CHECK(picks[4] > 10 && picks[4] < 30);
	count_picks(p, 25000);
	CHECK(picks[4] > 130 && picks[4] < 180);
	count_picks(p, 30000);
	CHECK(picks[4] > 245);
	router_done(&router);
}

TEST(a_full_zone_spills_over_and_the_backup_comes_last)
{
	struct lb_pool *p = set_test_route("port=1\nbackend-limit=1\nzone=0.0.0.0/0=a:b\n"
		"backend=0.0.0.4,zone=a,backup\nbackend=0.0.0.3\nbackend=0.0.0.2,zone=b\n"
		"backend=0.0.0.1,zone=a");
	struct lb_request r = { .now_ms = 1 };

	for (int i = 1; i <= 4; i++)
		CHECK_INT(ip_v4(pool_pick(p, &r)->address), i);
	CHECK(!pool_pick(p, &r) && r.is_full);
	for (int i = 0; i < 4; i++)
		pool_close(p->backends[i]);
	router_done(&router);
}

TEST(five_responses_with_503_eject_a_backend)
{
	struct lb_pool *p = set_test_route(THREE);

	for (int i = 1; i <= LB_BAD_ANSWERS; i++) {
		pool_answered(p, p->backends[0], 503, 1);
		count_picks(p, 1);
		CHECK_INT(picks[1] == 0, i == LB_BAD_ANSWERS);
	}
	router_done(&router);
}
