/* The worker's requests to the kernel and the host's firewall. */
#include "applets/worker/private.h"
#include "applets/lib/net/link.h"
#include "unit.h"

static struct worker *open_bare_worker(void)
{
	static struct effects fx;
	struct worker *w = worker_new(&(struct worker_config){ 0 }, 1);

	effects_init(&fx);
	w->step.fx = &fx;
	w->step.arena = &fx.arena;
	return w;
}

static void close_bare_worker(struct worker *w)
{
	effects_done(w->step.fx);
	worker_free(w);
}

static int count_firewall_requests(struct worker *w)
{
	int count = 0;

	effects_reset(w->step.fx);
	kernel_run(&w->kernel, (struct list){ 0 });
	for (uint32_t i = 0; i < w->step.fx->count; i++)
		count += w->step.fx->items[i].kind == EFFECT_FIREWALL;
	return count;
}

/* The starting engine may have changed the rules after the request's script had read them. */
TEST(the_firewall_is_set_again_if_the_engine_restarts_during_the_request)
{
	struct worker *w = open_bare_worker();

	w->session.leaving = 1;
	w->kernel.plane_due = 1;
	CHECK_INT(count_firewall_requests(w), 1);
	kernel_check_firewall(&w->kernel);
	CHECK_INT(count_firewall_requests(w), 0);
	kernel_firewall(&w->kernel, &(struct event_firewall){ .why = SLICE("") });
	CHECK_INT(count_firewall_requests(w), 1);
	CHECK(!kernel_is_clean(&w->kernel));
	kernel_firewall(&w->kernel, &(struct event_firewall){ .why = SLICE("") });
	CHECK_INT(count_firewall_requests(w), 0);
	CHECK(kernel_is_clean(&w->kernel));
	close_bare_worker(w);
}

static struct worker *open_refused_worker(void)
{
	struct worker *w = open_bare_worker();

	w->step.now_ms = 1000;
	w->step.fx->log_level = LOG_WARNING;
	w->plane.no_vips = 1;	/* so a refusal publishes no new netmap */
	w->plane.is_blocked = 1;
	return w;
}

/* Makes an attempt after wait_ms, which the kernel refuses. Returns the number of warnings. */
static int refuse_attempt(struct worker *w, enum netlink_family family, uint64_t wait_ms)
{
	int count = 0;

	effects_reset(w->step.fx);
	w->step.now_ms += wait_ms;
	w->kernel.plane_retry_ms = 0;
	kernel_answered(&w->kernel,
			&(struct event_network_done){ .family = (int)family, .why = SLICE("no") });
	for (uint32_t i = 0; i < w->step.fx->count; i++)
		count += w->step.fx->items[i].kind == EFFECT_LOG;
	return count;
}

TEST(a_burst_of_refusals_does_not_lengthen_the_pause)
{
	struct worker *w = open_refused_worker();

	for (int i = 0; i < 30; i++)
		refuse_attempt(w, NETLINK_RULES, 10);
	CHECK(w->kernel.plane_retry_ms > w->step.now_ms &&
	      w->kernel.plane_retry_ms <= w->step.now_ms + 500);
	close_bare_worker(w);
}

TEST(a_long_refusal_is_logged_once_and_tried_every_ten_seconds)
{
	struct worker *w = open_refused_worker();
	int warnings = refuse_attempt(w, NETLINK_RULES, 0);

	for (int i = 0; i < 100; i++)
		warnings +=
			refuse_attempt(w, NETLINK_RULES, w->kernel.plane_retry_ms - w->step.now_ms);
	CHECK_INT(warnings, 1);
	CHECK(w->kernel.plane_retry_ms >= w->step.now_ms + 5000 &&
	      w->kernel.plane_retry_ms <= w->step.now_ms + 10000);
	kernel_answered(&w->kernel, &(struct event_network_done){ .family = NETLINK_RULES });
	CHECK_INT(refuse_attempt(w, NETLINK_RULES, 0), 1);
	CHECK(w->kernel.plane_retry_ms <= w->step.now_ms + 250);
	close_bare_worker(w);
}

