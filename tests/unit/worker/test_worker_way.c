/* The life of a task on the worker, with all possible errors. */
#include <stdio.h>
#include <string.h>
#include "applets/worker/private.h"
#include "unit.h"
#include "worker_fake.h"

static struct fake f;

/* Assigns one task and runs until nothing changes. */
static struct fake_status *one_task(int desired)
{
	struct fake_status *t = fake_task(&f, "t1", desired);

	fake_start(&f);
	fake_complete(&f);
	fake_run(&f, 500);
	return t;
}

TEST(runs_and_is_removed)
{
	struct fake_status *t;

	fake_init(&f);
	t = fake_task(&f, "t1", TASK_READY);
	t->network = "n1";
	t->network2 = "n2";
	fake_start(&f);
	fake_complete(&f);
	fake_run(&f, 500);
	CHECK_INT(t->state, TASK_READY);
	CHECK_STR(t->message, "prepared");
	CHECK_STR(fake_container(&f, "t1")->state, "created");
	CHECK_STR(fake_container(&f, "t1")->name, "web.1.t1");
	CHECK_INT(fake_network_count(&f), 2);
	CHECK_INT(fake_container(&f, "t1")->networks, 1);
	CHECK_INT(fake_logged(&f, "POST /networks/name-n2/connect"), 1);
	CHECK_STR(f.netmap, FAKE_NODES "\n");
	CHECK(f.described);

	t->desired = TASK_RUNNING;
	fake_tell(&f, t);
	fake_run(&f, 500);
	CHECK_INT(t->state, TASK_RUNNING);
	CHECK_STR(t->message, "started");
	CHECK_STR(t->container, fake_container(&f, "t1")->id);

	t->desired = TASK_SHUTDOWN;
	fake_tell(&f, t);
	fake_run(&f, 500);
	CHECK_INT(t->state, TASK_SHUTDOWN);
	CHECK_INT(fake_logged(&f, "POST /containers/c000000000000000000000000000000000000000000000"
			      "000000000000000001/stop?t=10"), 1);
	CHECK_STR(fake_container(&f, "t1")->state, "exited");

	fake_forget(&f, t);
	fake_run(&f, 500);
	CHECK_INT(fake_count(&f, NULL), 0);
	fake_complete(&f);
	fake_run(&f, 500);
	CHECK_INT(fake_network_count(&f), 0);
	CHECK_INT(f.went_back, 0);
	fake_done(&f);
}

/* Docker 28 ignores the MAC address of a network that is connected after the creation. */
TEST(a_new_engine_gets_all_networks_with_the_container)
{
	struct fake_status *t;

	fake_init(&f);
	f.api_version = "1.44";
	t = fake_task(&f, "t1", TASK_RUNNING);
	t->network = "n1";
	t->network2 = "n2";
	fake_start(&f);
	fake_complete(&f);
	fake_run(&f, 500);
	CHECK_INT(t->state, TASK_RUNNING);
	CHECK_INT(fake_container(&f, "t1")->networks, 2);
	CHECK_INT(fake_logged(&f, "POST /networks/name-n2/connect"), 0);
	fake_done(&f);
}

TEST(clients_leave_before_a_task_is_stopped)
{
	struct fake_status *t;

	fake_init(&f);
	t = fake_task(&f, "t1", TASK_RUNNING);
	t->network = "n1";
	fake_start(&f);
	fake_complete(&f);
	fake_run(&f, 500);
	t->desired = TASK_SHUTDOWN;
	f.says_netmap = "{\"id\":\"svc\",\"nodes\":[{\"id\":\"other\"}],"
			"\"networks\":[{\"id\":\"n1\",\"name\":\"n\","
			"\"subnet\":\"10.0.1.0/24\",\"gateway\":\"10.0.1.1\","
			"\"services\":[{\"name\":\"web\",\"vip\":\"10.0.1.2\",\"tasks\":"
			"[{\"id\":\"t2\",\"address\":\"10.0.1.9\",\"node\":0}]}]}]}";
	fake_tell(&f, t);
	fake_run(&f, 400);
	CHECK_INT(fake_container(&f, "t1")->stops, 0);
	f.use = CONNECTION_OPEN;
	fake_run(&f, 2000);
	CHECK_INT(fake_container(&f, "t1")->stops, 0);
	f.use = CONNECTION_CLOSED;
	fake_event(&f, "health_status: healthy", fake_container(&f, "t1"));
	fake_run(&f, 500);
	CHECK_INT(fake_container(&f, "t1")->stops, 1);
	CHECK_INT(t->state, TASK_SHUTDOWN);
	fake_done(&f);
}

