/* Reports the kept containers of ended tasks that have files outside their volumes. See reports.h.
 *
 * Such a container has ended, so one check is enough. Only one call runs at a time, because the
 * engine compares all files of the container with its image. */
#include <string.h>
#include "applets/worker/reports/reports.h"
#include "base/mem.h"
#include "applets/lib/engine/own_files.h"

enum { RETRY_MS = 60000, SHORT_ID = 12 };

void old_containers_done(struct old_containers *old)
{
	map_done_with_values(&old->judged);
	arena_done(&old->arena);
}

static bool is_old(const struct worker_task *t)
{
	return t && task_keeps_container(t) && t->phase == PHASE_DEAD;
}

/* Requests /containers/ID/`what` for the task. The call has no time limit, because a slow engine
 * must not count as unresponsive. */
static void ask_engine(struct old_containers *old, struct worker_tasks *tasks,
		       const struct worker_task *t, const char *what)
{
	const struct docker_request r = docker_request(tasks->step->arena, "GET", 0,
						       "/containers/%s/%s", t->container, what);

	memcpy(old->task_id, t->id, sizeof(old->task_id));
	old->call = call_start(tasks->engine, CALL_OLD_CONTAINER, NULL, &r, 0);
}

void old_containers_pump(struct old_containers *old, struct worker_tasks *tasks)
{
	for (struct map_entry *e = map_first(&old->judged), *next; e; e = next) {
		const struct worker_task *t = task_get(tasks, e->key);

		next = map_next(e);
		if (t && task_keeps_container(t))
			continue;
		if (*(const char *)e->value)
			problems_clear(&tasks->step->problems, PROBLEM_OLD_CONTAINER, e->value);
		mem_free(map_remove(&old->judged, e->key));
	}
	if (tasks->engine->state != ENGINE_UP || call_find(tasks->engine, old->call))
		return;
	for (struct map_entry *e = map_first(&tasks->all); e; e = map_next(e)) {
		if (!is_old(e->value) || map_find(&old->judged, e->key))
			continue;
		old->ignored.count = 0;
		if (tasks->step->now_ms < old->retry_ms)
			worker_retry_at(tasks->step, old->retry_ms);
		else
			ask_engine(old, tasks, e->value, "json");
		return;
	}
}

/* Ignores the container's mounts, and /run: a boot empties /run, so no program keeps lasting data
 * there. */
static void note_mounts(struct old_containers *old, const struct json *container)
{
	arena_done(&old->arena);
	arena_init(&old->arena);
	old->ignored = own_files_list_mounts(&old->arena, container);
	old->ignored = strings_with(&old->arena, &old->ignored, "/run");
	old->ignored = strings_with(&old->arena, &old->ignored, "/var/run");
}

static void note_file(struct old_containers *old, struct worker_tasks *tasks,
		      const struct worker_task *t, const char *path)
{
	char *subject = mem_new(SHORT_ID + 1);

	mem_free(map_set(&old->judged, slice_of(t->id), subject));
	if (!*path)
		return;
	memcpy(subject, t->container, SHORT_ID);
	problems_set(&tasks->step->problems, PROBLEM_OLD_CONTAINER, subject,
		     arena_printf(tasks->step->arena, "service %s, such as %s",
				  t->spec->service_name, path));
}

void old_containers_reply(struct old_containers *old, struct worker_tasks *tasks,
			  const struct event_engine_reply *ev)
{
	const struct worker_task *t = task_get(tasks, slice_of(old->task_id));
	struct arena *a = tasks->step->arena;
	const struct json *answer = NULL;

	if (!is_old(t))
		return;
	if (ev->status == 404) {
		note_file(old, tasks, t, "");
	} else if (ev->status != 200) {
		old->retry_ms = tasks->step->now_ms + RETRY_MS;
	} else if (json_parse(a, ev->body, &answer, NULL) < 0) {
		/* The engine's list of changed files was too long. */
		note_file(old, tasks, t, "/");
	} else if (old->ignored.count) {
		note_file(old, tasks, t, own_files_find(a, answer, &old->ignored));
	} else {
		note_mounts(old, answer);
		ask_engine(old, tasks, t, "changes");
	}
}
