/* live_migration.h - a project that leaves its host whole, or not at all. Pure.
 *
 * The problem. A move can fail for any service or volume: an image is missing, a disk or the memory
 * is full, a device is absent. If some services had stopped by then, the project would be down or
 * on two hosts.
 *
 * The design. A project migrates because an operator moves it (../volumes/project_moves.h), or
 * because its host is drained and its data has a copy. Nothing about that is stored: the phase
 * follows from the tasks and the volumes.
 *
 *	BLOCKED		a part cannot follow a drain. All tasks run on
 *	PREPARING	all tasks run on. Each gets a staged replacement on the target, like any
 *			task that must leave its node (orchestrate/replace.h); the data is copied
 *	SWITCHING	all is ready. The tasks stop, dependents first (pass/stop_order.h), and
 *			the last changes follow. The replacements wait for that
 *	ARRIVED		the replacements start, dependencies first
 *
 * A task that has stopped needs no replacement prepared, so SWITCHING lasts once it has begun.
 *
 * The project's single services go along, and those that its data or a need holds. Global services,
 * replicas that spread, and services with a constraint but without data stay where they are.
 *
 * A group without data returns to its project's home in the same way, after a drain or an outage.
 * Rebalancing, which brings the other services back, moves one task at a time.
 *
 * Results are in the turn's arena. docs/reference/placement.md has the rules that users see.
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
	const char *to; /* id of a node, which may be gone */
	const char *from; /* id of the drained node; NULL: an operator moves the project */
	int64_t since_ns; /* earlier replacements were not staged for this live migration */
	int is_prepared; /* no running task lacks its replacement */
	int has_data;
	int is_return; /* only groups go, from an open node to the home */
	const char *obstacle; /* BLOCKED: the part that cannot follow, and the way out */
	const char *failure; /* why a replacement or the data cannot get there; or NULL */
	int64_t failure_ns; /* from when that counts: a task may find its node a pass later */
};

/* Returns NULL if the project stays. data may be NULL. */
const struct live_migration *live_migration_of_project(struct pass *turn,
						       struct project_data *data);
/* Returns that live migration if the service goes along; else NULL. */
const struct live_migration *live_migration_of_service(struct pass *turn, const struct service *s);
/* Returns 1 if a task of such a service has to leave its node. Both may be NULL. */
int live_migration_takes(const struct live_migration *d, const struct task *t);
/* Returns 0 for a staged task that was meant for another time or node. d may be NULL. */
int live_migration_accepts(const struct live_migration *d, const struct task *staged);
/* Returns why a task of such a service gets no node yet, or NULL. d may be NULL. */
const char *live_migration_explain_wait(struct pass *turn, const struct live_migration *d,
					const struct task *t);

/* For a node that is about to be drained: */
/* Returns the live migration that this would bring, or that is under way; or NULL. data may be
 * NULL. */
const struct live_migration *live_migration_foresee(struct pass *turn, struct project_data *data,
						    const char *from);
/* Returns 1 if the service goes along with d. */
int live_migration_includes(struct pass *turn, const struct live_migration *d,
			    const struct service *s);
#endif
