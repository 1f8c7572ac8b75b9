/* relocation.h - moves a project, for each command that does so. Pure.
 *
 * The managers check, choose and carry out (applets/manager/api/project_move.h). These functions
 * ask, watch and tell; Ctrl-C ends only the watching. A move may take hours and outlive a leader.
 *
 * docs/reference/projects.md has the rules that users see.
 */
#ifndef SB_APPLETS_VOLUME_RELOCATION_H
#define SB_APPLETS_VOLUME_RELOCATION_H
#include "applets/lib/cli/cli.h"

struct relocation {
	struct cli *cli;
	const char *project;
	int detaches;
	int is_quiet; /* only warnings are printed */
	const struct json *answer; /* of the managers, after relocation_ask */
};

enum relocation_request { RELOCATION_TRY, RELOCATION_BEGIN };

/* Sends the request. Errors as cli_call: ERR_EXISTS for a refusal. */
int relocation_ask(struct relocation *r, enum relocation_request request, const char *node,
		   struct errmsg *msg);
/* Warns of each need of a host that the answer's move takes along. */
void relocation_warn(const struct relocation *r);
/* Follows the answer's move, and then waits for the services. Returns 0; ERR_EXISTS with msg if the
 * move was undone; or another error if the watching has ended early. */
int relocation_follow(const struct relocation *r, struct errmsg *msg);
/* Begins a move, and follows it. Returns as these two. */
int relocation_run(struct relocation *r, const char *node, struct errmsg *msg);
/* Returns the strings of one of the answer's lists, such as "Services". */
struct strings relocation_list(const struct relocation *r, const char *member);
#endif