TEST(the_last_task_of_a_service_is_stopped_at_once)
{
	struct fake_status *t;

	fake_init(&f);
	t = fake_task(&f, "t1", TASK_RUNNING);
	t->network = "n1";
	fake_start(&f);
	fake_complete(&f);
	fake_run(&f, 500);
	t->desired = TASK_SHUTDOWN;
	f.says_netmap = "{\"id\":\"svc\",\"networks\":[{\"id\":\"n1\",\"name\":\"n\","
			"\"subnet\":\"10.0.1.0/24\",\"gateway\":\"10.0.1.1\","
			"\"services\":[{\"name\":\"web\",\"vip\":\"10.0.1.2\"}]}]}";
	fake_tell(&f, t);
	fake_run(&f, 100);
	CHECK_INT(fake_container(&f, "t1")->stops, 1);
	fake_done(&f);
}

TEST(image_is_pulled_only_when_missing)
{
	fake_init(&f);
	f.have_image = 0;
	CHECK_INT(one_task(TASK_RUNNING)->state, TASK_RUNNING);
	CHECK_INT(fake_logged(&f, "POST /images/create?fromImage=app&tag=1"), 1);
	fake_done(&f);
	fake_init(&f);
	CHECK_INT(one_task(TASK_RUNNING)->state, TASK_RUNNING);
	CHECK_INT(fake_logged(&f, "POST /images/create"), 0);
	fake_done(&f);
}

TEST(pull_errors_say_why)
{
	static const struct fake_rule rules[] = {
		{ "POST /images/create", 200, "{'status':'x'}\n{'error':'denied'}\n" },
		{ "POST /images/create", 404, "{'message':'denied'}\n" },
		{ "POST /images/create", 500, "{'message':'denied'}" },
	};

	for (size_t i = 0; i < 3; i++) {
		struct fake_status *t;

		fake_init(&f);
		f.have_image = 0;
		f.rule = rules[i];
		t = one_task(TASK_RUNNING);
		CHECK_INT(t->state, TASK_REJECTED);
		CHECK_STR(t->message, "preparing");
		CHECK_STR(t->err, "No such image: app:1 (denied)");
		CHECK_INT(fake_count(&f, NULL), 0);
		fake_done(&f);
	}
}

static const char *engine_warning(void)
{
	const struct problem *p =
		problems_find(&f.worker->step.problems, PROBLEM_ENGINE_WARNING, "svc");

	return p ? p->detail : "";
}

static struct fake_status *warned_task(const char *id)
{
	struct fake_status *t = fake_task(&f, id, TASK_READY);

	f.rule = (struct fake_rule){ "POST /containers/create", 201,
				     "{'Id':'c9','Warnings':['No swap limit.','No pids limit.']}" };
	fake_tell(&f, t);
	fake_run(&f, 500);
	return t;
}

TEST(a_warning_of_the_engine_is_a_problem_until_the_services_last_task_ends)
{
	struct fake_status *first, *second;

	fake_init(&f);
	fake_start(&f);
	fake_complete(&f);
	first = warned_task("t1");
	second = warned_task("t2");
	CHECK_STR(engine_warning(), "No swap limit. No pids limit");
	fake_forget(&f, first);
	fake_run(&f, 500);
	CHECK_STR(engine_warning(), "No swap limit. No pids limit");
	second->desired = TASK_SHUTDOWN;
	fake_tell(&f, second);
	fake_run(&f, 500);
	CHECK_STR(engine_warning(), "");
	fake_done(&f);
}

