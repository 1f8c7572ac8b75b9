/* Starts, crashes and outages: running containers are not touched, and no task runs twice. */
#include <stdio.h>
#include <string.h>
#include "unit.h"
#include "worker_fake.h"

static struct fake f;

static void kill_worker(void)
{
	worker_free(f.worker);
	f.worker = NULL;
	f.call_count = 0;
	f.events_call = f.timer_ms = 0;
}

TEST(restart_touches_nothing)
{
	struct fake_status *t;

	fake_init(&f);
	t = fake_task(&f, "t1", TASK_RUNNING);
	t->network = "n1";
	fake_start(&f);
	fake_complete(&f);
	fake_run(&f, 500);
	kill_worker();
	f.log[0] = '\0';
	fake_start(&f);
	fake_run(&f, 500);
	fake_complete(&f);
	fake_run(&f, 500);
	CHECK_INT(t->state, TASK_RUNNING);
	CHECK_INT(fake_container(&f, "t1")->starts, 1);
	CHECK_INT(fake_container(&f, "t1")->stops, 0);
	CHECK_INT(fake_logged(&f, "POST"), 0);
	CHECK_INT(fake_logged(&f, "DELETE"), 0);
	CHECK_INT(f.went_back, 0);
	fake_done(&f);
}

TEST(a_guest_waits_for_the_inspection_of_its_owner)
{
	struct label share = { "swarmbox.share.network", "web" };
	const struct container_spec spec = { .image = "app:1", .labels = { &share, 1 } };
	const char *owner = "t1";
	struct fake_call slow;
	struct fake_status *t;

	fake_init(&f);
	fake_task(&f, owner, TASK_RUNNING);
	fake_start(&f);
	fake_complete(&f);
	fake_run(&f, 500);
	fake_event(&f, "die", fake_container(&f, owner));	/* of `docker restart` */
	CHECK_INT(f.call_count, 1);
	slow = f.calls[--f.call_count];
	t = fake_task(&f, "t2", TASK_RUNNING);
	t->container_spec = &spec;
	t->owners = (struct strings){ &owner, 1 };
	fake_tell(&f, t);
	fake_run(&f, 500);
	CHECK_INT(fake_count(&f, "running"), 1);
	f.calls[f.call_count++] = slow;
	fake_run(&f, 500);
	CHECK_INT(t->state, TASK_RUNNING);
	fake_done(&f);
}

/* The process ended between writing a task's secrets and creating its container. */
TEST(secrets_of_a_task_that_was_removed_meanwhile_go)
{
	fake_init(&f);
	f.left_files = "gone\n";
	fake_start(&f);
	fake_run(&f, 5000);
	CHECK_INT(f.files_removed, 0);
	fake_complete(&f);
	fake_run(&f, 500);
	CHECK_INT(f.files_removed, 1);
	fake_done(&f);
}

TEST(strays_go_only_after_a_complete_assignment)
{
	fake_init(&f);
	f.containers[0] = (struct fake_container){ .id = "c1", .name = "web.1.old", .task = "old",
						   .state = "running" };
	f.containers[1] = (struct fake_container){ .id = "c2", .name = "x", .state = "exited" };
	f.networks[0] = (struct fake_network){ "name-n9", "n9", 1 };
	fake_start(&f);
	fake_run(&f, 5000);
	CHECK_INT(fake_count(&f, "running"), 1);
	CHECK_INT(fake_network_count(&f), 1);
	fake_complete(&f);
	fake_run(&f, 500);
	CHECK_INT(fake_count(&f, NULL), 0);
	CHECK_INT(f.containers[0].stops, 1);
	CHECK_INT(fake_network_count(&f), 0);
	fake_done(&f);
}

/* It has another node's label, so the engine did not list it. */
TEST(a_network_of_an_earlier_node_gives_its_name_back)
{
	struct fake_status *t;

	fake_init(&f);
	fake_start(&f);
	fake_complete(&f);
	fake_run(&f, 500);
	f.networks[0] = (struct fake_network){ "name-n1", "n0", 1 };
	t = fake_task(&f, "t1", TASK_RUNNING);
	t->network = "n1";
	fake_tell(&f, t);
	fake_run(&f, 10000);
	CHECK_INT(t->state, TASK_RUNNING);
	CHECK_INT(fake_network_count(&f), 1);
	CHECK_STR(f.networks[0].id, "n1");
	fake_done(&f);
}

