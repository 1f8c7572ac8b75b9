/* project_move.h - POST /swarm/projects/NAME/move. Pure. Only for the API.
 *
 * ?node=NODE begins to move the project to that node (volumes/project_moves.h), and answers with
 * what moves. Without a node, the managers choose one other than the project's current home. ?try=1
 * gives the same answer or refusal, and begins nothing. ?cancel=1 cancels a move.
 * docs/reference/api.md has the answer's members.
 *
 * For a project without services, the request only sets the host on which the project will
 * start.
 */
#ifndef SB_APPLETS_MANAGER_API_VOLUMES_PROJECT_MOVE_H
#define SB_APPLETS_MANAGER_API_VOLUMES_PROJECT_MOVE_H
#include "applets/manager/api/private.h"
#include "applets/manager/mounts/project_data.h"

struct project_move_request {
	const char *name;
	const struct node *to; /* NULL: the managers choose */
	int is_dry_run, cancels;
};

[[nodiscard]] enum api_outcome project_move_post(struct call *c);
/* Works like project_move_post, for a request that has named one of the project's volumes. */
[[nodiscard]] enum api_outcome project_move_answer(struct call *c,
						   const struct project_move_request *request);
/* GET /swarm/projects/NAME/move: the current step or the result of the last move. */
[[nodiscard]] enum api_outcome project_move_read(struct call *c);
/* POST /swarm/projects/NAME/home: answers with the NodeID on which the project's new folders are
 * created (project_home_answer). ?try=1 stores nothing. */
[[nodiscard]] enum api_outcome project_move_post_home(struct call *c);
#endif