TEST(a_container_without_a_warning_ends_its_services_problem)
{
	fake_init(&f);
	fake_start(&f);
	fake_complete(&f);
	warned_task("t1");
	CHECK(*engine_warning());
	fake_tell(&f, fake_task(&f, "t2", TASK_RUNNING));
	fake_run(&f, 500);
	CHECK_STR(engine_warning(), "");
	fake_done(&f);
}

TEST(create_conflict_of_ours_is_adopted)
{
	struct fake_status *t;

	fake_init(&f);
	f.containers[0] = (struct fake_container){
		.id = "cold", .name = "web.1.t1", .task = "t1", .state = "created",
	};
	f.rule = (struct fake_rule){ "GET /containers/json", 200, "[]" };
	t = one_task(TASK_RUNNING);
	CHECK_INT(t->state, TASK_RUNNING);
	CHECK_STR(t->container, "cold");
	CHECK_INT(fake_count(&f, NULL), 1);
	fake_done(&f);
}

TEST(a_later_plugin_or_label_of_the_engine_is_reported_once)
{
	int described;

	fake_init(&f);
	one_task(TASK_RUNNING);
	described = f.described;
	fake_run(&f, 2 * ENGINE_INFO_MS);
	CHECK_INT(f.described, described);
	f.rule = (struct fake_rule){ "GET /info", 200,
				     "{'ServerVersion':'20.10','Plugins':{'Volume':['mine']}}" };
	for (int i = 0; i < 100 && f.described == described; i++)
		fake_run(&f, ENGINE_INFO_MS / 50);
	CHECK_INT(f.described, described + 1);
	fake_done(&f);
}

TEST(create_conflict_of_a_stranger_is_refused)
{
	struct fake_status *t;

	fake_init(&f);
	f.containers[0] = (struct fake_container){
		.id = "cold", .name = "web.1.t1", .task = "other", .state = "running",
	};
	f.rule = (struct fake_rule){ "GET /containers/json", 200, "[]" };
	t = one_task(TASK_RUNNING);
	CHECK_INT(t->state, TASK_REJECTED);
	CHECK_STR(t->err, "the container name web.1.t1 is in use");
	CHECK_STR(f.containers[0].state, "running");
	fake_done(&f);
}

TEST(create_error_rejects_the_task)
{
	struct fake_status *t;

	fake_init(&f);
	f.rule = (struct fake_rule){ "POST /containers/create", 400, "{'message':'bad mount'}" };
	t = one_task(TASK_RUNNING);
	CHECK_INT(t->state, TASK_REJECTED);
	CHECK_STR(t->err, "bad mount");
	fake_done(&f);
}

TEST(start_error_fails_the_task)
{
	struct fake_status *t;

	fake_init(&f);
	t = one_task(TASK_READY);
	CHECK_INT(t->state, TASK_READY);
	f.rule = (struct fake_rule){ "POST /containers/c", 400, "{'message':'no such file'}" };
	t->desired = TASK_RUNNING;
	fake_tell(&f, t);
	fake_run(&f, 500);
	CHECK_INT(t->state, TASK_FAILED);
	CHECK_STR(t->message, "starting");
	CHECK_STR(t->err, "starting container failed: no such file");
	fake_done(&f);
}

TEST(network_errors_reject_and_are_tried_again)
{
	struct fake_status *t, *u;

	fake_init(&f);
	t = fake_task(&f, "t1", TASK_RUNNING);
	t->network = "n1";
	f.rule = (struct fake_rule){ "POST /networks/create", 403, "{'message':'overlaps'}" };
	fake_start(&f);
	fake_complete(&f);
	fake_run(&f, 500);
	CHECK_INT(t->state, TASK_REJECTED);
	CHECK_STR(t->err, "network name-n1: overlaps");
	u = fake_task(&f, "t2", TASK_RUNNING);
	u->network = "n1";
	fake_tell(&f, u);
	fake_run(&f, 500);
	CHECK_INT(u->state, TASK_RUNNING);
	fake_done(&f);
}