/* Returns after how long the table for IPv6 is tried again, which the kernel refuses now. */
static uint64_t refuse_ipv6_table(struct worker *w)
{
	const uint64_t refused_ms = w->step.now_ms;

	w->plane.is_table_new = 1;
	refuse_attempt(w, NETLINK_RULES, 0);
	for (int i = 0; i < 3; i++)	/* IPv4 alone, then changes of services */
		kernel_answered(&w->kernel,
				&(struct event_network_done){ .family = NETLINK_RULES });
	while (w->plane.lacks_ipv6_rules && w->step.retry_ms) {
		w->step.now_ms = w->step.retry_ms;
		w->step.retry_ms = 0;
		w->kernel.plane_due = 0;
		kernel_retry(&w->kernel);
	}
	return w->kernel.plane_due && !w->plane.lacks_ipv6_rules ? w->step.now_ms - refused_ms : 0;
}

TEST(a_refused_table_for_ipv6_is_tried_again_ever_less_often)
{
	struct worker *w = open_refused_worker();
	struct link loopback = { .has_ipv6 = 1 };
	uint64_t pauses[20], after_success;

	map_set(&w->plane.links, SLICE("lo"), &loopback);
	for (int i = 0; i < 20; i++)
		pauses[i] = refuse_ipv6_table(w);
	kernel_answered(&w->kernel, &(struct event_network_done){ .family = NETLINK_RULES });
	after_success = refuse_ipv6_table(w);
	map_remove(&w->plane.links, SLICE("lo"));
	close_bare_worker(w);
	CHECK_INT(pauses[0], 2000);
	CHECK_INT(pauses[1], 4000);
	CHECK_INT(pauses[19], 3600000);
	CHECK_INT(after_success, 2000);
}

TEST(a_failed_firewall_is_tried_every_ten_seconds)
{
	struct worker *w = open_refused_worker();

	for (int i = 0; i < 30; i++) {
		w->kernel.firewall_asked = FIREWALL_OPEN;
		kernel_firewall(&w->kernel,
				&(struct event_firewall){ .why = SLICE("iptables failed") });
	}
	CHECK(w->kernel.firewall_retry_ms > w->step.now_ms &&
	      w->kernel.firewall_retry_ms <= w->step.now_ms + 10000);
	close_bare_worker(w);
}

/* The engine removes a bridge while our messages for it are under way. */
TEST(only_a_refused_setting_that_stays_wanted_is_logged)
{
	struct worker *w = open_refused_worker();

	CHECK_INT(refuse_attempt(w, NETLINK_LINKS, 0), 0);
	CHECK_INT(refuse_attempt(w, NETLINK_LINKS, 5), 0);
	w->kernel.plane_due = 1;
	kernel_run(&w->kernel, (struct list){ 0 });	/* it has nothing to send */
	CHECK_INT(refuse_attempt(w, NETLINK_LINKS, 60000), 0);
	CHECK_INT(refuse_attempt(w, NETLINK_LINKS, 1000), 1);
	close_bare_worker(w);
}

/* Lets the drain search now, and gives it this answer. Returns 1 if the task still waits. */
static int answer_drain(struct worker *w, struct worker_task *t, enum connection_use use)
{
	(void)drain_must_wait(&w->drain, t);
	drain_run(&w->drain);
	drain_connected(&w->drain, &(struct event_connected){ 0x0a000103, use });
	return drain_must_wait(&w->drain, t);
}

