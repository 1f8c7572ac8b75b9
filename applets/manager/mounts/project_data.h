/* project_data.h - treats all of a project's data as one unit. Pure.
 *
 * The problem. A database and its uploads are useful only together, although no container mounts
 * both. Copying or moving only one of them would split the project.
 *
 * The design. While a project is copied or moved, all of its data on one host is one set
 * (volumes/set/volume_set.h). A task is pinned only to what it mounts, so an import or a restore
 * stops only that volume's users. Projects that mount the same volume count as one. Two kinds of
 * data stay out of the project's copy:
 *
 *	spared	a label excludes it; or it lies outside the project or cannot move, and none of its
 *		own services asks for copies. It is a set of its own, except during a move
 *	placed	only services with a constraint mount it. Their own labels decide
 *
 * Data that no service currently mounts is *idle*. It is included only while an operator's move
 * takes it along, so it has no copy and does not influence where the project runs.
 *
 * An upgrade alone must not move or copy anything. So a project is treated as a unit only once a
 * deploy has set is_confined; until then, each function here returns NULL or 0. Results are in the
 * pass's arena.
 *
 * docs/reference/placement.md has the rules that users see.
 */
#ifndef SB_APPLETS_MANAGER_MOUNTS_PROJECT_DATA_H
#define SB_APPLETS_MANAGER_MOUNTS_PROJECT_DATA_H
#include "applets/manager/pass/pass.h"
#include "applets/lib/model/project.h"

/* Whether the project's failover copy includes one of its volumes or folders, and if not, why. */
enum part_kind { PART_COPIED, PART_EXCLUDED, PART_OUTSIDE, PART_FIXED, PART_PLACED, PART_IDLE };

/* One piece of a project's data: a volume, a folder, or a host path that tasks need (a tie). It has
 * a home node. */
struct project_part {
	const struct volume *volume;
	const struct service *user; /* a service that mounts it, preferably without a constraint */
	enum part_kind kind;
};

struct project_data {
	struct strings names; /* the names of the projects */
	/* all services of these projects, except those of `compose run` */
	const struct service **services;
	uint32_t service_count;
	struct project_part *parts; /* sorted by name */
	uint32_t part_count;
	int is_copied; /* a service asks for copies */
	/* the project has more volumes than can be copied together, so each is handled
	 * separately */
	int is_too_large;
	const struct project_move *move; /* the move under way, or NULL */
	struct live_migration *live_migration; /* private to project_placement/live_migration.c */
	struct project_data *next; /* private */
};

struct project_data *project_data_find(struct pass *pass, const char *name);
/* Returns true if project_data_find would return a result. It does not analyse the services. */
bool project_data_exists(struct pass *pass, const char *project);
/* Returns the data of the service's project, or NULL. s may be NULL. */
struct project_data *project_data_of_service(struct pass *pass, const struct service *s);
/* Returns the data of the project that v belongs to, or NULL. v may be NULL. */
struct project_data *project_data_of_volume(struct pass *pass, const struct volume *v);
/* Returns the project's volume or folder with this name, or NULL. data may be NULL. */
const struct project_part *project_data_part(const struct project_data *data, const char *name);

/* Returns true if the service, or another member of its sidecar group, has a constraint. */
bool project_data_is_placed(struct pass *pass, const struct service *s);
/* Returns true if this volume or folder of the project must not be in any failover copy. part may
 * be NULL. */
bool project_data_is_spared(const struct project_data *data, const struct project_part *part);
/* Returns true if this volume or folder is now copied and moved together with the project's other
 * data on its host. part may be NULL. */
bool project_data_is_in_set(const struct project_data *data, const struct project_part *part);
/* Returns how long to wait for the lost node with the project's data before a failover, or 0 if the
 * project is not copied. data may be NULL. */
int64_t project_data_wait_ns(const struct project_data *data);

/* Returns the unmounted data that a move takes along from that node, as a list of const struct
 * volume *. node_id may be NULL. */
struct list project_data_list_idle(struct pass *pass, const struct project_data *data,
				   const char *node_id);
/* Returns the project that an operator's move of v takes along, or NULL. */
const struct project_data *project_data_moving_with(struct pass *pass, const struct volume *v);
/* Works like volume_advise_move, but advises `compose move` if the volume moves with a project. */
const char *project_data_advise_move(struct pass *pass, struct volume *const *members,
				     uint32_t count, const struct volume *v, const char *to);
#endif
