/* swarm_level.h - refuses a command's requests to a swarm below LEVEL_OLDEST. Pure.
 *
 * Managers of such a level would ignore a part of what we send, so no change and no request to our
 * own routes may reach them. Docker's reads and removals stay allowed, and so does everything that
 * an upgrade needs.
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

/* What one command knows. The caller sets `exchange`, and zeroes the rest. */
struct swarm_level {
	int (*exchange)(struct cli *cli, const struct cli_request *r, struct arena *a,
			struct cli_answer *answer, struct errmsg *msg);
	bool is_held;
	bool is_asked;
	uint32_t level; /* 0 if the manager reports no level, as outside a swarm */
};

/* As cli->exchange. The refusal is an answer with the status 501. */
[[nodiscard]] int swarm_level_exchange(struct swarm_level *known, struct cli *cli,
				       const struct cli_request *r, struct arena *a,
				       struct cli_answer *answer, struct errmsg *msg);
/* Asks for the swarm's level. Returns 0 if the manager does not tell it. */
uint64_t swarm_level_read(struct cli *cli);
#endif