TEST(ended_while_the_worker_was_away)
{
	struct fake_status *t, *u;

	fake_init(&f);
	t = fake_task(&f, "t1", TASK_RUNNING);
	u = fake_task(&f, "t2", TASK_RUNNING);
	fake_start(&f);
	fake_complete(&f);
	fake_run(&f, 500);
	kill_worker();
	fake_container(&f, "t1")->exit_code = 9;
	fake_container(&f, "t1")->state = "exited";
	fake_container(&f, "t2")->state = NULL;
	fake_start(&f);
	fake_complete(&f);
	fake_run(&f, 500);
	CHECK_INT(t->state, TASK_FAILED);
	CHECK_STR(t->err, "task: non-zero exit (9)");
	CHECK_INT(u->state, TASK_FAILED);
	CHECK_STR(u->err, "No such container: web.2.t2");
	fake_done(&f);
}

TEST(engine_lost_with_live_restore)
{
	struct fake_status *t;
	int before;

	fake_init(&f);
	f.live_restore = 1;
	t = fake_task(&f, "t1", TASK_RUNNING);
	fake_start(&f);
	fake_complete(&f);
	fake_run(&f, 500);
	fake_engine_down(&f);
	fake_run(&f, 1000);
	before = f.reports;
	fake_run(&f, 60000);
	CHECK_INT(f.reports, before);	/* reported once, not after every attempt */
	CHECK_INT(t->state, TASK_RUNNING);
	CHECK_STR(t->message, "started");
	CHECK_STR(t->err, "engine does not answer: connection refused");
	CHECK_STR(f.node_message, "engine does not answer: connection refused");
	CHECK(!f.gave_up);
	CHECK(fake_logged(&f, "GET /info") < 60);
	fake_engine_up(&f);
	fake_run(&f, 3000);
	CHECK_INT(t->state, TASK_RUNNING);
	CHECK_STR(t->err, "");
	CHECK_STR(f.node_message, "");
	CHECK_INT(fake_container(&f, "t1")->starts, 1);
	fake_done(&f);
}

TEST(an_engine_that_is_silent_for_long_loses_the_tasks_whose_process_lives)
{
	fake_init(&f);
	f.live_restore = 1;
	fake_task(&f, "t1", TASK_RUNNING);
	fake_start(&f);
	fake_complete(&f);
	fake_run(&f, 500);
	fake_engine_down(&f);
	fake_run(&f, ENGINE_GRACE_LIVE_MS - 1000);
	CHECK(!f.gave_up);
	fake_run(&f, 5000);
	CHECK(f.gave_up);
	fake_engine_up(&f);
	fake_run(&f, 3000);
	CHECK(!f.gave_up);
	CHECK_STR(f.node_message, "");
	CHECK_INT(fake_container(&f, "t1")->stops, 0);
	fake_done(&f);
}

TEST(an_engine_that_hangs_with_its_connections_open_is_silent)
{
	fake_init(&f);
	fake_task(&f, "t1", TASK_RUNNING);
	fake_start(&f);
	fake_complete(&f);
	fake_run(&f, 3 * ENGINE_CHECK_MS);
	CHECK_STR(f.node_message, "");
	f.hung = 1;
	fake_run(&f, ENGINE_CHECK_MS + 1000);
	CHECK(strstr(f.node_message, "engine does not answer") != NULL);
	f.hung = 0;
	fake_run(&f, 3000);
	CHECK_STR(f.node_message, "");
	fake_done(&f);
}

