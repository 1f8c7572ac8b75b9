/* What the commit 44a9554 leaves behind on a node, and what its managers send. */
#include <stdio.h>
#include <string.h>
#include "docker/docker.h"
#include "unit.h"
#include "worker_fake.h"

int fake_connect(struct fake *f, const struct fake_call *c)
{
	for (int i = 0; i < FAKE_MAX; i++) {
		if (f->containers[i].is_early && strstr(c->body, f->containers[i].id))
			f->containers[i].is_connected = !strstr(c->target, "/disconnect");
	}
	return 200;
}

int fake_early_network(struct fake *f, const struct fake_call *c, char *out, size_t size)
{
	char members[FAKE_TEXT] = "";
	size_t n = f->guest ? (size_t)snprintf(members, sizeof(members), "'%s':{}", f->guest) : 0;

	for (int i = 0; i < FAKE_MAX; i++) {
		if (f->containers[i].is_connected)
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

void fake_resolver(struct fake *f, const struct effect_resolver *x)
{
	size_t n = strlen(f->resolvers);

	snprintf(f->resolvers + n, FAKE_TEXT - n, "%.*s %.*s", SLICE_ARGS(x->path),
		 SLICE_ARGS(x->text));
}

static struct fake f;

static void add_early_container(int i, const char *task)
{
	struct fake_container *c = &f.containers[i];

	*c = (struct fake_container){ .state = "running", .is_early = 1, .is_connected = 1 };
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

static int is_replaced_in_place(void)
{
	int is_well = fake_network_count(&f) == 1 && f.networks[0].used && !f.has_early_network;

	for (int i = 0; i < 2; i++)
		is_well &= f.tasks[i].state == TASK_RUNNING && f.containers[i].is_connected &&
			   f.containers[i].stops == 0;
	return is_well;
}

TEST(an_early_network_is_replaced_while_its_containers_run)
{
	struct fake_status *t;

	make_early_node();
	t = fake_task(&f, "t3", TASK_RUNNING);
	t->network = "n1";
	run_early_node();
	CHECK(is_replaced_in_place());
	CHECK_INT(t->state, TASK_RUNNING);
	CHECK(strstr(f.log, "POST /networks/create") < strstr(f.log, "POST /containers/create"));
	CHECK_INT(fake_logged(&f, "POST /networks/name-n1/connect"), 2);
	CHECK(strstr(f.resolvers, "/containers/old0/resolv.conf nameserver 10.0.1.1\n") != NULL);
	CHECK(strstr(f.resolvers, "/containers/old1/resolv.conf nameserver 10.0.1.1\n") != NULL);
	fake_done(&f);
}

TEST(a_crash_at_any_call_loses_no_container_of_an_early_network)
{
	for (int at = 2; at < 2 * 30; at++) {
		make_early_node();
		f.crash_at = at / 2;
		f.crash_after = at % 2;
		run_early_node();
		CHECK(is_replaced_in_place());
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
	CHECK_STR(f.resolvers, "");
	CHECK_INT(t->state, TASK_REJECTED);
	CHECK(strstr(t->err, "container guest is in it: remove or disconnect") != NULL);
	f.guest = NULL;
	fake_run(&f, 30000);
	CHECK(is_replaced_in_place());
	fake_done(&f);
}

TEST(a_container_that_returns_with_another_mac_address_is_stopped)
{
	make_early_node();
	f.containers[1].mac = "6e:00:00:00:00:01";
	f.containers[0].mac = "02:42:0a:00:01:03";
	run_early_node();
	CHECK_INT(f.tasks[0].state, TASK_RUNNING);
	CHECK_INT(f.tasks[1].state, TASK_FAILED);
	CHECK(strstr(f.tasks[1].err, "MAC address") != NULL);
	CHECK_INT(f.containers[1].stops, 1);
	fake_done(&f);
}

TEST(a_container_is_connected_again_after_the_engine_has_refused_once)
{
	make_early_node();
	f.rule = (struct fake_rule){ "POST /networks/name-n1/connect", 500, "{'message':'busy'}" };
	run_early_node();
	CHECK(is_replaced_in_place());
	fake_done(&f);
}

TEST(an_early_managers_assignment_is_refused_without_asking_again)
{
	make_early_node();
	fake_start(&f);
	fake_run(&f, 1000);
	fake_text(&f, "{\"Assign\":{\"Complete\":true,\"ResultsIn\":1,\"Netmap\":{\"ports\":[]}}}");
	fake_run(&f, 5000);
	CHECK_INT(f.resyncs, 0);
	CHECK_INT(fake_count(&f, "running"), 2);
	CHECK(strstr(f.node_message, "install this node's version on all managers") != NULL);
	fake_session_down(&f);
	fake_session_up(&f);
	fake_complete(&f);
	fake_run(&f, 5000);
	CHECK_STR(f.node_message, "");
	fake_done(&f);
}
