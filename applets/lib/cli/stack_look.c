/* Implements stack_look.h. `compose up` reads the same two paths, so both share their answers. */
#include "applets/lib/cli/stack_look.h"
#include "applets/lib/cli/prefetch.h"
#include "base/map.h"
#include "applets/lib/model/volume.h"

struct stack_look {
	struct objects services;
	struct objects *tasks; /* one list for each service */
	int err;
	struct errmsg why;
};

static const char *path_of_stack_services(struct arena *a, const char *stack)
{
	return cli_path(a, "/services?near=%s", stack);
}

static const char *path_of_newest_tasks(struct arena *a, const char *stack)
{
	const char *label = arena_printf(a, VOLUME_STACK_LABEL "=%s", stack);
	const char *filters =
		arena_printf(a, "{\"label\":{\"%s\":true},\"_up-to-date\":{\"true\":true}}", label);

	return cli_path(a, "/tasks?filters=%s", filters);
}

void stack_look_announce(struct cli *cli, struct arena *a, const char *stack)
{
	prefetch_announce(cli, path_of_stack_services(a, stack));
	prefetch_announce(cli, path_of_newest_tasks(a, stack));
}

static void sort_stack_tasks(struct arena *a, struct stack_look *look, const struct objects *tasks)
{
	const struct service *services = look->services.items;
	struct map lists = {}; /* a service's id -> the list of its tasks */

	look->tasks = arena_array(a, look->services.count + 1, sizeof(*look->tasks));
	for (uint32_t i = 0; i < look->services.count; i++)
		map_set(&lists, slice_of(services[i].meta.id), &look->tasks[i]);
	OBJECTS_EACH(task, t, tasks) {
		struct objects *own = map_get(&lists, slice_of(t->service_id));

		if (own)
			objects_add(a, own, tasks, t);
	}
	map_done(&lists);
}

const struct stack_look *stack_look_read(struct cli *cli, struct arena *a, const char *stack)
{
	struct stack_look *look = arena_new(a, sizeof(*look));
	struct objects tasks;

	look->err = objects_list(cli, a, path_of_stack_services(a, stack), &service_table,
				 &look->services, &look->why);
	if (look->err == 0)
		look->err = objects_list(cli, a, path_of_newest_tasks(a, stack), &task_table,
					 &tasks, &look->why);
	if (look->err == 0)
		sort_stack_tasks(a, look, &tasks);
	return look;
}

int stack_look_find(const struct stack_look *look, const char *name, struct service *service,
		    struct objects *tasks, struct errmsg *msg)
{
	if (look->err < 0)
		return errmsg_set(msg, look->err, "%s", look->why.text);
	const struct service *found = objects_find_named(&look->services, name);

	if (!found)
		return errmsg_set(msg, ERR_NOT_FOUND, "service %s not found", name);
	*service = *found;
	*tasks = look->tasks[found - (const struct service *)look->services.items];
	const int err = objects_check(&look->services, found, msg);

	return err < 0 ? err : objects_check(tasks, nullptr, msg);
}