TEST(podman_is_checked_without_its_slow_version)
{
	fake_init(&f);
	f.podman = 1;
	fake_start(&f);
	fake_complete(&f);
	fake_run(&f, 1000);
	f.log[0] = '\0';
	fake_run(&f, 3 * ENGINE_CHECK_MS);
	CHECK(strstr(f.log, "GET /_ping") != NULL);
	CHECK(strstr(f.log, "GET /version") == NULL);
	CHECK_STR(f.node_message, "");
	f.hung = 1;
	fake_run(&f, 2 * ENGINE_CHECK_MS + 1000);
	CHECK(strstr(f.node_message, "engine does not answer") != NULL);
	fake_done(&f);
}

TEST(a_slow_engine_gets_the_time_to_connect)
{
	fake_init(&f);
	fake_task(&f, "t1", TASK_RUNNING);
	f.podman = 1;
	f.slow_ms = ENGINE_SLOW_MS - 1000;
	fake_start(&f);
	fake_complete(&f);
	for (int i = 0; i < 10; i++)
		fake_run(&f, ENGINE_SLOW_MS);
	CHECK_STR(f.node_message, "");
	CHECK_INT(f.created, 1);
	fake_done(&f);
}

TEST(a_silent_engine_loses_its_tasks_after_a_short_grace_when_none_lives)
{
	struct fake_status *t;

	fake_init(&f);
	t = fake_task(&f, "t1", TASK_RUNNING);
	fake_start(&f);
	fake_complete(&f);
	fake_run(&f, 500);
	fake_engine_down(&f);
	fake_run(&f, ENGINE_GRACE_MS - 1000);
	CHECK(!f.gave_up);
	fake_run(&f, 4000);
	CHECK(f.gave_up);
	CHECK_INT(t->state, TASK_RUNNING);	/* the engine will report how it ended */
	fake_done(&f);
}

TEST(of_a_silent_engine_only_the_tasks_that_ended_fail)
{
	struct fake_status *t, *u;

	fake_init(&f);
	f.live_restore = 1;
	t = fake_task(&f, "t1", TASK_RUNNING);
	u = fake_task(&f, "t2", TASK_RUNNING);
	fake_start(&f);
	fake_complete(&f);
	fake_run(&f, 500);
	fake_engine_down(&f);
	fake_container(&f, "t2")->state = "exited";
	fake_run(&f, ENGINE_GRACE_MS + 3000);
	CHECK_INT(t->state, TASK_RUNNING);
	CHECK_INT(u->state, TASK_FAILED);
	CHECK_STR(u->err, "its process has ended, and the engine does not answer: "
		  "connection refused");
	CHECK(!f.gave_up);
	fake_engine_up(&f);
	fake_run(&f, 3000);
	CHECK_INT(t->state, TASK_RUNNING);
	CHECK_INT(fake_container(&f, "t1")->stops, 0);
	fake_done(&f);
}

/* The kernel reports which processes run. */
TEST(a_worker_that_starts_beside_a_dead_engine_sees_which_tasks_live)
{
	struct fake_status *t;

	fake_init(&f);
	f.live_restore = 1;
	t = fake_task(&f, "t1", TASK_RUNNING);
	fake_start(&f);
	fake_complete(&f);
	fake_run(&f, 500);
	fake_engine_down(&f);
	kill_worker();
	fake_start(&f);
	fake_complete(&f);
	fake_run(&f, 60000);
	CHECK_INT(t->state, TASK_RUNNING);
	CHECK(!f.gave_up);
	fake_container(&f, "t1")->state = "exited";
	fake_run(&f, 3000);
	CHECK(f.gave_up);
	fake_done(&f);
}

/* Podman leaves them to systemd, which not every host has. */
TEST(podman_without_systemd_is_asked_for_health_checks)
{
	struct fake_status *t;

	fake_init(&f);
	f.podman = 1;
	f.health = "starting";
	t = fake_task(&f, "t1", TASK_RUNNING);
	fake_start(&f);
	fake_complete(&f);
	fake_run(&f, 29000);
	CHECK_INT(t->state, TASK_STARTING);
	CHECK_INT(f.checks, 0);
	fake_run(&f, 2000);
	CHECK_INT(t->state, TASK_RUNNING);
	CHECK_INT(f.checks, 1);
	fake_run(&f, 60000);
	CHECK_INT(f.checks, 3);
	t->desired = TASK_SHUTDOWN;
	fake_tell(&f, t);
	fake_run(&f, 1000);
	CHECK_INT(t->state, TASK_SHUTDOWN);
	fake_run(&f, 60000);
	CHECK_INT(f.checks, 3);
	fake_done(&f);
}

