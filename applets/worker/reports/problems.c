/* Sends the leader the node's problems (model/problem.h), see private.h. A healthy node sends
 * nothing. */
#include "applets/worker/lifecycle/lifecycle.h"

static void list_problems(const struct problems *p, struct list *out)
{
	struct problem *items = out->items;

	for (struct map_entry *e = p ? map_first(&p->items) : NULL;
	     e && out->count < PROBLEMS_OF_NODE_MAX; e = map_next(e))
		items[out->count++] = *(const struct problem *)e->value;
}

void problems_report(struct worker *w)
{
	const struct problems *driver = w->config.problems;
	uint64_t changes = w->problems.changes + (driver ? driver->changes : 0);
	struct session_problems all = { { NULL, 0 } };

	if (!w->session_up || !w->synced || changes == w->problems_sent)
		return;
	all.items.items = arena_array(&w->fx->arena, PROBLEMS_OF_NODE_MAX, sizeof(struct problem));
	list_problems(&w->problems, &all.items);
	list_problems(driver, &all.items);
	if (all.items.count || w->has_sent_problems)
		status_usage(w, &(struct session_report){ .problems = &all });
	w->problems_sent = changes;
	w->has_sent_problems = all.items.count > 0;
}

void problems_task_created(struct worker *w, const struct worker_task *t, const char *warnings)
{
	struct slice text = slice_of(warnings);

	if (!t->spec)
		return;
	if (text.len && warnings[text.len - 1] == '.')
		text.len--; /* the readers add their own */
	if (text.len && !task_has_failed(t))
		problems_set(&w->problems, PROBLEM_ENGINE_WARNING, t->spec->service_id,
			     arena_str(&w->fx->arena, text));
	else
		problems_clear(&w->problems, PROBLEM_ENGINE_WARNING, t->spec->service_id);
}

void problems_task_ended(struct worker *w, const struct worker_task *t)
{
	if (!t->spec || !problems_find(&w->problems, PROBLEM_ENGINE_WARNING, t->spec->service_id))
		return;
	for (struct map_entry *e = map_first(&w->tasks); e; e = map_next(e)) {
		const struct worker_task *other = e->value;

		if (other != t && other->spec && !task_has_failed(other) &&
		    slice_is(slice_of(other->spec->service_id), t->spec->service_id))
			return;
	}
	problems_clear(&w->problems, PROBLEM_ENGINE_WARNING, t->spec->service_id);
}

void worker_problems(const struct worker *w, struct buf *lines)
{
	problems_write(&w->problems, lines);
	if (w->config.problems)
		problems_write(w->config.problems, lines);
}

const struct data_plane *worker_plane(const struct worker *w)
{
	return &w->plane;
}
