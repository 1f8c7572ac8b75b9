/* Passes each report and each pass on to the parts of private.h. Implements reports.h. */
#include "applets/manager/reports/private.h"
#include "applets/manager/reports/replaced.h"
#include "applets/manager/new_swarm.h"

void reports_init(struct reports *t, const struct assignments *sessions)
{
	*t = (struct reports){ .sessions = sessions };
	map_init(&t->statuses);
	map_init(&t->attachments);
	map_init(&t->nodes);
	map_init(&t->news);
	map_init(&t->deadlines);
}

void reports_done(struct reports *t)
{
	task_statuses_done(t);
	node_liveness_done(t);
	attachments_done(t);
}

int reports_report(struct reports *t, const struct state *s, const char *node_id,
		   const struct session_report *report)
{
	int err = task_statuses_note(t, s, node_id, &report->statuses);
	int node_err = node_liveness_note(t, s, node_id, report);

	if (report->attach.count &&
	    attachments_count(t, s, node_id) + report->attach.count > TURN_ATTACHMENTS_MAX)
		err = ERR_LIMIT;
	for (uint32_t i = 0; i < report->attach.count && err == 0; i++)
		err = attachments_note(t, s, node_id, LIST_AT(&report->attach, struct task, i));
	return err < 0 ? err : node_err;
}

void reports_write(struct reports *t, const struct api_context *view,
		   const struct manager_config *config, uint64_t now_ms)
{
	node_liveness_expire(t, view->state, now_ms);
	node_liveness_check_managers(t, view);
	if (!state_cluster(view->state))
		new_swarm_write(config, view->state, view->rng, view->arena, view->txn);
	root_rotation_end(t, view, config);
	node_liveness_write(t, view, config, now_ms);
	replaced_retire(view);
	task_statuses_write(t, view->state, view->txn, view->wall_ns);
	attachments_write(t, view);
}

void reports_settle(struct reports *t, const struct api_context *view,
		    const struct manager_config *config, const struct state *s)
{
	node_liveness_settle(t, view, config);
	task_statuses_settle(t, s);
	attachments_settle(t, s);
}