TEST(a_paused_container_stops_on_podman)
{
	struct fake_status *t;

	fake_init(&f);
	f.podman = 1;
	t = fake_task(&f, "t1", TASK_RUNNING);
	fake_start(&f);
	fake_complete(&f);
	fake_run(&f, 1000);
	f.containers[0].state = "paused";
	t->desired = TASK_SHUTDOWN;
	fake_tell(&f, t);
	fake_run(&f, 5000);
	CHECK_INT(t->state, TASK_SHUTDOWN);
	CHECK_INT(f.containers[0].stops, 1);
	fake_done(&f);
}

/* Runs the worker up to its next call with this target. NULL: it makes none. */
static const struct fake_call *run_until_call(const char *target)
{
	while (f.call_count && !slice_has_prefix(slice_of(f.calls[0].target), target))
		fake_turns(&f, 1);
	return f.call_count ? &f.calls[0] : NULL;
}

TEST(podman_gets_no_seccomp_profile_and_no_swappiness)
{
	struct confinement seccomp = { .mode = "custom", .profile = "e30=" };
	struct privileges privileges = { .seccomp = &seccomp, .no_new_privileges = 1 };
	const struct container_spec spec = { .image = "app:1", .privileges = &privileges };
	struct resources resources = { .swappiness = &(int64_t){ 7 } };

	for (int podman = 0; podman < 2; podman++) {
		const struct fake_call *create;
		struct fake_status *t;

		fake_init(&f);
		f.podman = podman;
		fake_start(&f);
		fake_complete(&f);
		fake_run(&f, 1000);
		t = fake_task(&f, "t1", TASK_RUNNING);
		t->container_spec = &spec;
		t->resources = &resources;
		fake_tell(&f, t);
		create = run_until_call("/containers/create");
		CHECK(create && strstr(create->body, "no-new-privileges"));
		CHECK_INT(create && strstr(create->body, "seccomp="), !podman);
		CHECK_INT(create && strstr(create->body, "MemorySwappiness"), !podman);
		fake_done(&f);
	}
}

TEST(only_podman_pulls_by_digest_to_learn_where_an_image_is_from)
{
	for (int podman = 0; podman < 2; podman++) {
		fake_init(&f);
		f.podman = podman;
		fake_start(&f);
		fake_complete(&f);
		fake_run(&f, 1000);
		fake_tell(&f, fake_task(&f, "t1", TASK_RUNNING));
		for (int i = 0; i < 2; i++) {	/* the task looks, and then the attempt */
			CHECK(run_until_call("/images/app"));
			f.rule = (struct fake_rule){ "GET /images/app", 200,
				"{'Id':'sha256:1','RepoDigests':['app@sha256:1']}" };
			fake_turns(&f, 1);
		}
		fake_run(&f, 1000);
		CHECK_INT(fake_logged(&f, "GET /distribution/app%40sha256%3A1/json"), !podman);
		CHECK_INT(fake_logged(&f, "POST /images/create?fromImage=app&tag=sha256"), podman);
		CHECK_INT(fake_count(&f, "running"), 1);
		fake_done(&f);
	}
}

TEST(engine_lost_without_live_restore)
{
	struct fake_status *t;

	fake_init(&f);
	t = fake_task(&f, "t1", TASK_RUNNING);
	fake_start(&f);
	fake_complete(&f);
	fake_run(&f, 500);
	fake_engine_down(&f);
	fake_run(&f, 2000);
	fake_engine_up(&f);
	fake_run(&f, 3000);
	CHECK_INT(t->state, TASK_FAILED);
	CHECK_STR(t->err, "task: non-zero exit (137)");
	fake_done(&f);
}

