/* The queue of a swarm's route, on a clock that the test sets. */
#include "applets/lb/routing/queue.h"
#include "applets/lb/routing/router.h"
#include "unit.h"

enum { WAITERS = 200, HOUR_MS = 3600 * 1000 };

#define SHOP "name=shop\nhost=shop.test\nport=80\n"

struct test_waiter {
	struct lb_waiter waiter;
	struct lb_request request;
	struct lb_pool *pool;
	struct lb_backend *backend;
	bool is_awake;
};

static struct {
	struct lb_router router;
	struct lb_holding holding;
	struct test_waiter all[WAITERS];
	uint32_t count;
	uint64_t now_ms;
} queues;

/* The contents of a service's netmap record. */
struct told {
	const char *id, *route, *stack, *defaults;
	uint32_t tasks;
	bool is_stopped;
};

static void send_record(struct told told)
{
	struct netmap_task tasks[] = { { .id = "a", .address = 1 }, { .id = "b", .address = 2 } };
	struct netmap_service service = { .name = "web", .tasks = tasks, .task_count = told.tasks };
	struct netmap_network ingress = { .ingress = 1, .services = &service, .service_count = 1 };

	router_update(&queues.router, &(struct netmap){ .id = told.id ? told.id : "s",
							.stack = told.stack,
							.networks = &ingress,
							.network_count = 1,
							.routes = &told.route,
							.route_count = told.route != nullptr,
							.route_defaults = told.defaults,
							.is_stopped = told.is_stopped });
}

static void tell_queues(struct told told)
{
	send_record(told);
	router_settle(&queues.router);
	router_review_queues(&queues.router, queues.now_ms);
}

static void tell_shop_tasks(uint32_t tasks)
{
	tell_queues((struct told){ .route = SHOP, .tasks = tasks });
}

static void close_test_backend(struct test_waiter *w)
{
	if (w->backend)
		pool_close(w->backend);
	w->backend = nullptr;
	queue_wake(w->pool);
}

static void end_queues(void)
{
	for (struct test_waiter *w = queues.all; w < queues.all + queues.count; w++) {
		close_test_backend(w);
		queue_leave(w->pool, &w->waiter);
		pool_release(w->pool);
	}
	router_done(&queues.router);
	CHECK(!queues.holding.count && !queues.holding.bytes);
}

static void begin_queues(void)
{
	memset(&queues, 0, sizeof(queues));
	queues.now_ms = HOUR_MS;
	queues.holding = (struct lb_holding){ .count_max = 1000, .bytes_max = QUEUE_BYTES_MAX };
	router_init(&queues.router);
	unit_after_test(end_queues);
	tell_shop_tasks(1);
}

static void wake_test_waiter(void *context)
{
	((struct test_waiter *)context)->is_awake = true;
}

static void pick_test_backend(struct test_waiter *w)
{
	w->is_awake = false;
	w->request.now_ms = queues.now_ms;
	w->backend = queue_pick(w->pool, &w->waiter, &w->request);
}

static struct test_waiter *arrive_at(const char *member, uint32_t bytes)
{
	struct test_waiter *w = &queues.all[queues.count++];

	w->pool = ((struct lb_member *)map_get(&queues.router.members, slice_of(member)))->pool;
	w->pool->holds++;
	w->waiter = (struct lb_waiter){ .holding = &queues.holding,
					.wake = wake_test_waiter,
					.context = w,
					.bytes = bytes,
					.may_be_held = true };
	pick_test_backend(w);
	return w;
}

static struct test_waiter *arrive_at_shop(void)
{
	return arrive_at("s shop", 0);
}

/* Runs only the waiters that were woken, or that have asked for this time. */
static void pass_queue_time(uint64_t ms)
{
	const uint64_t before_ms = queues.now_ms;

	queues.now_ms += ms;
	for (struct test_waiter *w = queues.all; w < queues.all + queues.count; w++)
		if (w->waiter.is_queued)
			w->is_awake |=
				queue_next_look(w->pool, &w->waiter, before_ms) <= queues.now_ms;
	for (uint32_t i = 0; i < queues.count * queues.count; i++)
		if (queues.all[i % queues.count].is_awake &&
		    queues.all[i % queues.count].waiter.is_queued)
			pick_test_backend(&queues.all[i % queues.count]);
}

static void refuse_connection(struct test_waiter *w)
{
	pool_failed(w->pool, w->backend, queues.now_ms);
	close_test_backend(w);
	pick_test_backend(w);
}

static void accept_connection(struct test_waiter *w)
{
	CHECK(w->backend && w->waiter.is_probe);
	queue_note_return(w->pool, &w->waiter, w->backend, queues.now_ms);
	pass_queue_time(0);
}

static int count_at_backends(void)
{
	int count = 0;

	for (uint32_t i = 0; i < queues.count; i++)
		count += queues.all[i].backend != nullptr;
	return count;
}

