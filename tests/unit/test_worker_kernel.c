/* The worker's requests to the kernel and the host's firewall. */
#include "applets/worker/private.h"
#include "net/link.h"
#include "unit.h"

static int count_firewall_requests(struct worker *w)
{
	int count = 0;

	effects_reset(w->fx);
	kernel_run(w);
	for (uint32_t i = 0; i < w->fx->count; i++)
		count += w->fx->items[i].kind == EFFECT_FIREWALL;
	return count;
}

/* The starting engine may have changed the rules after the request's script had read them. */
TEST(the_firewall_is_set_again_if_the_engine_restarts_during_the_request)
{
	static struct worker w;
	struct effects fx;

	effects_init(&fx);
	data_plane_init(&w.plane);
	w.fx = &fx;
	w.leaving = 1;
	w.plane_due = 1;
	CHECK_INT(count_firewall_requests(&w), 1);
	kernel_check_firewall(&w);
	CHECK_INT(count_firewall_requests(&w), 0);
	kernel_firewall(&w, &(struct event_firewall){ .why = SLICE("") });
	CHECK_INT(count_firewall_requests(&w), 1);
	CHECK(!kernel_is_clean(&w));
	kernel_firewall(&w, &(struct event_firewall){ .why = SLICE("") });
	CHECK_INT(count_firewall_requests(&w), 0);
	CHECK(kernel_is_clean(&w));
	data_plane_done(&w.plane);
	problems_done(&w.problems);
	effects_done(&fx);
}

static struct worker refused_worker;
static struct effects refused_fx;

static struct worker *open_refused_worker(void)
{
	refused_worker = (struct worker){ .fx = &refused_fx, .now_ms = 1000 };
	effects_init(&refused_fx);
	refused_fx.log_level = LOG_WARNING;
	data_plane_init(&refused_worker.plane);
	refused_worker.plane.no_vips = 1;	/* so a refusal publishes no new netmap */
	refused_worker.plane.is_blocked = 1;
	return &refused_worker;
}

static void close_refused_worker(void)
{
	data_plane_done(&refused_worker.plane);
	problems_done(&refused_worker.problems);
	effects_done(&refused_fx);
}

/* Makes an attempt after wait_ms, which the kernel refuses. Returns the number of warnings. */
static int refuse_attempt(struct worker *w, enum netlink_family family, uint64_t wait_ms)
{
	int count = 0;

	effects_reset(w->fx);
	w->now_ms += wait_ms;
	w->plane_retry_ms = 0;
	kernel_answered(w, &(struct event_network_done){ .family = (int)family,
							 .why = SLICE("no") });
	for (uint32_t i = 0; i < w->fx->count; i++)
		count += w->fx->items[i].kind == EFFECT_LOG;
	return count;
}

TEST(a_burst_of_refusals_does_not_lengthen_the_pause)
{
	struct worker *w = open_refused_worker();

	for (int i = 0; i < 30; i++)
		refuse_attempt(w, NETLINK_RULES, 10);
	CHECK(w->plane_retry_ms > w->now_ms && w->plane_retry_ms <= w->now_ms + 500);
	close_refused_worker();
}

TEST(a_long_refusal_is_logged_once_and_tried_every_ten_seconds)
{
	struct worker *w = open_refused_worker();
	int warnings = refuse_attempt(w, NETLINK_RULES, 0);

	for (int i = 0; i < 100; i++)
		warnings += refuse_attempt(w, NETLINK_RULES, w->plane_retry_ms - w->now_ms);
	CHECK_INT(warnings, 1);
	CHECK(w->plane_retry_ms >= w->now_ms + 5000 && w->plane_retry_ms <= w->now_ms + 10000);
	kernel_answered(w, &(struct event_network_done){ .family = NETLINK_RULES });
	CHECK_INT(refuse_attempt(w, NETLINK_RULES, 0), 1);
	CHECK(w->plane_retry_ms <= w->now_ms + 250);
	close_refused_worker();
}

