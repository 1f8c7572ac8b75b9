/* Sends the leader the node's problems (model/problem.h), see private.h. A healthy node sends
 * nothing. */
#include "applets/worker/private.h"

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