TEST(a_network_in_doubt_is_still_removed)
{
	struct fake_status *t;

	fake_init(&f);
	t = fake_task(&f, "t1", TASK_RUNNING);
	t->network = "n1";
	f.rule = (struct fake_rule){ "POST /containers/create", 500, "{'message':'x'}" };
	fake_start(&f);
	fake_complete(&f);
	fake_run(&f, 500);
	CHECK_INT(t->state, TASK_REJECTED);
	CHECK_INT(fake_network_count(&f), 1);
	t->removed = 1;
	fake_complete(&f);
	fake_run(&f, 500);
	CHECK_INT(fake_network_count(&f), 0);
	fake_done(&f);
}

/* "docker system prune" removes the networks that no container uses. */
TEST(a_network_that_a_user_removed_is_made_again)
{
	static const char event[] = "{\"Type\":\"network\",\"Action\":\"destroy\",\"Actor\":{"
		"\"ID\":\"e1\",\"Attributes\":{\"name\":\"name-n1\",\"type\":\"bridge\"}}}\n";
	struct fake_status *t, *u;

	fake_init(&f);
	t = fake_task(&f, "t1", TASK_RUNNING);
	t->network = "n1";
	fake_start(&f);
	fake_complete(&f);
	fake_run(&f, 1000);
	CHECK_INT(t->state, TASK_RUNNING);
	f.networks[0].used = 0;
	fake_data(&f, f.events_call, event, sizeof(event) - 1);
	u = fake_task(&f, "t2", TASK_RUNNING);
	u->network = "n1";
	fake_tell(&f, u);
	fake_run(&f, 1000);
	CHECK_INT(u->state, TASK_RUNNING);
	CHECK_INT(fake_logged(&f, "POST /networks/create"), 2);
	fake_done(&f);
}

TEST(network_of_a_stranger_is_refused)
{
	struct fake_status *t;

	fake_init(&f);
	f.networks[0] = (struct fake_network){ "name-n1", "", 1 };
	t = fake_task(&f, "t1", TASK_RUNNING);
	t->network = "n1";
	f.rule = (struct fake_rule){ "GET /networks", 200, "[]" };
	fake_start(&f);
	fake_complete(&f);
	fake_run(&f, 500);
	CHECK_INT(t->state, TASK_REJECTED);
	CHECK_STR(t->err, "network name-n1: a network of this name exists on the node, but does "
		  "not belong to the swarm");
	t->removed = 1;
	fake_complete(&f);
	fake_run(&f, 500);
	CHECK_INT(fake_network_count(&f), 1);
	fake_done(&f);
}

TEST(a_network_is_made_once_for_many_tasks)
{
	static const char *const ids[] = { "a", "b", "c", "d", "e", "f" };

	fake_init(&f);
	for (size_t i = 0; i < 6; i++)
		fake_task(&f, ids[i], TASK_RUNNING)->network = "n1";
	fake_start(&f);
	fake_complete(&f);
	fake_run(&f, 500);
	CHECK_INT(fake_count(&f, "running"), 6);
	CHECK_INT(fake_logged(&f, "POST /networks/create"), 1);
	fake_done(&f);
}

TEST(exit_codes)
{
	static const struct {
		int code, state;
		const char *err;
	} cases[] = {
		{ 0, TASK_COMPLETE, "" }, { 3, TASK_FAILED, "task: non-zero exit (3)" },
	};

	for (size_t i = 0; i < 2; i++) {
		struct fake_status *t;

		fake_init(&f);
		t = one_task(TASK_RUNNING);
		fake_exit(&f, fake_container(&f, "t1"), cases[i].code);
		fake_run(&f, 500);
		CHECK_INT(t->state, cases[i].state);
		CHECK_STR(t->err, cases[i].err);
		CHECK_INT(t->exit_code, cases[i].code);
		CHECK_INT(fake_count(&f, "exited"), 1);
		/* Later orders do not change how it ended. */
		t->desired = TASK_SHUTDOWN;
		fake_tell(&f, t);
		fake_run(&f, 500);
		CHECK_INT(t->state, cases[i].state);
		t->desired = TASK_REMOVE;
		fake_tell(&f, t);
		fake_run(&f, 500);
		CHECK_INT(fake_count(&f, NULL), 0);
		fake_done(&f);
	}
}

