/* A network whose MTU was chosen before the node sent by IPv6, or before its interface changed. */
#include <linux/rtnetlink.h>
#include <stdio.h>
#include <string.h>
#include "applets/worker/network/private.h"
#include "applets/worker/private.h"
#include "docker/docker.h"
#include "unit.h"
#include "worker_fake.h"

#define NODES(other) \
	"{\"node\":\"node\",\"nodes\":[{\"id\":\"node\",\"address\":\"192.0.2.1\"" other "}]}"
#define IPV6_PEER      "},{\"id\":\"six\",\"address\":\"244.0.0.9\",\"ipv6\":\"2001:db8::2\""
#define WITH_IPV6_PEER NODES(",\"ipv6\":\"2001:db8::1\"" IPV6_PEER)

static const char REMOVAL[] = "DELETE /networks/name-n1";
static struct fake f;

static struct fake_status *run_new_task(const char *id)
{
	struct fake_status *t = fake_task(&f, id, TASK_RUNNING);

	t->network = "n1";
	fake_tell(&f, t);
	fake_run(&f, 1000);
	return t;
}

static void stop_old_task(struct fake_status *t)
{
	t->desired = TASK_SHUTDOWN;
	fake_tell(&f, t);
	fake_run(&f, 30000);
}

/* Returns a task that ran in the network when an IPv6 node joined. */
static struct fake_status *begin_with_ipv4(void)
{
	struct fake_status *t;

	fake_init(&f);
	f.says_netmap = NODES("");
	fake_start(&f);
	fake_complete(&f);
	t = run_new_task("t1");
	f.says_netmap = WITH_IPV6_PEER;
	fake_tell(&f, t);
	fake_run(&f, 30000);
	return t;
}

TEST(a_network_gets_the_mtu_for_ipv6_when_no_task_uses_it)
{
	struct fake_status *first = begin_with_ipv4(), *second = run_new_task("t2");

	CHECK_INT(second->state, TASK_RUNNING);
	stop_old_task(first);
	CHECK_INT(fake_logged(&f, REMOVAL), 0);
	stop_old_task(second);
	CHECK_INT(fake_logged(&f, REMOVAL), 1);
	first = run_new_task("t3");
	CHECK_INT(first->state, TASK_RUNNING);
	CHECK_INT(fake_logged(&f, "POST /networks/create"), 2);
	stop_old_task(first);
	CHECK_INT(fake_logged(&f, REMOVAL), 1);
	fake_done(&f);
}

/* Starts a task with this MAC address, as after a network's renewal. */
static void expect_state_with_mac(const char *mac, int state)
{
	struct fake_status *t;

	fake_init(&f);
	t = fake_task(&f, "t1", TASK_READY);
	t->network = "n1";
	fake_start(&f);
	fake_complete(&f);
	fake_run(&f, 1000);
	((struct worker_task *)map_get(&f.worker->tasks.all, SLICE("t1")))->may_lack_mac = 1;
	f.containers[0].is_connected = 1;
	f.containers[0].mac = mac;
	t->desired = TASK_RUNNING;
	fake_tell(&f, t);
	fake_run(&f, 30000);
	CHECK_INT(t->state, state);
	CHECK_INT(fake_count(&f, "running"), state == TASK_RUNNING);
	fake_done(&f);
}

TEST(a_container_that_returns_with_another_mac_address_is_stopped)
{
	expect_state_with_mac("02:42:0a:00:01:03", TASK_RUNNING);
	expect_state_with_mac("6e:00:00:00:00:01", TASK_FAILED);
}

/* Returns how often a node that starts removes its network with that MTU. */
static int removals_at_start(const char *nodes, int mtu, int is_refused)
{
	char list[256];
	int count;

	fake_init(&f);
	f.says_netmap = nodes;
	f.networks[0] = (struct fake_network){ "name-n1", "n1", 1 };
	(void)snprintf(list, sizeof(list),
		       "[{'Name':'name-n1','Labels':{'" LABEL_NETWORK_ID "':'n1','" LABEL_NODE_ID
		       "':'node1'},'Options':{'com.docker.network.bridge.name':'sb-n1',"
		       "'com.docker.network.driver.mtu':'%d'}}]",
		       mtu);
	f.rule = (struct fake_rule){ "GET /networks", 200, list };
	fake_task(&f, "t1", TASK_RUNNING)->network = "n1";
	fake_start(&f);
	fake_run(&f, 1000);
	if (is_refused)
		f.rule = (struct fake_rule){ REMOVAL, 403, "{'message':'has active endpoints'}" };
	fake_complete(&f);
	fake_run(&f, 30000);
	count = f.tasks[0].state == TASK_RUNNING ? fake_logged(&f, REMOVAL) : -1;
	fake_done(&f);
	return count;
}

