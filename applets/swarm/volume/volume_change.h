/* volume_change.h - `volume move`, `forget` and `rm`. Pure.
 *
 * The API checks and stores a request, and the leader carries it out. The commands watch the volume
 * until then; Ctrl-C ends only the watching.
 *
 * docs/reference/volumes.md has the rules that users see.
 */
#ifndef SB_APPLETS_SWARM_VOLUME_VOLUME_CHANGE_H
#define SB_APPLETS_SWARM_VOLUME_VOLUME_CHANGE_H
#include "applets/lib/cli/cli.h"

struct volume_change_options {
	int cancel, detach, force, former, quiet, warnings, yes;
	const char *node, *keep, *stack;
	const char *spared; /* for `rm` without --node: the comma-separated ids of nodes to skip */
	/* for `rm` without --node: a host that is down deletes its copy when it returns */
	bool dooms_all_copies;
};

/* The commands. Each returns its exit status. */
[[nodiscard]] int volume_change_move(struct cli *cli);
[[nodiscard]] int volume_change_forget(struct cli *cli);
[[nodiscard]] int volume_change_remove(struct cli *cli);
#endif