TEST(a_stopping_task_waits_for_a_slow_search_and_for_its_connections)
{
	const char *address = "10.0.1.3/24";
	struct network_attachment network = { .addresses = { &address, 1 } };
	struct task spec = { .service_id = "web",
			     .desired_state = TASK_SHUTDOWN,
			     .networks_attachments = { &network, 1 } };
	struct worker *w = open_refused_worker();
	struct worker_task t = { .spec = &spec, .phase = PHASE_RUNNING, .queued = 1 };

	map_init(&w->tasks.all);
	map_set(&w->tasks.all, SLICE("t"), &t);
	CHECK(!drain_must_wait(&w->drain, &t));	/* the last task, without routes */
	data_plane_record(&w->plane, SLICE("{\"id\":\"web\",\"routes\":[\"name=web\"]}"));
	CHECK(drain_must_wait(&w->drain, &t));
	drain_run(&w->drain);
	w->step.now_ms += 1000;	/* the search is late */
	CHECK(drain_must_wait(&w->drain, &t));
	CHECK(answer_drain(w, &t, CONNECTION_OPEN));
	w->step.now_ms += 1000;
	CHECK(!answer_drain(w, &t, CONNECTION_CLOSED));

	t.drain = (struct drain_state){};	/* a connection that never ends */
	CHECK(answer_drain(w, &t, CONNECTION_OPEN));
	w->step.now_ms += 4999;
	CHECK(answer_drain(w, &t, CONNECTION_OPEN));
	w->step.now_ms += 1;
	CHECK(!drain_must_wait(&w->drain, &t));

	t.drain = (struct drain_state){};	/* recent clients, whose node may be late */
	CHECK(answer_drain(w, &t, CONNECTION_CLOSED));
	w->step.now_ms += 100;
	CHECK(!answer_drain(w, &t, CONNECTION_CLOSED));

	t.drain = (struct drain_state){};	/* no clients, and so no delay */
	CHECK(!answer_drain(w, &t, CONNECTION_NONE));
	map_done(&w->tasks.all);
	close_bare_worker(w);
}

#define OWN_NODE "{\"node\":\"N1\",\"nodes\":[{\"id\":\"N1\",\"address\":\"192.0.2.1\"}"

struct tunnel_effects {
	int guards, starts, stops;
};

/* nodes: the record of a netmap that has an encrypted network, or NULL for no change. */
static struct tunnel_effects run_encrypted(struct worker *w, const char *nodes)
{
	struct tunnel_effects seen = { 0 };

	if (nodes) {
		data_plane_begin(&w->plane);
		data_plane_record(&w->plane, slice_of(nodes));
		data_plane_record(&w->plane,
				  SLICE("{\"id\":\"S\",\"networks\":[{\"id\":\"NET1\","
					"\"name\":\"a\",\"subnet\":\"10.0.1.0/24\","
					"\"encrypted\":true}]}"));
		data_plane_end(&w->plane);
	}
	effects_reset(w->step.fx);
	w->kernel.plane_due = 1;
	kernel_run(&w->kernel, (struct list){ 0 });
	for (uint32_t i = 0; i < w->step.fx->count; i++) {
		const struct effect *x = &w->step.fx->items[i];

		seen.guards += x->kind == EFFECT_NETWORK && x->network.is_guard;
		seen.starts += x->kind == EFFECT_TUNNEL && x->tunnel.is_needed;
		seen.stops += x->kind == EFFECT_TUNNEL && !x->tunnel.is_needed;
	}
	return seen;
}

TEST(a_lone_node_guards_its_encrypted_networks_and_runs_no_tunnel)
{
	struct worker *w = open_refused_worker();
	const struct tunnel_effects alone = run_encrypted(w, OWN_NODE "]}");
	const struct tunnel_effects joined = run_encrypted(w, OWN_NODE ",{\"id\":\"N2\"}]}");
	const struct tunnel_effects left = run_encrypted(w, OWN_NODE "]}");

	close_bare_worker(w);
	CHECK(alone.guards == 1 && alone.starts == 0);
	CHECK(joined.guards == 0 && joined.starts == 1);
	CHECK(left.guards == 0 && left.stops == 1);
}

TEST(a_refused_guard_is_a_problem_until_the_kernel_accepts_it)
{
	struct worker *w = open_refused_worker();
	struct event_network_done answer = { NETLINK_RULES, 1, SLICE("no") };

	CHECK_INT(run_encrypted(w, OWN_NODE "]}").guards, 1);
	kernel_answered(&w->kernel, &answer);
	CHECK(!w->plane.is_guarded && w->kernel.plane_retry_ms);
	CHECK_INT(run_encrypted(w, NULL).guards, 1);
	CHECK(problems_find(&w->step.problems, PROBLEM_NFTABLES, NULL));
	answer.why = SLICE("");
	kernel_answered(&w->kernel, &answer);
	CHECK(w->plane.is_guarded);
	CHECK_INT(run_encrypted(w, NULL).guards, 0);
	CHECK(!problems_find(&w->step.problems, PROBLEM_NFTABLES, NULL));
	close_bare_worker(w);
}
