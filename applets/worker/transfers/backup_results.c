/* Reports the progress and the result of TRANSFER_BACKUP. See transfer_assignment.h.
 *
 * Easy to get wrong: the job runs once, but a leader may lose its result. */
#include "applets/worker/transfers/transfer_assignment.h"

enum { REPORT_REST_BYTES = 4096 }; /* room for the rest of the session's report */

void backup_results_repeat(struct duties *duties, struct transfer_assignment *assignment,
			   int is_new_session)
{
	assignment->result = model_copy(&duties->arena, &restic_report_table, assignment->result);
	if (is_new_session)
		status_usage(duties->session,
			     &(struct session_report){ .backup = assignment->result });
}

void backup_results_ended(struct duties *duties, struct transfer_assignment *assignment,
			  const struct event_transfer_done *ev)
{
	struct arena *a = duties->step->arena;
	struct restic_report *r = arena_new(a, sizeof(*r));
	const int verb = assignment->what->backup->verb;

	if (ev->err < 0 ||
	    model_parse(a, &restic_report_table, MODEL_STORE, ev->result, r, NULL) < 0)
		*r = (struct restic_report){ .err = ev->why.len ? arena_str(a, ev->why) :
								  "the job has no result" };
	else if (ev->result.len > SESSION_REPORT_MAX - REPORT_REST_BYTES)
		*r = (struct restic_report){ .err = "the job's result is too large to report" };
	r->is_absent |= ev->err == ERR_NOT_FOUND && (verb == RESTIC_CHECK || verb == RESTIC_PRUNE);
	r->id = assignment->what->task_id;
	r->is_over = assignment->is_over = 1;
	assignment->result = r;
	backup_results_repeat(duties, assignment, 1);
	/* The job may have loaded an image, so list the engine's tags again. */
	retained_changed(duties->retained);
}

int backup_results_progress(struct duties *duties, const struct event_engine_data *ev)
{
	for (struct map_entry *e = map_first(&duties->all); e; e = map_next(e)) {
		const struct transfer_assignment *assignment = e->value;
		struct restic_report r = { .id = assignment->what->task_id };
		struct slice lines = ev->body;

		if (assignment->job != ev->id)
			continue;
		r.progress = arena_str(duties->step->arena, slice_cut(&lines, '\n'));
		status_usage(duties->session, &(struct session_report){ .backup = &r });
		return 1;
	}
	return 0;
}