TEST(a_request_waits_for_the_next_task_and_goes_on_at_once)
{
	begin_queues();
	tell_shop_tasks(0);
	struct test_waiter *w = arrive_at_shop();

	pass_queue_time(ROUTE_HOLD_MS - 1);
	CHECK(w->waiter.is_queued);
	tell_shop_tasks(1);
	pass_queue_time(0);
	CHECK(w->backend);
}

TEST(the_time_counts_from_the_loss_and_not_from_the_request)
{
	begin_queues();
	tell_shop_tasks(0);
	pass_queue_time(ROUTE_HOLD_MS - 100);
	tell_shop_tasks(0);
	const struct test_waiter *first = arrive_at_shop(), *second = arrive_at_shop();

	pass_queue_time(100);
	CHECK_INT(first->waiter.outcome, QUEUE_ABSENT);
	CHECK_INT(second->waiter.outcome, QUEUE_ABSENT);
	CHECK(!arrive_at_shop()->waiter.is_queued);
}

TEST(a_stop_answers_all_at_once_and_a_start_holds_again)
{
	begin_queues();
	tell_shop_tasks(0);
	const struct test_waiter *w = arrive_at_shop();

	tell_queues((struct told){ .route = SHOP, .is_stopped = true });
	pass_queue_time(0);
	CHECK_INT(w->waiter.outcome, QUEUE_ABSENT);
	CHECK_INT(arrive_at_shop()->waiter.outcome, QUEUE_ABSENT);
	pass_queue_time(HOUR_MS);
	tell_shop_tasks(0);
	CHECK(arrive_at_shop()->waiter.is_queued);
}

TEST(the_time_is_the_routes_own_or_the_swarms_or_30_seconds)
{
	static const struct {
		const char *route, *defaults;
		uint32_t hold_ms;
	} cases[] = {
		{ SHOP, nullptr, 30000 },
		{ SHOP, "@level=8 hold=5s\n", 5000 },
		{ SHOP, "hold=0\n", 0 },
		{ SHOP "@level=8 hold=2m\n", "hold=5s\n", 120000 },
		{ SHOP "hold=0\n", "hold=5s\n", 0 },
		{ SHOP "weight=0\n", nullptr, 0 },
	};

	begin_queues();
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		tell_queues((struct told){ .route = SHOP, .is_stopped = true });
		tell_queues(
			(struct told){ .route = cases[i].route, .defaults = cases[i].defaults });
		const struct test_waiter *w = arrive_at_shop();

		pass_queue_time(cases[i].hold_ms ? cases[i].hold_ms - QUEUE_RETRY_MS : 0);
		CHECK_INT(w->waiter.is_queued, cases[i].hold_ms > 0);
		pass_queue_time(QUEUE_RETRY_MS);
		CHECK(!w->waiter.is_queued);
	}
}

TEST(a_backup_comes_before_waiting)
{
	begin_queues();
	tell_queues((struct told){ .id = "t",
				   .route = "name=spare\nhost=shop.test\nport=81\nbackup=true\n",
				   .tasks = 1 });
	struct test_waiter *w = arrive_at_shop();

	refuse_connection(w);
	CHECK(w->backend && w->backend->backup);
	tell_shop_tasks(0);
	CHECK(arrive_at_shop()->backend);
}

TEST(a_backend_that_refuses_gets_one_try_at_a_time_from_the_oldest_request)
{
	begin_queues();
	struct test_waiter *first = arrive_at_shop();

	refuse_connection(first);
	for (int i = 0; i < 20; i++)
		CHECK(arrive_at_shop()->waiter.is_queued);
	for (int ms = 0; ms < ROUTE_HOLD_MS - QUEUE_RETRY_MS; ms += QUEUE_RETRY_MS) {
		pass_queue_time(QUEUE_RETRY_MS);
		CHECK(first->backend && count_at_backends() == 1);
		refuse_connection(first);
		pass_queue_time(0);
		CHECK_INT(count_at_backends(), 0);
	}
	pass_queue_time(QUEUE_RETRY_MS);
	for (uint32_t i = 0; i < queues.count; i++)
		CHECK_INT(queues.all[i].waiter.outcome, QUEUE_UNREACHABLE);
}

TEST(a_backend_that_keeps_refusing_begins_no_new_time)
{
	begin_queues();
	refuse_connection(arrive_at_shop());
	pass_queue_time(HOUR_MS);
	struct test_waiter *w = arrive_at_shop();

	refuse_connection(w);
	CHECK_INT(w->waiter.outcome, QUEUE_EXHAUSTED);
}

TEST(a_task_that_crashes_again_and_again_begins_no_new_time)
{
	begin_queues();
	for (int i = 0; i < 10; i++) {
		tell_shop_tasks(0);
		pass_queue_time(2000);
		tell_shop_tasks(1);
		pass_queue_time(1000);
	}
	tell_shop_tasks(0);
	CHECK(!arrive_at_shop()->waiter.is_queued);
}