TEST(health_decides_when_it_runs)
{
	struct fake_status *t;
	struct fake_container *c;

	fake_init(&f);
	f.health = "starting";
	t = one_task(TASK_RUNNING);
	c = fake_container(&f, "t1");
	CHECK_INT(t->state, TASK_STARTING);
	c->health = "healthy";
	fake_event(&f, "health_status: healthy", c);
	fake_run(&f, 500);
	CHECK_INT(t->state, TASK_RUNNING);
	c->health = "unhealthy";
	fake_event(&f, "health_status: unhealthy", c);
	fake_run(&f, 500);
	CHECK_INT(t->state, TASK_FAILED);
	CHECK_STR(t->err, "task: non-zero exit (137): dockerexec: unhealthy container");
	CHECK_INT(c->stops, 1);
	CHECK_STR(c->state, "exited");
	fake_done(&f);
}

TEST(a_signalled_task_is_stopping_until_it_outlives_its_grace_period)
{
	struct fake_container *c;
	struct fake_status *t;

	fake_init(&f);
	t = one_task(TASK_RUNNING);
	c = fake_container(&f, "t1");
	c->signal = 1;		/* a reload */
	fake_event(&f, "kill", c);
	fake_run(&f, 500);
	CHECK_STR(t->message, "started");
	c->signal = 15;
	fake_event(&f, "kill", c);
	fake_run(&f, 10);
	CHECK_STR(t->message, SESSION_STOPPING);
	fake_run(&f, 10000);
	CHECK_STR(t->message, SESSION_STOPPING);
	fake_run(&f, 3000);
	CHECK_STR(t->message, "started");
	fake_event(&f, "kill", c);
	fake_event(&f, "start", c);
	c->signal = 0;		/* Podman */
	fake_event(&f, "kill", c);
	fake_run(&f, 500);
	CHECK_STR(t->message, "started");
	CHECK(t->state == TASK_RUNNING && c->stops == 0);
	fake_done(&f);
}

TEST(vanished_container)
{
	struct fake_status *t;

	fake_init(&f);
	t = one_task(TASK_RUNNING);
	fake_container(&f, "t1")->state = NULL;
	fake_event(&f, "destroy", &f.containers[0]);
	fake_run(&f, 500);
	CHECK_INT(t->state, TASK_FAILED);
	CHECK_STR(t->err, "No such container: web.1.t1");
	fake_done(&f);
}

TEST(shutdown_at_any_moment)
{
	/* In each round, one more call is answered before the manager changes the desired state. */
	for (int n = 0; n < 14; n++) {
		struct fake_status *t;

		fake_init(&f);
		f.have_image = 0;
		t = fake_task(&f, "t1", TASK_RUNNING);
		t->network = "n1";
		fake_start(&f);
		fake_complete(&f);
		fake_turns(&f, n);
		t->desired = TASK_SHUTDOWN;
		fake_tell(&f, t);
		fake_run(&f, 1000);
		CHECK_INT(t->state, TASK_SHUTDOWN);
		CHECK_INT(fake_count(&f, "running"), 0);
		fake_forget(&f, t);
		fake_run(&f, 1000);
		CHECK_INT(fake_count(&f, NULL), 0);
		CHECK_INT(f.went_back, 0);
		fake_done(&f);
	}
}

TEST(removed_at_any_moment)
{
	for (int n = 0; n < 14; n++) {
		struct fake_status *t;

		fake_init(&f);
		f.have_image = 0;
		t = fake_task(&f, "t1", TASK_RUNNING);
		t->network = "n1";
		fake_start(&f);
		fake_complete(&f);
		fake_turns(&f, n);
		fake_forget(&f, t);
		fake_run(&f, 1000);
		CHECK_INT(fake_count(&f, NULL), 0);
		fake_done(&f);
	}
}

