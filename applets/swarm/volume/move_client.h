/* move_client.h - moves a project, for each command that does so. Pure.
 *
 * The managers check, plan and carry out the move (applets/manager/api/volumes/project_move.h).
 * These functions send the request, watch the move and print its progress. Ctrl-C only stops the
 * watching. A move may take hours and outlive a leader.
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
	/* the managers' answer to move_client_ask, or zeroes before it */
	struct move_answer answer;
};

enum move_client_request { MOVE_CLIENT_TRY, MOVE_CLIENT_BEGIN };

/* Sends the request. Errors as cli_call: ERR_EXISTS for a refusal. */
[[nodiscard]] int move_client_ask(struct move_client *r, enum move_client_request request,
				  const char *node, struct errmsg *msg);
/* Warns about each host-dependent setting of the services that the move in r->answer takes
 * along. */
void move_client_warn(const struct move_client *r);
/* Follows the move in r->answer, and then waits for the services to run (sequence.h). Returns 0, or
 * with msg: ERR_EXISTS if the move was undone, ERR_IO if a service does not run afterwards, or
 * another error if the watching ended early. */
[[nodiscard]] int move_client_follow(const struct move_client *r, struct errmsg *msg);
/* Begins a move, and follows it. Errors are those of move_client_ask and move_client_follow. */
[[nodiscard]] int move_client_run(struct move_client *r, const char *node, struct errmsg *msg);
#endif