TEST(no_engine_at_start)
{
	struct fake_status *t;

	fake_init(&f);
	f.down = 1;
	t = fake_task(&f, "t1", TASK_RUNNING);
	fake_start(&f);
	fake_complete(&f);
	fake_run(&f, 10000);
	CHECK_INT(t->state, TASK_ACCEPTED);
	CHECK_STR(t->err, "engine does not answer: connection refused");
	fake_engine_up(&f);
	fake_run(&f, 3000);
	CHECK_INT(t->state, TASK_RUNNING);
	CHECK_STR(t->err, "");
	fake_done(&f);
}

/* Two tasks start; one of them is stopped and removed. Crashes at call number `at`. */
static void live_with_crash(int at, int after, int engine_dies, int live_restore)
{
	struct fake_status *t, *u;

	fake_init(&f);
	f.crash_at = at;
	f.crash_after = after;
	f.engine_dies = engine_dies;
	f.live_restore = live_restore;
	f.have_image = 0;
	t = fake_task(&f, "t1", TASK_RUNNING);
	u = fake_task(&f, "t2", TASK_RUNNING);
	t->network = u->network = "n1";
	u->network2 = "n2";
	fake_start(&f);
	fake_complete(&f);
	fake_run(&f, 5000);
	if (live_restore) {
		CHECK_INT(t->state, TASK_RUNNING);
		CHECK_INT(u->state, TASK_RUNNING);
		CHECK_INT(fake_count(&f, "running"), 2);
		CHECK_INT(fake_container(&f, "t1")->starts, 1);
		CHECK_INT(fake_container(&f, "t2")->starts, 1);
	}
	t->desired = TASK_SHUTDOWN;
	fake_tell(&f, t);
	fake_run(&f, 5000);
	CHECK(t->state >= TASK_COMPLETE);
	if (live_restore)
		CHECK_INT(fake_count(&f, "exited"), 1);
	fake_forget(&f, t);
	fake_run(&f, 5000);
	CHECK(!fake_container(&f, "t1"));
	CHECK_INT(fake_count(&f, NULL), 1);
	CHECK(fake_container(&f, "t2")->starts <= 1);
	if (live_restore) {
		CHECK_INT(u->state, TASK_RUNNING);
		CHECK_INT(fake_container(&f, "t2")->stops, 0);
	}
	CHECK_INT(f.went_back, 0);
	CHECK_INT(fake_network_count(&f), 2);
}

TEST(crash_at_any_call)
{
	int calls;

	live_with_crash(0, 0, 0, 1);
	CHECK(!unit_failed());
	fake_done(&f);
	calls = 40;
	for (int at = 1; at < calls; at++) {
		for (int kind = 0; kind < 6; kind++) {
			live_with_crash(at, kind & 1, kind >= 2, kind < 4);
			if (unit_failed()) {
				printf("crash at call %d, kind %d:\n%s", at, kind, f.log);
				return;
			}
			fake_done(&f);
		}
	}
}

TEST(leave)
{
	struct session_order order = { .leave = 1 };

	fake_init(&f);
	fake_task(&f, "t1", TASK_RUNNING)->network = "n1";
	fake_task(&f, "t2", TASK_READY)->network = "n2";
	f.containers[9] = (struct fake_container){ .id = "c9", .name = "y", .task = "old",
						   .state = "running" };
	fake_start(&f);
	fake_complete(&f);
	fake_turns(&f, 7);
	fake_message(&f, &order);
	fake_run(&f, 5000);
	CHECK_INT(fake_count(&f, NULL), 0);
	CHECK_INT(fake_network_count(&f), 0);
	CHECK_INT(f.left, 1);
	fake_done(&f);
}

TEST(stop_leaves_containers_running)
{
	fake_init(&f);
	fake_task(&f, "t1", TASK_RUNNING);
	fake_start(&f);
	fake_complete(&f);
	fake_run(&f, 500);
	fake_stop(&f);
	CHECK_INT(f.exited, 1);
	CHECK_INT(fake_count(&f, "running"), 1);
	CHECK_INT(f.call_count, 0);
	fake_done(&f);
}

