/* live_migration.h - a project that leaves its host whole, or not at all. Pure.
 *
 * The problem. A move can fail for any service or volume: an image is missing, a disk or the memory
 * is full, a device is absent. If some services had stopped by then, the project would be down or
 * on two hosts.
 *
 * The design. A project departs because an operator moves it (../project_moves.h), or because its
 * host is drained and its data has a copy. Nothing about that is stored: the phase follows from
 * the tasks and the volumes.
 *
 *	BLOCKED		a part cannot follow a drain. All tasks run on
 *	PREPARING	all tasks run on. Each gets a staged successor on the target, like any task
 *			that must leave its node (orchestrate/replace.h), and the data is copied
 *	SWITCHING	all is ready. The tasks stop, dependents first (pass/stop_order.h), and
 *			the last changes follow. The successors wait for that
 *	ARRIVED		the successors start, dependencies first
 *
 * A task that has stopped needs no successor prepared, so SWITCHING lasts once it has begun.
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
	int64_t since_ns; /* earlier successors were not staged for this departure */
	int is_prepared; /* no running task lacks its successor */
	int has_data;
	int is_return; /* only groups go, from an open node to the home */
	const char *obstacle; /* BLOCKED: the part that cannot follow, and the way out */
	const char *failure; /* why a successor or the data cannot get there; or NULL */
	int64_t failure_ns; /* from when that counts: a task may find its node a pass later */
};

/* Returns NULL if the project stays. data may be NULL. */
const struct live_migration *live_migration_of_project(struct pass *turn,
						       struct project_data *data);
/* Returns that departure if the service goes along; else NULL. */
const struct live_migration *live_migration_of_service(struct pass *turn, const struct service *s);
/* Returns 1 if a task of such a service has to leave its node. Both may be NULL. */
int live_migration_takes(const struct live_migration *d, const struct task *t);
/* Returns 0 for a staged task that was meant for another time or node. d may be NULL. */
int live_migration_accepts(const struct live_migration *d, const struct task *staged);
/* Returns why a task of such a service gets no node yet, or NULL. d may be NULL. */
const char *live_migration_explain_wait(struct pass *turn, const struct live_migration *d,
					const struct task *t);

/* For a project that does not move yet: */
/* Returns why it cannot go to that node, with the way out; or NULL. emptied: a node that the other
 * projects are leaving, too; or NULL. */
const char *move_check_find_obstacle(struct pass *turn, const struct project_data *data,
				     const char *to, const char *emptied);
/* Returns 1 if a move to that node takes the service along. */
int move_check_takes_service(struct pass *turn, const struct service *s, const char *to);
/* Returns 1 if a move to that node takes the part along. */
int move_check_takes_part(struct pass *turn, const struct project_part *part, const char *to);

/* For a node that is about to be drained: */
/* Returns the departure that this would bring, or that is under way; or NULL. data may be NULL. */
const struct live_migration *live_migration_foresee(struct pass *turn, struct project_data *data,
						    const char *from);
/* Returns 1 if the service goes along with d. */
int live_migration_includes(struct pass *turn, const struct live_migration *d,
			    const struct service *s);

enum move_role {
	MOVE_NOT_NEEDED, /* the project needs no move to leave the node */
	MOVE_LEADS,
	MOVE_FOLLOWS, /* another project on the node must get its new host first */
};

enum move_role move_check_find_role(struct pass *turn, const struct project_data *data,
				    const char *node_id);
/* Returns the id of another node that takes tasks, and has the home or some data of the project
 * already; or NULL. The rest belongs there. */
const char *move_check_find_only_target(struct pass *turn, const struct project_data *data,
					const char *from);
/* Returns the id of the node where another project's service with the engine's socket expects the
 * project, or where some services of a project without data have gone on; or NULL. */
const char *move_check_find_preferred(struct pass *turn, const struct project_data *data,
				      const char *from);

/* Returns NULL unless that node has other data under the volume's name. */
const char *move_check_explain_other_data(struct pass *turn, const struct volume *v,
					  const char *node_id);

/* What a failover of a copied project would leave on its home. */
struct failover_gap {
	const char *text; /* a sentence with the part, and the way out */
	int is_unintended; /* it is data, and no label has accepted that */
};

/* Returns struct failover_gap. data may be NULL. */
struct list move_check_list_gaps(struct pass *turn, const struct project_data *data);
#endif
