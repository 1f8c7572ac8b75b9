/* project_record.h - reads and writes the swarm's record of a project (model/project.h). Pure.
 *
 * The problem. The next `up` may come from another computer. It must learn from the swarm which
 * folders have the data, and which files this `up` has delivered, even if this `up` fails halfway.
 *
 * The design. A command reads the record once, and collects its changes in the plan's `next`. It
 * stores the files that it has changed in writable folders at once, and everything else after the
 * deploy. Each write includes the version that was read, so if two commands run at the same time,
 * one fails.
 *
 * Errors are as in project/project.h.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_DATA_PROJECT_RECORD_H
#define SB_APPLETS_STACK_COMPOSE_DATA_PROJECT_RECORD_H
#include "applets/stack/compose/data/release_plan.h"

/* Reads the project's record into r->stored, and its volumes into project->volumes. The caller sets
 * the first four fields of r. */
[[nodiscard]] int project_record_read(struct release_plan *r, struct errmsg *msg);
/* After binds_prepare: asks for confirmation if the checkout does not belong to the project
 * (own_checkout.h). project_record_save stores the confirmation. */
[[nodiscard]] int project_record_confirm_checkout(struct release_plan *r, struct errmsg *msg);
/* Reads only the record, which is empty if the swarm has none. */
[[nodiscard]] int project_record_get(const struct project *p, struct project_record *out,
				     struct errmsg *msg);
/* Returns true if the project `name` was deployed from a different git repository than this
 * checkout's. */
bool project_record_has_other_origin(const struct release_plan *r, const char *name);

enum record_moment {
	RECORD_AFTER_SYNC, /* stores only the files that have changed in writable folders */
	RECORD_AFTER_RUN, /* after the deploy of `run`: only the folders that are new */
	RECORD_AFTER_UP, /* after the deploy of `up`: everything */
};

/* Stores the command's changes in the record. Returns ERR_STALE if another `up` has changed it. */
[[nodiscard]] int project_record_save(struct release_plan *r, enum record_moment moment,
				      struct errmsg *msg);
/* Removes the project's record, unless it still lists a data folder. Call it after `down -v` of all
 * services. */
void project_record_drop(struct project *p);
#endif
