/* Containers of Docker's Compose on a node, with and without that project's tasks. */
#include <string.h>
#include "applets/worker/reports/reports.h"
#include "applets/lib/engine/project_labels.h"
#include "unit.h"

#define BESIDE	  "compose own\tshop\n"
#define DISPLACED BESIDE "displaced shop_db\tshop\n"

struct unmanaged_case {
	const char *project; /* the project of Compose's container */
	enum activity activity;
	int desired;
	const struct desired_container *wish;
	/* the task's container is removed; the task has a replacement */
	int is_removed, has_replacement;
};

/* Returns the problems of a node with a task of shop_db. */
static const char *name_unmanaged(struct unmanaged_case c)
{
	static char text[256];
	struct arena a;
	struct step_context step = { .arena = &a };
	struct worker_tasks tasks = { .step = &step };
	struct task spec = { .service_id = "s",
			     .service_name = "shop_db",
			     .desired_state = c.desired,
			     .wish = c.wish };
	struct task next = { .meta.created_at = 1, .service_id = "s" };
	struct worker_task t = { .spec = &spec, .restart.run.activity = (int)c.activity };
	struct worker_task replacement = { .spec = c.has_replacement ? &next : NULL };
	struct unmanaged unmanaged = { .call = 0 };
	struct buf lines;

	arena_init(&a);
	t.container[0] = c.is_removed ? '\0' : 'c';
	t.restart.run.stays_stopped = c.is_removed;
	spec.service_labels = labels_with(&a, &spec.service_labels, PROJECT_NAME_LABEL, "shop");
	map_set(&tasks.all, SLICE("t1"), &t);
	map_set(&tasks.all, SLICE("t2"), &replacement);
	const char *list = arena_printf(
		&a, "[{\"Names\":[\"/own\"],\"Labels\":{\"" PROJECT_NAME_LABEL "\":\"%s\"}}]",
		c.project ? c.project : "shop");

	unmanaged_reply(&unmanaged, &tasks,
			&(struct event_engine_reply){ .status = 200, .body = slice_of(list) });
	buf_init(&lines, sizeof(text) - 1);
	problems_write(&step.problems, &lines);
	memcpy(text, buf_str(&lines), lines.len + 1);
	buf_done(&lines);
	problems_done(&step.problems);
	problems_done(&unmanaged.others);
	map_done(&tasks.all);
	arena_done(&a);
	return text;
}

TEST(a_task_that_is_stopped_beside_a_container_of_compose_is_displaced)
{
	struct unmanaged_case c = { .activity = ACTIVITY_STOPPED, .desired = TASK_RUNNING };

	CHECK_STR(name_unmanaged(c), DISPLACED);
	CHECK_INT(problem_words("displaced")->severity, SEVERITY_CRITICAL);
	c.project = "blog";
	CHECK_STR(name_unmanaged(c), "");
}

TEST(a_task_whose_container_compose_has_removed_is_displaced_until_it_has_a_replacement)
{
	struct unmanaged_case c = { .activity = ACTIVITY_STOPPED, .desired = TASK_SHUTDOWN };

	CHECK_STR(name_unmanaged(c), BESIDE);
	c.is_removed = 1;
	CHECK_STR(name_unmanaged(c), DISPLACED);
	c.has_replacement = 1;
	CHECK_STR(name_unmanaged(c), BESIDE);
}

TEST(a_task_that_runs_or_that_its_user_has_stopped_is_not_displaced)
{
	struct unmanaged_case c = { .activity = ACTIVITY_UP, .desired = TASK_RUNNING };

	CHECK_STR(name_unmanaged(c), BESIDE);
	c.activity = ACTIVITY_STOPPED;
	c.wish = &(struct desired_container){ .serial = 1, .kind = DESIRED_STOP };
	CHECK_STR(name_unmanaged(c), BESIDE);
}

#define LISTED(name, project, more) \
	"{\"Names\":[\"/" name "\"],\"Labels\":{\"" PROJECT_NAME_LABEL "\":\"" project "\"" more \
	"}}"

TEST(a_node_without_tasks_leaves_each_project_of_compose_to_the_leader)
{
	struct event_engine_reply reply = {
		.status = 200,
		.body = SLICE(
			"[" LISTED("web", "shop", "") "," LISTED("app", "blog", "") "," LISTED(
				"db", "shop", "") "," LISTED("t", "shop",
							     ",\"" LABEL_TASK_ID "\":\"t\"") "]"),
	};
	struct arena a;
	struct step_context step = { .arena = &a };
	struct worker_tasks tasks = { .step = &step };
	struct unmanaged unmanaged = { .call = 0 };

	arena_init(&a);
	unmanaged_reply(&unmanaged, &tasks, &reply);
	unmanaged_reply(&unmanaged, &tasks, &reply);
	CHECK_INT(step.problems.items.count, 0);
	CHECK_INT(unmanaged.others.items.count, 2);
	CHECK_INT(unmanaged.others.changes, 1);
	CHECK_STR(problems_find(&unmanaged.others, PROBLEM_COMPOSE, "db web")->detail, "shop");
	reply.body = SLICE("[]");
	unmanaged_reply(&unmanaged, &tasks, &reply);
	CHECK_INT(unmanaged.others.items.count, 0);
	problems_done(&unmanaged.others);
	arena_done(&a);
}