TEST(after_a_reboot_a_network_gets_the_mtu_for_ipv6_before_its_first_task)
{
	CHECK_INT(removals_at_start(WITH_IPV6_PEER, 1450, 0), 1);
	CHECK_INT(removals_at_start(WITH_IPV6_PEER, 1430, 0), 0);
	CHECK_INT(removals_at_start(WITH_IPV6_PEER, 1400, 0), 0);
	CHECK_INT(removals_at_start(NODES(""), 1450, 0), 0);
	/* The node's own IPv6 address may come late. */
	CHECK_INT(removals_at_start(NODES(IPV6_PEER), 1450, 0), 1);
}

TEST(a_task_runs_in_a_network_that_the_engine_does_not_remove)
{
	CHECK_INT(removals_at_start(WITH_IPV6_PEER, 1450, 1), 1);
}

static void set_interface_mtu(uint32_t mtu)
{
	const struct ifinfomsg info = { .ifi_index = 2 };
	struct link_address own = { .index = 2, .bits = 24, .is_lasting = 1 };
	struct buf news;

	buf_init(&news, 256);
	const size_t begin = netlink_begin(&news, RTM_NEWLINK, 0, &info, sizeof(info));

	netlink_put_str(&news, IFLA_IFNAME, "eth0");
	netlink_put_u32(&news, IFLA_MTU, mtu);
	netlink_end(&news, begin);
	data_plane_links(&f.worker->plane, buf_slice(&news));
	buf_done(&news);
	(void)ip_parse(SLICE("192.0.2.1"), &own.address); /* it is valid */
	paths_note_address(&f.worker->plane, &own);
	fake_run(&f, 30000);
}

static const char *mtu_complaint(void)
{
	const struct problem *p =
		problems_find(&f.worker->step.problems, PROBLEM_NETWORK_MTU, "name-n1");

	return p ? p->detail : "";
}

static struct fake_status *begin_with_ethernet(const char *nodes)
{
	fake_init(&f);
	f.says_netmap = nodes;
	fake_start(&f);
	fake_complete(&f);
	set_interface_mtu(1500);
	return run_new_task("t1");
}

TEST(a_network_that_no_longer_fits_the_interface_is_named_until_it_is_renewed)
{
	struct fake_status *t =
		begin_with_ethernet(NODES("},{\"id\":\"peer\",\"address\":\"192.0.2.2\""));

	fake_run(&f, 30000);
	CHECK_STR(mtu_complaint(), "");
	set_interface_mtu(1300);
	CHECK_STR(mtu_complaint(), "it is 1450, and 1250 fits");
	CHECK_INT(fake_logged(&f, REMOVAL), 0);
	stop_old_task(t);
	CHECK_INT(fake_logged(&f, REMOVAL), 1);
	t = run_new_task("t2");
	fake_run(&f, 30000);
	CHECK_INT(t->state, TASK_RUNNING);
	CHECK_INT(data_plane_engine_mtu(&f.worker->plane, "sb-n1"), 1250);
	CHECK_STR(mtu_complaint(), "");
	fake_done(&f);
}

TEST(an_unused_network_follows_an_interface_that_grows_again)
{
	struct fake_status *t = begin_with_ethernet(NODES(""));

	set_interface_mtu(1300);
	CHECK_STR(mtu_complaint(), ""); /* no packet leaves a swarm's only node by VXLAN */
	stop_old_task(t);
	stop_old_task(run_new_task("t2"));
	CHECK_INT(fake_logged(&f, REMOVAL), 1);
	set_interface_mtu(1500);
	CHECK_INT(fake_logged(&f, REMOVAL), 2);
	fake_done(&f);
}