TEST(session_down_keeps_working_and_catches_up)
{
	struct fake_status *t;

	fake_init(&f);
	t = fake_task(&f, "t1", TASK_RUNNING);
	fake_start(&f);
	fake_complete(&f);
	fake_session_down(&f);
	fake_run(&f, 500);
	CHECK_INT(fake_count(&f, "running"), 1);
	CHECK(t->state < TASK_RUNNING);
	fake_session_up(&f);
	fake_run(&f, 500);
	CHECK_INT(t->state, TASK_RUNNING);
	CHECK_INT(f.described, 1);
	fake_complete(&f);
	fake_run(&f, 500);
	CHECK_INT(fake_container(&f, "t1")->starts, 1);
	fake_done(&f);
}

TEST(a_certificate_that_changed_is_told_with_the_next_step)
{
	const struct session_order nothing = { .leave = 0 };
	char issuer[] = "b2xk";

	fake_init(&f);
	f.tls_info = (struct tls_info){ "PEM", issuer, "a2V5" };
	fake_start(&f);
	fake_run(&f, 500);
	CHECK_STR(f.issuer, "b2xk");
	CHECK_INT(f.described, 1);
	fake_message(&f, &nothing);
	fake_run(&f, 500);
	CHECK_INT(f.described, 1);
	/* Overwrites the old issuer's text, which no longer exists. */
	memset(issuer, 'x', 4);
	f.tls_info.cert_issuer_subject = "bmV3";
	fake_message(&f, &nothing);
	fake_run(&f, 500);
	CHECK_STR(f.issuer, "bmV3");
	CHECK_INT(f.described, 2);
	fake_done(&f);
}

TEST(a_gap_asks_for_everything)
{
	struct fake_status *t;

	fake_init(&f);
	fake_start(&f);
	fake_complete(&f);
	t = fake_task(&f, "t1", TASK_RUNNING);
	f.version += 3;
	fake_tell(&f, t);
	fake_run(&f, 500);
	CHECK_INT(f.resyncs, 1);
	CHECK_INT(t->state, TASK_ASSIGNED);
	fake_complete(&f);
	fake_run(&f, 500);
	CHECK_INT(t->state, TASK_RUNNING);
	fake_done(&f);
}

TEST(a_log_needs_a_flow_and_a_container)
{
	struct session_logs logs = { .id = 5, .task_id = "t1", .stdout_too = 1, .follow = 1 };
	struct session_order order = { .logs = &logs };

	fake_init(&f);
	fake_task(&f, "t1", TASK_RUNNING);
	fake_start(&f);
	fake_complete(&f);
	fake_run(&f, 500);
	fake_message(&f, &order);
	CHECK_INT(f.call_count, 0);
	CHECK_STR(f.log_err, "the leader is too old for that node: upgrade the managers");
	logs.flow = 5;
	fake_message(&f, &order);
	CHECK_INT(f.call_count, 1);
	CHECK(strstr(f.calls[0].target, "/logs?stdout=1&stderr=0&follow=1&timestamps=1&tail=all"));
	logs.id = 6;
	logs.task_id = "none";
	fake_message(&f, &order);
	CHECK_STR(f.log_err, "the task has no container");
	fake_done(&f);
}

TEST(a_log_that_fails_during_its_removal_is_only_gone)
{
	struct session_logs logs = { .id = 5, .flow = 5, .credit = 1, .task_id = "t1",
				     .stdout_too = 1 };
	static const char error[] = "\3\0\0\0\0\0\0\7no file";

	for (int is_removed = 0; is_removed < 2; is_removed++) {
		fake_init(&f);
		struct fake_status *t = fake_task(&f, "t1", TASK_RUNNING);

		fake_start(&f);
		fake_complete(&f);
		fake_run(&f, 500);
		t->desired = TASK_SHUTDOWN;
		fake_complete(&f);
		fake_run(&f, 20000);
		fake_message(&f, &(struct session_order){ .logs = &logs });
		if (is_removed)
			fake_forget(&f, t);
		CHECK_INT(f.call_count, 1 + is_removed);
		fake_data(&f, f.calls[0].id, error, sizeof(error) - 1);
		CHECK_STR(f.log_err, is_removed ? "the task has no container" : "no file");
		fake_done(&f);
	}
}

