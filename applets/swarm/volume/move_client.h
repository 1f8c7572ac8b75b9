/* move_client.h - moves a project, for each command that does so. Pure.
 *
 * The managers check, choose and carry out (applets/manager/api/volumes/project_move.h). These
 * functions ask, watch and tell; Ctrl-C ends only the watching. A move may take hours and outlive a
 * leader.
 *
 * docs/reference/projects.md has the rules that users see.
 */
#ifndef SB_APPLETS_SWARM_VOLUME_MOVE_CLIENT_H
#define SB_APPLETS_SWARM_VOLUME_MOVE_CLIENT_H
#include "applets/lib/cli/cli.h"
#include "applets/lib/model/move_answer.h"

struct move_client {
	struct cli *cli;
	const char *project;
	int detaches;
	int is_quiet; /* only warnings are printed */
	struct move_answer answer; /* of the managers, after move_client_ask; else zeroed */
};

enum move_client_request { MOVE_CLIENT_TRY, MOVE_CLIENT_BEGIN };

/* Sends the request. Errors as cli_call: ERR_EXISTS for a refusal. */
[[nodiscard]] int move_client_ask(struct move_client *r, enum move_client_request request,
				  const char *node, struct errmsg *msg);
/* Warns of each need of a host that the answer's move takes along. */
void move_client_warn(const struct move_client *r);
/* Follows the answer's move, and then judges the services (sequence.h). Returns 0; or with msg:
 * ERR_EXISTS if the move was undone, ERR_IO if a service does not run afterwards, or another error
 * if the watching has ended early. */
[[nodiscard]] int move_client_follow(const struct move_client *r, struct errmsg *msg);
/* Begins a move, and follows it. Returns as these two. */
[[nodiscard]] int move_client_run(struct move_client *r, const char *node, struct errmsg *msg);
#endif
