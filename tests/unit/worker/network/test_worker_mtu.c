/* A network whose MTU was chosen before the node sent by IPv6. */
#include <stdio.h>
#include <string.h>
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
