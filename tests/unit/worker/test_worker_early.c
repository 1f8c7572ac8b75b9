/* What the commit 44a9554 leaves behind on a node. */
#include <stdio.h>
#include <string.h>
#include "docker/docker.h"
#include "unit.h"
#include "worker_fake.h"

int fake_early_network(struct fake *f, const struct fake_call *c, char *out, size_t size)
{
	char members[FAKE_TEXT] = "";
	size_t n = f->guest ? (size_t)snprintf(members, sizeof(members), "'%s':{}", f->guest) : 0;

	for (int i = 0; i < FAKE_MAX; i++) {
		if (f->containers[i].is_connected && strcmp(f->containers[i].state, "running") == 0)
			n += (size_t)snprintf(members + n, sizeof(members) - n, "%s'%s':{}",
					      n ? "," : "", f->containers[i].id);
	}
	snprintf(out, size,
		 "{'Name':'name-n1','Labels':{'" LABEL_NETWORK_ID "':'n1'},"
		 "'Options':{},'Containers':{%s}}",
		 members);
	if (strcmp(c->method, "DELETE") != 0)
		return 200;
	if (!n)
		f->has_early_network = f->networks[0].used = 0;
	return n ? 403 : 204;
}

static struct fake f;

static void add_early_container(int i, const char *task)
{
	struct fake_container *c = &f.containers[i];

	*c = (struct fake_container){ .state = "running", .is_connected = 1 };
	snprintf(c->id, sizeof(c->id), "old%d", i);
	snprintf(c->task, sizeof(c->task), "%s", task);
}

/* Two tasks run in the early network n1. */
static void make_early_node(void)
{
	fake_init(&f);
	f.networks[0] = (struct fake_network){ "name-n1", "n1", 1 };
	f.has_early_network = 1;
	for (int i = 0; i < 2; i++) {
		struct fake_status *t = fake_task(&f, i ? "t2" : "t1", TASK_RUNNING);

		t->network = "n1";
		t->state = TASK_RUNNING;
		add_early_container(i, t->id);
	}
}

static void run_early_node(void)
{
	fake_start(&f);
	fake_complete(&f);
	fake_run(&f, 30000);
}

/* Returns true if both old tasks have ended without being blamed for it, and the early network is
 * gone. */
static bool is_vacated(void)
{
	bool is_well = !f.has_early_network;

	for (int i = 0; i < 2; i++)
		is_well &= f.tasks[i].state == TASK_FAILED && fake_count(&f, "running") <= 1;
	return is_well;
}

TEST(an_early_network_is_replaced_with_its_containers)
{
	struct fake_status *t;

	make_early_node();
	t = fake_task(&f, "t3", TASK_RUNNING);
	t->network = "n1";
	run_early_node();
	CHECK(is_vacated());
	CHECK(strstr(f.tasks[0].err, "gets a new bridge") != NULL);
	CHECK_INT(t->state, TASK_RUNNING);
	CHECK_INT(fake_logged(&f, "DELETE /networks/name-n1"), 1);
	CHECK(strstr(f.log, "POST /networks/create") < strstr(f.log, "POST /containers/create"));
	fake_done(&f);
}

TEST(a_crash_at_any_call_leaves_no_early_network)
{
	for (int at = 2; at < 2 * 30; at++) {
		make_early_node();
		fake_task(&f, "t3", TASK_RUNNING)->network = "n1";
		f.crash_at = at / 2;
		f.crash_after = at % 2;
		run_early_node();
		CHECK(is_vacated());
		CHECK_INT(f.tasks[2].state, TASK_RUNNING);
		fake_done(&f);
	}
}

TEST(an_early_network_stays_until_the_manager_has_named_its_tasks)
{
	make_early_node();
	fake_start(&f);
	fake_run(&f, 30000);
	CHECK_INT(fake_logged(&f, "POST") + fake_logged(&f, "DELETE"), 0);
	fake_done(&f);
}

TEST(a_users_container_keeps_an_early_network_until_it_is_gone)
{
	struct fake_status *t;

	make_early_node();
	f.guest = "guest";
	t = fake_task(&f, "t3", TASK_RUNNING);
	t->network = "n1";
	run_early_node();
	CHECK_INT(fake_logged(&f, "POST /networks"), 0);
	CHECK_INT(t->state, TASK_REJECTED);
	CHECK(strstr(t->err, "disconnect other containers from name-n1") != NULL);
	f.guest = NULL;
	fake_run(&f, 30000);
	CHECK(is_vacated());
	fake_done(&f);
}