TEST(a_loss_after_a_return_without_traffic_has_the_whole_time)
{
	begin_queues();
	for (int is_crash = 0; is_crash < 2; is_crash++) {
		tell_shop_tasks(0);
		tell_shop_tasks(1);
		pass_queue_time(HOUR_MS);
		tell_shop_tasks((uint32_t)is_crash);
		struct test_waiter *w = arrive_at_shop();

		if (is_crash)
			refuse_connection(w);
		CHECK(w->waiter.is_queued);
		queue_leave(w->pool, &w->waiter);
	}
}

TEST(a_returning_task_gets_few_requests_at_first_and_soon_all)
{
	begin_queues();
	tell_shop_tasks(0);
	while (queues.count < 100)
		arrive_at_shop();
	tell_shop_tasks(1);
	pass_queue_time(0);
	CHECK_INT(count_at_backends(), 1);
	accept_connection(queues.all);
	CHECK_INT(count_at_backends(), QUEUE_FIRST_BATCH);
	close_test_backend(queues.all);
	pass_queue_time(0);
	CHECK(count_at_backends() == QUEUE_FIRST_BATCH && queues.all[QUEUE_FIRST_BATCH].backend);
	CHECK(arrive_at_shop()->waiter.is_queued);
	pass_queue_time(QUEUE_DOUBLING_MS);
	CHECK_INT(count_at_backends(), 2 * QUEUE_FIRST_BATCH);
	pass_queue_time(4 * QUEUE_DOUBLING_MS);
	CHECK_INT(count_at_backends(), 100);
	while (queues.count < WAITERS)
		CHECK(arrive_at_shop()->backend);
}

TEST(a_try_at_a_task_that_has_left_ends_no_absence)
{
	begin_queues();
	tell_shop_tasks(0);
	tell_shop_tasks(1);
	struct test_waiter *w = arrive_at_shop();

	tell_shop_tasks(0);
	accept_connection(w);
	pass_queue_time(ROUTE_HOLD_MS);
	CHECK(!arrive_at_shop()->waiter.is_queued);
}

static int count_held_at(const char *member, uint32_t bytes)
{
	int count = 0;

	while (arrive_at(member, bytes)->waiter.is_queued)
		count++;
	return queues.all[queues.count - 1].waiter.outcome == QUEUE_OVERFLOW ? count : -1;
}

static void begin_absent_routes(void)
{
	begin_queues();
	tell_shop_tasks(0);
	tell_queues((struct told){ .id = "t", .route = "name=wiki\nhost=wiki.test\nport=80\n" });
}

TEST(one_route_holds_at_most_half_of_the_free_places)
{
	begin_absent_routes();
	queues.holding.count_max = 80;
	CHECK_INT(count_held_at("s shop", 0), 40);
	CHECK_INT(count_held_at("t wiki", 0), 20);
}

TEST(one_route_holds_at_most_half_of_the_free_memory)
{
	begin_absent_routes();
	CHECK_INT(count_held_at("s shop", (1 << 20) - QUEUE_WAITER_BYTES), 64);
	CHECK_INT(count_held_at("t wiki", (1 << 20) - QUEUE_WAITER_BYTES), 32);
}

TEST(held_requests_outlast_a_new_name_of_the_service_or_of_the_host)
{
	begin_queues();
	tell_shop_tasks(0);
	const struct test_waiter *w = arrive_at_shop();

	send_record((struct told){});
	tell_queues((struct told){ .id = "t", .route = SHOP });
	pass_queue_time(1000);
	tell_queues((struct told){ .id = "t", .route = SHOP "host=www.shop.test\n", .tasks = 1 });
	pass_queue_time(0);
	CHECK(w->backend);
}

TEST(a_held_request_reaches_no_other_stack_and_passes_no_new_protection)
{
	static const struct told cases[] = {
		{ .route = SHOP, .stack = "other", .tasks = 1 },
		{ .route = SHOP "allow=192.0.2.1\n", .tasks = 1 },
		{ .route = nullptr },
	};

	begin_queues();
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		tell_shop_tasks(0);
		const struct test_waiter *w = arrive_at_shop();

		CHECK(w->waiter.is_queued);
		tell_queues(cases[i]);
		pass_queue_time(QUEUE_RETRY_MS);
		CHECK(!w->backend && w->waiter.outcome == QUEUE_ABSENT);
	}
}

TEST(an_lb_that_ends_answers_its_held_requests)
{
	begin_queues();
	tell_shop_tasks(0);
	const struct test_waiter *w = arrive_at_shop();

	queues.holding.is_closed = true;
	pass_queue_time(QUEUE_RETRY_MS);
	CHECK_INT(w->waiter.outcome, QUEUE_ABSENT);
}
