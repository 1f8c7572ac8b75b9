/* swarm_level.h - refuses a command's requests to a swarm below LEVEL_OLDEST. Pure.
 *
 * A swarm's level is the version of the features that its managers use (model/level.h). Managers of
 * too low a level would ignore a part of what we send, so no change and no request to our own
 * routes may reach them. Docker's reads and removals stay allowed, and so does everything that an
 * upgrade needs.
 *
 * The request for the level is pipelined behind the command's first read (prefetch.h). Only a
 * command that begins with a change waits for the level, and the manager then answers without
 * asking the other managers.
 */
#ifndef SB_APPLETS_CLI_SWARM_LEVEL_H
#define SB_APPLETS_CLI_SWARM_LEVEL_H
#include <stdbool.h>
#include "applets/lib/cli/cli.h"

#define SWARM_LEVEL_PATH CLI_SWARM "&stale"

/* What one command has learned about the swarm's feature level. The caller sets `exchange`, and
 * zeroes the rest. */
struct swarm_level {
	int (*exchange)(struct cli *cli, const struct cli_request *r, struct arena *a,
			struct cli_answer *answer, struct errmsg *msg);
	bool is_held;
	bool is_asked;
	uint32_t level; /* 0 if the manager reports no level, as outside a swarm */
};

/* Sends the request as cli->exchange does, unless the swarm's feature level is too old for it. In
 * that case it makes up an answer with the status 501. */
[[nodiscard]] int swarm_level_exchange(struct swarm_level *known, struct cli *cli,
				       const struct cli_request *r, struct arena *a,
				       struct cli_answer *answer, struct errmsg *msg);
/* Returns the swarm's feature level (model/level.h), or 0 if the manager does not report it. */
uint64_t swarm_level_read(struct cli *cli);
#endif
