/* Sends the leader the node's problems (model/problem.h), see reports.h. A healthy node sends
 * nothing. */
#include "applets/worker/reports/reports.h"

static void list_problems(const struct problems *p, struct list *out)
{
	struct problem *items = out->items;

	for (struct map_entry *e = p ? map_first(&p->items) : NULL;
	     e && out->count < PROBLEMS_OF_NODE_MAX; e = map_next(e))
		items[out->count++] = *(const struct problem *)e->value;
}

void problems_report(struct status_reports *status)
{
	const struct problems *driver = status->step->config.problems;
	uint64_t changes = status->step->problems.changes + status->unmanaged->changes +
			   (driver ? driver->changes : 0);
	struct session_problems all = { .items = { NULL, 0 } };

	if (!status->session->is_up || !status->session->synced || changes == status->problems_sent)
		return;
	all.items.items =
		arena_array(status->step->arena, PROBLEMS_OF_NODE_MAX, sizeof(struct problem));
	list_problems(&status->step->problems, &all.items);
	list_problems(driver, &all.items);
	all.strays.items =
		arena_array(status->step->arena, PROBLEMS_OF_NODE_MAX, sizeof(struct problem));
	list_problems(status->unmanaged, &all.strays);
	const int has_any = all.items.count || all.strays.count;

	if (has_any || status->has_sent_problems)
		status_usage(status->session, &(struct session_report){ .problems = &all });
	status->problems_sent = changes;
	status->has_sent_problems = has_any;
}
