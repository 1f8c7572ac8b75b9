/* Tasks that restart in place: desired states, updates, the start order, and restarts without a
 * manager. */
#include "control_fixture.h"
#include "control_specs.h"
#include "unit.h"

#define KEPT(replicas, image, task, more) \
	SERVICE(replicas, image "\",\"Labels\":{\"" RESTART_LABEL "\":\"in-place\"},\"Dir\":\"/", \
		task, more)
#define ONCE	       RESTART("\"Condition\":\"none\"")
#define ON(constraint) PLACEMENT("\"Constraints\":[\"" constraint "\"]")

static struct world *keeping_world(const char *spec)
{
	struct world *w = world_new(1);
	struct cluster c = *state_cluster(&w->state);

	c.level = LEVEL_OWN;
	world_put(w, OBJECT_CLUSTER, &c);
	for (int i = 0; i < 2; i++) {
		struct node n = { .meta.id = i ? "n2" : "n1", .status.state = NODE_READY };

		n.description.hostname = n.meta.id;
		n.description.level = LEVEL_OWN;
		world_put_node(w, &n);
	}
	world_create(w, "web", spec, NULL);
	world_pass(w, 10);
	return w;
}

static void wish_for_web(struct world *w, int kind)
{
	world_pass(w, 1);
	struct desired_container wish = { .serial = (uint64_t)(w->now_ns / MS_NS), .kind = kind };
	struct service s = *world_service(w, "web");

	s.wish = &wish;
	world_put(w, OBJECT_SERVICE, &s);
}

static void report_run(struct world *w, uint32_t task, struct task_run run)
{
	struct task t = *world_task(w, task);

	t.status.run = &run;
	t.status.state = TASK_RUNNING;
	t.status.timestamp = w->now_ns;
	t.running_at = t.running_at ? t.running_at : w->now_ns;
	world_put(w, OBJECT_TASK, &t);
}

/* Returns "t1 up t3 stopped " for the tasks that should be kept. */
static const char *kept_tasks(struct world *w)
{
	const char *text = "";

	for (uint32_t i = 1; i <= w->task_count; i++) {
		const struct task *t = world_task(w, i);

		if (t && task_is_active(t))
			text = arena_printf(
				&w->arena, "%st%u %s ", text, i,
				t->status.run ? activity_names[t->status.run->activity] : "new");
	}
	return text;
}

static int update_web(struct world *w, const char *spec)
{
	world_update(w, "web", spec, NULL);
	world_pass(w, 30);
	return world_service(w, "web")->update_status->state;
}

TEST(a_stop_and_a_start_replace_no_task)
{
	struct world *w = keeping_world(KEPT(2, "a", "", ""));

	wish_for_web(w, DESIRED_STOP);
	CHECK_STR(kept_tasks(w), "t1 stopped t2 stopped ");
	wish_for_web(w, DESIRED_START);
	CHECK_STR(kept_tasks(w), "t1 up t2 up ");
	world_free(w);
}

TEST(a_stopped_service_stays_stopped_through_an_update_and_scaling)
{
	struct world *w = keeping_world(KEPT(2, "a", "", ""));

	wish_for_web(w, DESIRED_STOP);
	CHECK_INT(update_web(w, KEPT(3, "b", "", UPDATE("\"Order\":\"start-first\""))),
		  UPDATE_COMPLETED);
	CHECK_STR(kept_tasks(w), "t3 stopped t4 stopped t5 stopped ");
	world_free(w);
}

TEST(a_stopped_task_of_a_drained_node_moves_at_its_next_start)
{
	struct world *w = keeping_world(KEPT(1, "a", "", ""));

	wish_for_web(w, DESIRED_STOP);
	world_node_state(w, "n1", NODE_READY, AVAILABILITY_DRAIN);
	CHECK_STR(kept_tasks(w), "");
	wish_for_web(w, DESIRED_START);
	CHECK_STR(kept_tasks(w), "t2 up ");
	world_free(w);
}

TEST(a_stopped_task_outlasts_the_loss_of_its_node)
{
	struct world *w = keeping_world(KEPT(1, "a", "", ""));

	wish_for_web(w, DESIRED_STOP);
	world_node_state(w, "n1", NODE_DOWN, AVAILABILITY_ACTIVE);
	world_pass(w, 200000);
	world_node_state(w, "n1", NODE_READY, AVAILABILITY_ACTIVE);
	CHECK_STR(kept_tasks(w), "t1 stopped ");
	world_free(w);
}

TEST(a_finished_one_off_runs_again_for_a_start_and_not_for_a_drain)
{
	struct world *w = keeping_world(KEPT(1, "once", ONCE, ""));

	world_node_state(w, "n1", NODE_READY, AVAILABILITY_DRAIN);
	CHECK_INT(w->task_count, 1);
	wish_for_web(w, DESIRED_START);
	CHECK_STR(kept_tasks(w), "t2 ended ");
	world_free(w);
}

TEST(a_start_gives_a_rejected_task_one_more_try)
{
	struct world *w = keeping_world(KEPT(1, "bad", ONCE, ""));

	wish_for_web(w, DESIRED_START);
	world_pass(w, 60);
	CHECK_INT(w->task_count, 2);
	world_free(w);
}

