/* move_check.h - what a project's move would take along, and what prevents it. Pure.
 *
 * A project leaves its host completely, or not at all (live_migration.h). So a move, a drain and
 * `health` call these functions first. Results are in the pass's arena.
 */
#ifndef SB_APPLETS_MANAGER_PROJECT_PLACEMENT_MOVE_CHECK_H
#define SB_APPLETS_MANAGER_PROJECT_PLACEMENT_MOVE_CHECK_H
#include "applets/manager/mounts/project_data.h"

/* The following functions are for a project that is not moving yet. */
/* Returns why the project cannot move to that node and what to do about it, or NULL. `emptied` is a
 * node that the other projects are leaving, too, or NULL. */
[[nodiscard]] const char *move_check_find_obstacle(struct pass *pass,
						   const struct project_data *data, const char *to,
						   const char *emptied);
/* Returns true if a move to that node takes the service along. */
bool move_check_takes_service(struct pass *pass, const struct service *s, const char *to);
/* Returns true if the project's move to that node takes this volume or folder along. */
bool move_check_takes_part(struct pass *pass, const struct project_part *part, const char *to);
/* Returns all volumes that the move takes, including unmounted data on the home, as const struct
 * volume *. */
struct list move_check_list_volumes(struct pass *pass, const struct project_data *data,
				    const char *to);

/* A project's role when its node is about to be drained. */
enum move_role {
	MOVE_NOT_NEEDED, /* the project needs no move to leave the node */
	MOVE_LEADS,
	MOVE_FOLLOWS, /* another project on the node must get its new host first */
};

enum move_role move_check_find_role(struct pass *pass, const struct project_data *data,
				    const char *node_id);
/* Returns the id of another node that accepts tasks, and already is the project's home or has some
 * of its data; or NULL. The rest of the project belongs there. */
const char *move_check_find_only_target(struct pass *pass, const struct project_data *data,
					const char *from);
/* Returns the id of the node where another project's service with the engine's socket expects the
 * project, or to which some services of a project without data have already moved; or NULL. */
const char *move_check_find_preferred(struct pass *pass, const struct project_data *data,
				      const char *from);

/* Returns a message if that node has other data under the volume's name, or else NULL. */
const char *move_check_explain_other_data(struct pass *pass, const struct volume *v,
					  const char *node_id);

/* What a failover of a copied project would leave behind on its lost host. */
struct failover_gap {
	const char *text; /* a sentence that names the volume or service, and what to do about it */
	int is_unintended; /* data is left behind, and no label has accepted that */
};

/* Returns what a failover of the project would leave behind, as a list of struct failover_gap. data
 * may be NULL. */
struct list move_check_list_gaps(struct pass *pass, const struct project_data *data);
#endif
