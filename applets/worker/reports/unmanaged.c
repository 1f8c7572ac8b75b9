/* Finds the containers that Docker Compose runs on this node. If their project also has tasks here,
 * the node reports them as a problem; the leader assesses all others. See reports.h. */
#include "applets/worker/reports/reports.h"
#include "applets/lib/engine/project_labels.h"

enum { LIST_MS = 30000 };

static const char *project_of_task(const struct worker_task *t)
{
	return t->spec ? labels_get(&t->spec->service_labels, PROJECT_NAME_LABEL) : NULL;
}

static bool has_replacement_here(const struct worker_tasks *tasks, const struct task *t)
{
	for (struct map_entry *e = map_first(&tasks->all); e; e = map_next(e)) {
		const struct task *o = ((const struct worker_task *)e->value)->spec;

		if (o && o->meta.created_at > t->meta.created_at && o->slot == t->slot &&
		    slice_is(slice_of(o->service_id), t->service_id))
			return true;
	}
	return false;
}

/* Returns true if another program has stopped the container of a task that should run. If it has
 * also removed that container, as Compose's "Recreate" does, the task has ended. */
static bool is_stopped_at_engine(const struct worker_tasks *tasks, const struct worker_task *t)
{
	if (t->restart.run.activity != ACTIVITY_STOPPED || !t->spec || t->removed ||
	    in_place_is_stopped(t->spec))
		return false;
	return task_desired(t) <= TASK_RUNNING ||
	       (t->restart.run.stays_stopped && !t->container[0] &&
		!has_replacement_here(tasks, t->spec));
}

static bool has_project_task(const struct worker_tasks *tasks, const char *name)
{
	for (struct map_entry *e = map_first(&tasks->all); e; e = map_next(e)) {
		const char *own = project_of_task(e->value);

		if (own && strcmp(own, name) == 0)
			return true;
	}
	return false;
}

static void name_beside_tasks(const struct worker_tasks *tasks, const char *names,
			      const char *project)
{
	problems_set(&tasks->step->problems, PROBLEM_COMPOSE, names, project);
	for (struct map_entry *e = map_first(&tasks->all); e; e = map_next(e)) {
		const struct worker_task *t = e->value;

		if (is_stopped_at_engine(tasks, t) &&
		    slice_is(slice_of(project_of_task(t)), project))
			problems_set(&tasks->step->problems, PROBLEM_DISPLACED,
				     t->spec->service_name, project);
	}
}

void unmanaged_pump(struct unmanaged *unmanaged, struct worker_engine *engine,
		    const struct worker_tasks *tasks)
{
	struct arena *a = engine->step->arena;
	const bool has_own = problems_find(&engine->step->problems, PROBLEM_COMPOSE, NULL) != NULL;
	size_t stopped_count = 0;

	if (engine->state != ENGINE_UP || !tasks->session->settled ||
	    call_find(engine, unmanaged->call))
		return;
	for (struct map_entry *e = map_first(&tasks->all); e && has_own; e = map_next(e))
		stopped_count += is_stopped_at_engine(tasks, e->value);
	const bool have_tasks_changed = unmanaged->task_count != tasks->all.count ||
					unmanaged->stopped_count != stopped_count;
	const bool has_unmanaged = has_own || unmanaged->others.items.count > 0;

	unmanaged->task_count = tasks->all.count;
	unmanaged->stopped_count = stopped_count;
	if (unmanaged->is_current && !(has_unmanaged && have_tasks_changed))
		return;
	const struct docker_request r =
		docker_request(a, "GET", LIST_MS, "/containers/json?filters=%s",
			       docker_escape(a, "{\"label\":[\"" PROJECT_HASH_LABEL "\"]}"));

	unmanaged->is_current = 1;
	unmanaged->call = call_start(engine, CALL_UNMANAGED, NULL, &r, 0);
}

/* Returns each project with its containers' names, in order and with blanks between them. A name
 * that does not fit into a problem's subject appears when the others are gone. */
static struct labels gather_by_project(struct arena *a, const struct json *containers)
{
	struct labels projects = { NULL, 0 };
	struct map by_name; /* container name -> project */

	map_init(&by_name);
	for (const struct json *e = json_first(containers); e; e = json_next(e)) {
		const struct json *labels = json_get(e, "Labels");
		const char *name = arena_str(a, json_string(json_first(json_get(e, "Names"))));

		if (!json_get(labels, LABEL_TASK_ID))
			map_set(&by_name, slice_of(name + (*name == '/')),
				(void *)json_text(a, labels, PROJECT_NAME_LABEL));
	}
	for (struct map_entry *e = map_first(&by_name); e; e = map_next(e)) {
		const char *before = labels_get(&projects, e->value);
		const char *names = before ? arena_printf(a, "%s %s", before, e->key.data) :
					     arena_str(a, e->key);

		if (!before || strlen(names) < PROBLEM_SUBJECT_MAX)
			projects = labels_with(a, &projects, e->value, names);
	}
	map_done(&by_name);
	return projects;
}

void unmanaged_reply(struct unmanaged *unmanaged, const struct worker_tasks *tasks,
		     const struct event_engine_reply *ev)
{
	struct arena *a = tasks->step->arena;
	struct problems others = { .changes = 0 };
	const struct json *all;
	struct buf lines;

	if (ev->status != 200 || json_parse(a, ev->body, &all, NULL) < 0)
		return;
	const struct labels projects = gather_by_project(a, all);

	problems_clear(&tasks->step->problems, PROBLEM_COMPOSE, NULL);
	problems_clear(&tasks->step->problems, PROBLEM_DISPLACED, NULL);
	for (uint32_t i = 0; i < projects.count; i++) {
		const struct label *p = &projects.items[i];

		if (has_project_task(tasks, p->key))
			name_beside_tasks(tasks, p->value, p->key);
		else
			problems_set(&others, PROBLEM_COMPOSE, p->value, p->key);
	}
	/* Replace the stored list through problems_read, which counts a change only if the list
	 * differs. Each change is reported to the leader. */
	buf_init(&lines, PROBLEMS_TEXT_MAX);
	problems_write(&others, &lines);
	problems_read(&unmanaged->others, buf_slice(&lines));
	buf_done(&lines);
	problems_done(&others);
}