/* Returns after how long the table for IPv6 is tried again, which the kernel refuses now. */
static uint64_t refuse_ipv6_table(struct worker *w)
{
	const uint64_t refused_ms = w->now_ms;

	w->plane.is_table_new = 1;
	refuse_attempt(w, NETLINK_RULES, 0);
	for (int i = 0; i < 3; i++)	/* IPv4 alone, then changes of services */
		kernel_answered(w, &(struct event_network_done){ .family = NETLINK_RULES });
	while (w->plane.lacks_ipv6_rules && w->retry_ms) {
		w->now_ms = w->retry_ms;
		w->retry_ms = 0;
		w->plane_due = 0;
		kernel_retry(w);
	}
	return w->plane_due && !w->plane.lacks_ipv6_rules ? w->now_ms - refused_ms : 0;
}

TEST(a_refused_table_for_ipv6_is_tried_again_ever_less_often)
{
	struct worker *w = open_refused_worker();
	struct link loopback = { .has_ipv6 = 1 };
	uint64_t pauses[20], after_success;

	map_set(&w->plane.links, SLICE("lo"), &loopback);
	for (int i = 0; i < 20; i++)
		pauses[i] = refuse_ipv6_table(w);
	kernel_answered(w, &(struct event_network_done){ .family = NETLINK_RULES });
	after_success = refuse_ipv6_table(w);
	map_remove(&w->plane.links, SLICE("lo"));
	close_refused_worker();
	CHECK_INT(pauses[0], 2000);
	CHECK_INT(pauses[1], 4000);
	CHECK_INT(pauses[19], 3600000);
	CHECK_INT(after_success, 2000);
}

TEST(a_failed_firewall_is_tried_every_ten_seconds)
{
	struct worker *w = open_refused_worker();

	for (int i = 0; i < 30; i++) {
		w->firewall_asked = FIREWALL_OPEN;
		kernel_firewall(w, &(struct event_firewall){ .why = SLICE("iptables failed") });
	}
	CHECK(w->firewall_retry_ms > w->now_ms && w->firewall_retry_ms <= w->now_ms + 10000);
	close_refused_worker();
}

/* The engine removes a bridge while our messages for it are under way. */
TEST(only_a_refused_setting_that_stays_wanted_is_logged)
{
	struct worker *w = open_refused_worker();

	CHECK_INT(refuse_attempt(w, NETLINK_LINKS, 0), 0);
	CHECK_INT(refuse_attempt(w, NETLINK_LINKS, 5), 0);
	w->plane_due = 1;
	kernel_run(w);	/* it has nothing to send */
	CHECK_INT(refuse_attempt(w, NETLINK_LINKS, 60000), 0);
	CHECK_INT(refuse_attempt(w, NETLINK_LINKS, 1000), 1);
	close_refused_worker();
}

TEST(a_stopping_task_waits_for_a_slow_search_of_its_connections)
{
	const char *address = "10.0.1.3/24";
	struct network_attachment network = { .addresses = { &address, 1 } };
	struct task spec = { .networks_attachments = { &network, 1 } };
	struct worker *w = open_refused_worker();
	struct worker_task t = { .spec = &spec, .phase = PHASE_RUNNING, .stop_ms = w->now_ms + 500,
				 .drain_end_ms = w->now_ms + 5000 };

	map_init(&w->tasks);
	map_set(&w->tasks, SLICE("t"), &t);
	CHECK(drain_must_wait(w, &t));
	w->now_ms += 1000;
	CHECK(drain_must_wait(w, &t));
	drain_connected(w, &(struct event_connected){ .address = 0x0a000103 });
	w->now_ms += 1000;	/* the daemon itself is late */
	CHECK(drain_must_wait(w, &t));
	w->now_ms = t.drain_end_ms;
	CHECK(!drain_must_wait(w, &t));
	w->now_ms -= 1000;
	drain_connected(w, &(struct event_connected){ .address = 0x0a000103, .is_idle = 1 });
	CHECK(!drain_must_wait(w, &t));
	map_done(&w->tasks);
	close_refused_worker();
}
