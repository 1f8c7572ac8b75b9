/* Which of a replica's containers has Compose's name on its node, and which container a request for
 * that name reaches. */
#include <stdio.h>
#include "applets/manager/api/engine_routing.h"
#include "applets/worker/clients/container_names.h"
#include "applets/lib/engine/project_labels.h"
#include "unit.h"

/* A task of shop-db-1. Without `desired`, the node knows only its container. */
struct slot_task {
	int desired, state;
};

static struct worker_task *new_slot_task(struct arena *a, struct slot_task given, int number)
{
	static struct label labels[] = { { PROJECT_NAME_LABEL, "shop" },
					 { PROJECT_SERVICE_LABEL, "db" },
					 { PROJECT_VERSION_LABEL, PROJECT_VERSION } };
	struct worker_task *t = arena_new(a, sizeof(*t));

	(void)snprintf(t->id, sizeof(t->id), "t%d", number);
	(void)snprintf(t->container, sizeof(t->container), "c%d", number);
	t->running = given.state == TASK_RUNNING;
	if (!given.desired) {
		(void)snprintf(t->listed_name, sizeof(t->listed_name), "shop-db-1");
		t->listed_s = number;
		return t;
	}
	t->state = given.state;
	t->spec = arena_new(a, sizeof(*t->spec));
	*t->spec = (struct task){ .meta = { .id = t->id, .created_at = number },
				  .slot = 1,
				  .service_labels = { labels, 3 },
				  .desired_state = given.desired };
	return t;
}

/* Returns the target that the engine receives for a request at a worker with an older and a newer
 * task, or "" if the request concerns no task. */
static const char *reach_at_worker(struct slot_task older, struct slot_task newer, const char *path)
{
	static char target[64];
	struct worker_tasks tasks = { .step = NULL };
	struct arena a;

	arena_init(&a);
	map_set(&tasks.all, SLICE("t1"), new_slot_task(&a, older, 1));
	map_set(&tasks.all, SLICE("t2"), new_slot_task(&a, newer, 2));
	const struct engine_routing_origin origin = { .node_id = "n",
						      .names = container_names_list(&tasks, &a) };
	const struct engine_route r = engine_routing_find(
		&a, origin,
		&(struct http_head){ .method = SLICE("GET"), .target = slice_of(path) });

	(void)snprintf(target, sizeof(target), "%s", r.node_id ? r.target : "");
	map_done(&tasks.all);
	arena_done(&a);
	return target;
}

#define LOGS	 "/containers/shop-db-1/logs"
#define SERVING	 ((struct slot_task){ TASK_RUNNING, TASK_RUNNING })
#define STARTING ((struct slot_task){ TASK_RUNNING, TASK_STARTING })
#define RETIRED	 ((struct slot_task){ TASK_SHUTDOWN, TASK_SHUTDOWN })

TEST(a_name_stays_with_the_old_task_until_the_managers_end_that_task)
{
	CHECK_STR(reach_at_worker(SERVING, STARTING, LOGS), "/containers/c1/logs");
	CHECK_STR(reach_at_worker(SERVING, SERVING, LOGS), "/containers/c1/logs");
	CHECK_STR(reach_at_worker(RETIRED, STARTING, LOGS), "/containers/c2/logs");
}

TEST(a_slot_that_has_left_the_node_has_no_name_there)
{
	CHECK_STR(reach_at_worker(RETIRED, RETIRED, LOGS), "");
}

TEST(a_task_that_has_ended_by_itself_keeps_its_name)
{
	CHECK_STR(reach_at_worker(RETIRED, (struct slot_task){ TASK_SHUTDOWN, TASK_FAILED }, LOGS),
		  "/containers/c2/logs");
}

TEST(without_assignments_the_running_container_has_the_name_or_else_the_newest)
{
	const struct slot_task running = { 0, TASK_RUNNING };
	const struct slot_task exited = { 0, TASK_COMPLETE };

	CHECK_STR(reach_at_worker(running, exited, LOGS), "/containers/c1/logs");
	CHECK_STR(reach_at_worker(exited, exited, LOGS), "/containers/c2/logs");
}

TEST(a_name_also_leads_to_the_container_in_a_commit_and_an_update)
{
	CHECK_STR(reach_at_worker(RETIRED, SERVING, "/v1.44/commit?repo=a&container=shop-db-1"),
		  "/v1.44/commit?container=c2&repo=a");
	CHECK_STR(reach_at_worker(RETIRED, SERVING, "/containers/shop-db-1/update"),
		  "/containers/c2/update");
}

TEST(a_worker_reaches_nothing_but_its_own_containers)
{
	CHECK_STR(reach_at_worker(RETIRED, SERVING, "/containers/shop-db-2/logs"), "");
	CHECK_STR(reach_at_worker(RETIRED, SERVING, "/containers/0123456789abcdef/logs"), "");
	CHECK_STR(reach_at_worker(RETIRED, SERVING, "/nodes/other/events"), "");
	CHECK_STR(reach_at_worker(RETIRED, SERVING, "/volumes/shop_data"), "");
}
