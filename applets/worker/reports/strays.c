/* Finds the containers that Docker's Compose runs beside a project's tasks, and lists them among
 * the node's problems. See reports.h. */
#include "applets/worker/reports/reports.h"
#include "docker/project_labels.h"

enum { LIST_MS = 30000 };

/* name: NULL for any project. */
static int has_project_task(const struct worker_tasks *tasks, const char *name)
{
	for (struct map_entry *e = map_first(&tasks->all); e; e = map_next(e)) {
		const struct worker_task *t = e->value;
		const char *own =
			t->spec ? labels_get(&t->spec->service_labels, PROJECT_NAME_LABEL) : NULL;

		if (own && (!name || strcmp(own, name) == 0))
			return 1;
	}
	return 0;
}

void strays_pump(struct strays *strays, struct worker_engine *engine,
		 const struct worker_tasks *tasks)
{
	struct arena *a = engine->step->arena;

	if (engine->state != ENGINE_UP || !tasks->session->settled ||
	    (strays->is_current && strays->task_count == tasks->all.count) ||
	    call_find(engine, strays->call))
		return;
	*strays = (struct strays){ .is_current = 1, .task_count = tasks->all.count };
	if (!has_project_task(tasks, NULL)) {
		problems_clear(&engine->step->problems, PROBLEM_COMPOSE, NULL);
		return;
	}
	const struct docker_request r =
		docker_request(a, "GET", LIST_MS, "/containers/json?filters=%s",
			       docker_escape(a, "{\"label\":[\"" PROJECT_HASH_LABEL "\"]}"));

	strays->call = call_start(engine, CALL_STRAYS, NULL, &r, 0);
}

void strays_reply(const struct worker_tasks *tasks, const struct event_engine_reply *ev)
{
	struct arena *a = tasks->step->arena;
	const struct json *all;

	if (ev->status != 200 || json_parse(a, ev->body, &all, NULL) < 0)
		return;
	problems_clear(&tasks->step->problems, PROBLEM_COMPOSE, NULL);
	for (const struct json *e = json_first(all); e; e = json_next(e)) {
		const struct json *labels = json_get(e, "Labels");
		const char *project = json_text(a, labels, PROJECT_NAME_LABEL);
		const char *name = arena_str(a, json_string(json_first(json_get(e, "Names"))));

		if (!json_get(labels, LABEL_TASK_ID) && has_project_task(tasks, project))
			problems_set(&tasks->step->problems, PROBLEM_COMPOSE, name + (*name == '/'),
				     project);
	}
}
