/* live_migration.h - moves a project off its host completely, or not at all. Pure.
 *
 * The problem. A move can fail for any service or volume: an image is missing, a disk or the memory
 * is full, a device is absent. If some services had stopped by then, the project would be down or
 * on two hosts.
 *
 * The design. A project migrates because an operator moves it (../volumes/project_moves.h), or
 * because its host is drained and its data has a copy. The phase is not stored: it follows from the
 * tasks and the volumes.
 *
 *	BLOCKED		a part cannot follow a drain. All tasks keep running
 *	PREPARING	all tasks keep running. Each gets a staged replacement on the target, like
 *			any task that leaves its node (orchestrate/replace.h); the data is copied
 *	SWITCHING	all is ready. The tasks stop, dependents first (pass/stop_order.h), and
 *			the last changes are copied. The replacements wait for that
 *	ARRIVED		the replacements start, dependencies first
 *
 * A task that has stopped needs no prepared replacement, so a migration never falls back from
 * SWITCHING.
 *
 * The project's one-replica services go along, and so do the services that its data or a
 * host-dependent setting pins. Global services, replicas that spread, and services with a
 * constraint but without data stay where they are.
 *
 * A sidecar group without data returns to its project's home in the same way, after a drain or an
 * outage. Rebalancing, which brings the other services back, moves one task at a time.
 *
 * Results are in the pass's arena. docs/reference/placement.md has the rules that users see.
 */
#ifndef SB_APPLETS_MANAGER_PROJECT_PLACEMENT_LIVE_MIGRATION_H
#define SB_APPLETS_MANAGER_PROJECT_PLACEMENT_LIVE_MIGRATION_H
#include "applets/manager/mounts/project_data.h"

enum live_migration_phase {
	LIVE_MIGRATION_BLOCKED,
	LIVE_MIGRATION_PREPARING,
	LIVE_MIGRATION_SWITCHING,
	LIVE_MIGRATION_ARRIVED,
};

struct live_migration {
	enum live_migration_phase phase;
	const char *to; /* the id of the target node, which may have been removed */
	const char *from; /* the id of the drained node, or NULL if an operator moves the project */
	/* replacement tasks from before this time were not prepared for this migration */
	int64_t since_ns;
	int is_prepared; /* every running task has a replacement task on the target node */
	int has_data;
	int is_return; /* only sidecar groups move, from an available node back to the home */
	/* if BLOCKED: the service or volume that cannot follow, and what to do about it */
	const char *obstacle;
	const char *failure; /* why a replacement or the data cannot get there; or NULL */
	/* when `failure` becomes final; a task may still find its node in a later pass */
	int64_t failure_ns;
};

/* Returns the project's live migration, or NULL if the project stays. data may be NULL. */
const struct live_migration *live_migration_of_project(struct pass *pass,
						       struct project_data *data);
/* Returns the live migration of the service's project if it includes the service, or else NULL. */
const struct live_migration *live_migration_of_service(struct pass *pass, const struct service *s);
/* Returns true if the migration takes t, a task of an included service, from its node. Both
 * arguments may be NULL. */
bool live_migration_takes(const struct live_migration *migration, const struct task *t);
/* Returns false if the replacement task was prepared before the project's move began, or for
 * another node. migration may be NULL. */
bool live_migration_accepts(const struct live_migration *migration, const struct task *staged);
/* Returns why a task of a migrating service gets no node yet, or NULL. migration may be NULL. */
const char *live_migration_explain_wait(struct pass *pass, const struct live_migration *migration,
					const struct task *t);

/* The next two functions are for a node that is about to be drained. */
/* Returns the live migration that a drain of `from` would start, or that is under way; or NULL.
 * data may be NULL. */
const struct live_migration *live_migration_foresee(struct pass *pass, struct project_data *data,
						    const char *from);
/* Returns true if the service moves along with its project in this migration. */
bool live_migration_includes(struct pass *pass, const struct live_migration *migration,
			     const struct service *s);
#endif
