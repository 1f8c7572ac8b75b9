/* restore_planner.h - the state and steps of building a restore plan. Pure.
 *
 * Only for the files below, and for restore_plan.c, whose header has the design. Each file calls
 * only the files that are listed above it. */
#ifndef SB_APPLETS_MANAGER_BACKUPS_RESTORE_PLANNER_H
#define SB_APPLETS_MANAGER_BACKUPS_RESTORE_PLANNER_H
#include "applets/manager/backups/restore_plan.h"
#include "applets/manager/backups/coverage.h"
#include "applets/manager/backups/restore_sharers.h"
#include "applets/manager/backups/runs.h"

#define SEE_LIST   ": see 'swarmbox offsite ls'"
#define RESTORE_AT "swarmbox offsite restore --at"

struct restore_planner {
	struct arena *arena;
	const struct state *state;
	const struct restore_query *query;
	struct list covered;
	struct errmsg *msg;
	const struct repository *source; /* the repository that has the snapshots */
	const char *target; /* the name of the repository whose services get the data */
	struct list requests; /* struct restore_request, before their first step */
	struct strings emptied; /* the volumes that begin empty for a dump */
	struct strings unloaded; /* the services that get no dump */
	const char *unloadable; /* a service in `unloaded` that needs its dump, or NULL */
	struct strings notes, named, shared, risks; /* as in struct restore_plan */
	const struct offsite_run *run; /* as in struct restore_plan */
	/* finds who else uses the restored data; set only when a stack is restored */
	struct restore_sharers sharing;
	const struct offsite_run
		/* the backup run from which the client recreates a removed stack, or NULL */
		*undeleted;
};

/* A volume, folder or dump, with its snapshot. */
struct saved_part {
	struct restic_part part;
	const struct offsite_snapshot *snapshot; /* NULL if the part has no backup */
	const struct repository *repository;
};

/* ---- restore_planner.c: a plan's notes, questions and requests ---- */

const char *restore_planner_time_as_text(struct arena *a, int64_t at_ns);
const char *restore_planner_title_of(const struct restore_planner *x, int kind, const char *name);
void restore_planner_add_note(struct restore_planner *x, const char *text);
/* Adds a note that the user must confirm. list: x->shared or x->risks. */
void restore_planner_add_question(struct restore_planner *x, struct strings *list,
				  const char *text);
void restore_planner_leave_part(struct restore_planner *x, const struct offsite_run_part *part,
				const char *why);
const char *restore_planner_up_to_then(const struct restore_planner *x);
/* Adds a note if the service is stopped, because the restore will start it. s may be NULL. */
void restore_planner_note_start(struct restore_planner *x, const struct service *s);
[[nodiscard]] int restore_planner_check_dump_target(struct restore_planner *x, const char *name);
[[nodiscard]] int restore_planner_request_part(struct restore_planner *x, int kind,
					       const char *name, const char *target,
					       const struct offsite_snapshot *from);

/* ---- restore_destination.c: which volume gets a saved part ---- */

/* Returns true for a checkout's folder that has a release's files, and that the stack only
 * reads. */
bool restore_destination_is_release_folder(const struct restore_planner *x,
					   const struct covered *c);
/* Returns true for the project's root, or a folder above it, that no service mounts. Such a part
 * exists if a tool such as a linter has bound the whole checkout. target: the name under which the
 * part would be restored. */
bool restore_destination_is_unused_root(const struct restore_planner *x,
					const struct offsite_run_part *part, const char *target);
/* Returns the name under which the part is restored, or NULL. */
const char *restore_destination_find(const struct restore_planner *x, const struct offsite_run *run,
				     const struct offsite_run_part *part);

/* ---- restore_database.c: whether a database returns from its volumes or from its dump ---- */

[[nodiscard]] int restore_database_refuse_partial_run(const struct restore_planner *x,
						      const struct offsite_run *run,
						      const struct offsite_run_part *missing);
/* Decides how a database is restored. For its volumes, adds the database to x->unloaded; for its
 * dump, adds its volumes to x->emptied. target: the database's current name. */
[[nodiscard]] int restore_database_choose_way(struct restore_planner *x,
					      const struct offsite_run *run,
					      const struct offsite_run_part *dump,
					      const char *target);
/* Returns true for a part that is not needed: the dump of a database that gets its volumes, or a
 * volume of a database that gets its dump. */
bool restore_database_is_passed_over(const struct restore_planner *x,
				     const struct offsite_run_part *part, const char *target);

/* ---- restore_name.c: the restore of one named volume, folder or dump ---- */

struct saved_part restore_name_find_of_kind(const struct restore_planner *x, int kind,
					    const char *name);
/* Returns the innermost folder that has a backup and contains the path. */
struct saved_part restore_name_find_outer_folder(const struct restore_planner *x, const char *path);
[[nodiscard]] int restore_name_find_part(const struct restore_planner *x, struct saved_part *out);
bool restore_name_is_requested(const struct restore_planner *x, int kind, const char *target);
[[nodiscard]] int restore_name_plan(struct restore_planner *x);

/* ---- restore_stack.c: the restore of a whole stack ---- */

[[nodiscard]] int restore_stack_choose_run(struct restore_planner *x,
					   const struct offsite_run **out);
[[nodiscard]] int restore_stack_plan(struct restore_planner *x);

#endif