TEST(a_start_does_not_repeat_an_outdated_one_off)
{
	struct world *w = keeping_world(KEPT(1, "once", ONCE, ""));

	world_create(w, "db", KEPT(1, "ill", "", ""), NULL);
	world_order(w, "web", "db");
	CHECK_INT(update_web(w, KEPT(1, "once", ONCE ",\"ForceUpdate\":1", "")), UPDATE_UPDATING);
	wish_for_web(w, DESIRED_START);
	CHECK(world_task(w, 1)->status.run->started_at == w->start_ns);
	report_run(w, 2, (struct task_run){ .health = HEALTH_STATUS_HEALTHY });
	CHECK_STR(kept_tasks(w), "t2 up t3 ended ");
	CHECK_INT(world_service(w, "web")->update_status->state, UPDATE_COMPLETED);
	world_free(w);
}

TEST(a_crash_loop_in_place_pauses_an_update)
{
	struct world *w = keeping_world(KEPT(2, "a", "", ""));

	CHECK_INT(update_web(w, KEPT(2, "crash", "", "")), UPDATE_PAUSED);
	CHECK_INT(w->task_count, 3);
	world_free(w);
}

TEST(an_unhealthy_container_rolls_a_start_first_update_back_to_the_old_one)
{
	struct world *w = keeping_world(KEPT(1, "a", "", ""));

	CHECK_INT(update_web(w, KEPT(1, "ill", "",
				     UPDATE("\"Order\":\"start-first\","
					    "\"FailureAction\":\"rollback\""))),
		  UPDATE_ROLLBACK_COMPLETED);
	CHECK_STR(kept_tasks(w), "t1 up ");
	world_free(w);
}

TEST(a_paused_update_completes_when_its_slow_container_gets_healthy)
{
	struct world *w = keeping_world(KEPT(1, "a", "", ""));

	CHECK_INT(update_web(w, KEPT(1, "ill", "", "")), UPDATE_PAUSED);
	report_run(w, 2, (struct task_run){ .health = HEALTH_STATUS_HEALTHY });
	CHECK_INT(world_service(w, "web")->update_status->state, UPDATE_COMPLETED);
	world_free(w);
}

TEST(restarts_before_the_first_health_do_not_keep_an_update_paused)
{
	struct world *w = keeping_world(KEPT(1, "a", "", ""));

	CHECK_INT(update_web(w, KEPT(1, "ill", "", "")), UPDATE_PAUSED);
	report_run(
		w, 2,
		(struct task_run){ .health = HEALTH_STATUS_HEALTHY, .restarts = 4, .ended_at = 1 });
	CHECK_INT(world_service(w, "web")->update_status->state, UPDATE_COMPLETED);
	world_free(w);
}

TEST(a_service_that_restarts_in_place_loses_its_highest_slots)
{
	struct world *w = keeping_world(KEPT(1, "a", "", ""));

	world_node_state(w, "n2", NODE_READY, AVAILABILITY_PAUSE);
	world_scale(w, "web", 2);
	world_node_state(w, "n2", NODE_READY, AVAILABILITY_ACTIVE);
	world_scale(w, "web", 3);
	world_scale(w, "web", 2);
	CHECK_STR(kept_tasks(w), "t1 up t2 up ");
	world_free(w);
}

TEST(a_held_container_does_not_wait_for_one_that_was_stopped_by_hand)
{
	struct world *w = keeping_world(KEPT(1, "a", "", ""));

	world_create(w, "db", KEPT(1, "a", "", ""), NULL);
	world_order(w, "web", "db");
	report_run(w, 2, (struct task_run){ .activity = ACTIVITY_STOPPED });
	report_run(w, 1, (struct task_run){ .activity = ACTIVITY_HELD });
	CHECK_STR(kept_tasks(w), "t1 up t2 stopped ");
	world_free(w);
}

TEST(a_held_container_waits_two_minutes_for_a_service_that_no_node_confirms)
{
	struct world *w = keeping_world(KEPT(1, "a", "", ""));

	world_create(w, "db", KEPT(1, "a", "", ""), NULL);
	world_order(w, "web", "db");
	report_run(w, 1, (struct task_run){ .activity = ACTIVITY_HELD });
	world_pass(w, 119);
	CHECK_STR(kept_tasks(w), "t1 held t2 up ");
	world_pass(w, 2);
	CHECK_STR(kept_tasks(w), "t1 up t2 up ");
	CHECK(world_task(w, 1)->is_held);
	world_free(w);
}

TEST(a_node_may_restart_a_task_alone_only_while_a_constraint_names_it)
{
	struct world *w = keeping_world(SERVICE(1, "a", ON("node.hostname==n1"), ""));

	CHECK(world_task(w, 1)->may_restart_alone);
	world_update(w, "web", SERVICE(1, "a", ON("node.hostname!=n2"), ""), NULL);
	CHECK(task_is_active(world_task(w, 1)) && !world_task(w, 1)->may_restart_alone);
	world_free(w);
}

TEST(a_node_may_not_restart_a_task_alone_while_a_rollback_could_move_it)
{
	struct world *w = keeping_world(SERVICE(1, "a", "", ""));

	world_update(w, "web", SERVICE(1, "b", ON("node.id==n2"), ""), NULL);
	CHECK(!world_task(w, 2)->may_restart_alone);
	world_pass(w, 30);
	CHECK(world_task(w, 2)->may_restart_alone);
	world_free(w);
}