/* The last task on a network ends, and a new one arrives while the engine removes the network. */
static void network_again(int turns)
{
	const char *gone[] = { "n1" };
	struct session_assign assign = { .networks_removed = { gone, 1 } };
	struct fake_status *t;

	fake_init(&f);
	f.have_image = 1;
	t = fake_task(&f, "t1", TASK_RUNNING);
	t->network = "n1";
	fake_start(&f);
	fake_complete(&f);
	fake_run(&f, 5000);
	fake_forget(&f, t);
	assign.applies_to = f.version;
	assign.results_in = ++f.version;
	fake_message(&f, &(struct session_order){ .assign = &assign });
	fake_turns(&f, turns);
	t = fake_task(&f, "t2", TASK_RUNNING);
	t->network = "n1";
	fake_tell(&f, t);
	fake_run(&f, 5000);
	CHECK_INT(t->state, TASK_RUNNING);
	CHECK_INT(fake_network_count(&f), 1);
}

TEST(a_network_that_is_wanted_again_while_it_is_being_removed)
{
	for (int turns = 0; turns < 12; turns++) {
		network_again(turns);
		if (unit_failed()) {
			printf("after %d calls:\n%s", turns, f.log);
			return;
		}
		fake_done(&f);
	}
}

/* The engine carries out a request of a daemon that has crashed since. */
TEST(a_create_that_comes_late_is_undone)
{
	fake_init(&f);
	fake_start(&f);
	fake_complete(&f);
	fake_run(&f, 5000);
	f.containers[3] = (struct fake_container){ .id = "c9", .name = "y", .task = "old",
						   .state = "created" };
	fake_event(&f, "create", &f.containers[3]);
	fake_run(&f, 5000);
	CHECK_INT(fake_count(&f, NULL), 0);
	fake_done(&f);
}

TEST(a_late_create_is_undone_if_its_task_ends_before_its_own_create)
{
	struct fake_status *t;

	fake_init(&f);
	fake_start(&f);
	fake_complete(&f);
	fake_run(&f, 5000);
	t = fake_task(&f, "t1", TASK_RUNNING);
	fake_tell(&f, t);
	f.containers[3] = (struct fake_container){ .id = "c9", .name = "y", .task = "t1",
						   .state = "created" };
	fake_event(&f, "create", &f.containers[3]);
	fake_forget(&f, t);
	fake_run(&f, 5000);
	CHECK_INT(f.created, 0);
	CHECK_INT(fake_count(&f, NULL), 0);
	fake_done(&f);
}

TEST(a_late_create_is_undone_if_its_task_has_ended_and_is_still_assigned)
{
	fake_init(&f);
	fake_start(&f);
	fake_complete(&f);
	fake_run(&f, 5000);
	fake_tell(&f, fake_task(&f, "t1", TASK_SHUTDOWN));
	fake_run(&f, 5000);
	f.containers[3] = (struct fake_container){ .id = "c9", .name = "y", .task = "t1",
						   .state = "created" };
	fake_event(&f, "create", &f.containers[3]);
	fake_run(&f, 5000);
	CHECK_INT(fake_count(&f, NULL), 0);
	fake_done(&f);
}

TEST(a_start_that_comes_late_is_undone)
{
	struct fake_container *c;
	struct fake_status *t;

	fake_init(&f);
	f.have_image = 1;
	t = fake_task(&f, "t1", TASK_RUNNING);
	fake_start(&f);
	fake_complete(&f);
	fake_run(&f, 5000);
	c = fake_container(&f, "t1");
	fake_exit(&f, c, 3);
	fake_run(&f, 5000);
	CHECK_INT(t->state, TASK_FAILED);
	c->state = "running";
	fake_event(&f, "start", c);
	fake_run(&f, 20000);
	CHECK_INT(fake_count(&f, "running"), 0);
	CHECK_INT(t->state, TASK_FAILED);
	fake_done(&f);
}