TEST(reports_are_gathered)
{
	static const char *const ids[] = { "a", "b", "c", "d", "e", "f", "g", "h", "i", "j" };
	int before;

	fake_init(&f);
	for (size_t i = 0; i < 10; i++)
		fake_task(&f, ids[i], TASK_RUNNING);
	fake_start(&f);
	fake_complete(&f);
	fake_run(&f, 500);
	/* Ten tasks with five states each, in about 60 ms. */
	CHECK(f.reports < 12);
	before = f.reports;
	fake_exit(&f, fake_container(&f, "c"), 1);
	fake_run(&f, 5);
	CHECK_INT(f.reports, before + 1);	/* after a quiet period, at once */
	fake_done(&f);
}

/* The manager refuses a report over SESSION_REPORT_MAX, so that none keeps it busy for long. */
TEST(large_statuses_go_in_several_reports)
{
	enum { TASKS = 50, LONG = 9000 };
	static char text[LONG + 1];
	char id[8];
	int before;

	memset(text, 'x', LONG);
	fake_init(&f);
	for (int i = 0; i < TASKS; i++) {
		snprintf(id, sizeof(id), "t%d", i);
		fake_task(&f, id, TASK_RUNNING);
	}
	fake_start(&f);
	fake_complete(&f);
	fake_run(&f, 500);
	before = f.reports;
	for (struct map_entry *e = map_first(&f.worker->tasks.all); e; e = map_next(e)) {
		((struct worker_task *)e->value)->message = text;
		task_changed(&f.worker->tasks, e->value);
	}
	fake_tell(&f, &f.tasks[0]);	/* an event, so that it reports */
	fake_run(&f, 500);
	CHECK_INT(f.reports, before + 2);
	for (int i = 0; i < TASKS; i++)
		CHECK(f.tasks[i].message[0] == 'x');
	fake_done(&f);
}

TEST(nothing_at_rest)
{
	int before;

	fake_init(&f);
	one_task(TASK_RUNNING);
	before = f.reports;
	CHECK(f.timer_ms > f.now_ms + ENGINE_CHECK_MS / 2);	/* the engine's next check */
	CHECK_INT(f.call_count, 0);
	fake_run(&f, 100000);
	CHECK_INT(f.reports, before);
	fake_done(&f);
}

TEST(the_nodes_role_is_passed_to_the_driver)
{
	const char *managers[] = { "192.0.2.1:2377" }, *ids[] = { "n1" };
	struct session_node node = { .role = ROLE_MANAGER, .managers = { managers, 1 },
				     .manager_ids = { ids, 1 }, .trust = "PEM", .renew = 1,
				     .wants_mounts = 1 };

	fake_init(&f);
	fake_start(&f);
	fake_message(&f, &(struct session_order){ .node = &node });
	CHECK_STR(f.node, "role 1 renew 1 PEM 192.0.2.1:2377");
	fake_done(&f);
}

TEST(an_unwritable_netmap_is_reported_and_retried)
{
	static const char map[] = "{\"id\":\"svc\",\"ports\":[{\"protocol\":\"tcp\","
		"\"published\":80,\"service\":\"web\",\"backends\":[]}]}";
	struct fake_status *t;

	fake_init(&f);
	t = one_task(TASK_RUNNING);
	CHECK_STR(t->err, "");
	f.says_netmap = map;
	f.publish_why = "netmap.json: no space left on device";
	fake_complete(&f);
	fake_run(&f, 500);
	CHECK_STR(t->err, "published ports still lead to old tasks: netmap.json: no space "
		  "left on device");
	CHECK_STR(f.netmap, FAKE_NODES "\n");
	f.publish_why = NULL;
	fake_run(&f, 3000);
	CHECK_INT(strncmp(f.netmap, FAKE_NODES "\n{\"id\":\"svc\"", strlen(FAKE_NODES) + 12), 0);
	CHECK_STR(t->err, "");
	fake_done(&f);
}
