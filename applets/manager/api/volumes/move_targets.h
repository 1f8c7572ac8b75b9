/* move_targets.h - whether a node can take a project or some volumes, and which node is the best.
 * Pure. Only for the API. Texts are in the call's arena. */
#ifndef SB_APPLETS_MANAGER_API_VOLUMES_MOVE_TARGETS_H
#define SB_APPLETS_MANAGER_API_VOLUMES_MOVE_TARGETS_H
#include "applets/manager/api/private.h"
#include "applets/manager/mounts/project_data.h"

/* What must move, and which target nodes to avoid or prefer. Each member may be zero. Nodes are
 * given by their ids. */
struct move_search {
	const struct project_data *data;
	struct list companions; /* const struct project_data *: projects that must move, too */
	/* names of further volumes, each with the volumes that must move together with it */
	struct strings volumes;
	struct strings avoided;
	const char *preferred;
	const char *emptied; /* a node that the other projects are leaving, too, or NULL */
	/* the target nodes of moves that are already planned, repeated for each service */
	struct strings planned;
};

/* move_targets_refuse_node returns why nothing can move to that node. move_targets_refuse_volume
 * returns why v, and the volumes that move together with it, cannot. The text is in a, or NULL if
 * there is no obstacle. */
[[nodiscard]] const char *move_targets_refuse_node(struct arena *a, const struct node *to);
[[nodiscard]] const char *move_targets_refuse_volume(struct arena *a, const struct state *s,
						     const struct volume *v, const struct node *to);
/* Returns why that node cannot take everything in the search, or NULL. */
[[nodiscard]] const char *move_targets_refuse(struct call *c, const struct move_search *search,
					      const struct node *to);
/* Returns the best node, or NULL and sets *why if no node fits. */
const struct node *move_targets_choose(struct call *c, const struct move_search *search,
				       const char **why);
#endif
