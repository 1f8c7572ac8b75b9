/* left_edits.h - finds edits in a folder that the project has left behind on this host. Pure.
 *
 * The problem. After a move or a failover, the containers use the folder on another host. The old
 * folder is still in the checkout, and an edit there has no effect. It cannot be sent either,
 * because the containers may have changed the same file since.
 *
 * The design. The managers note when the last container on the old host has stopped (`left_at` in
 * model/volume.h). Whatever has changed in the folder since then is an edit, and the command fails.
 * A new clone writes the release's files again, so these count only if their content differs.
 * `up --keep-host-files` accepts the edits so far, and the project's record remembers that.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_DATA_LEFT_EDITS_H
#define SB_APPLETS_STACK_COMPOSE_DATA_LEFT_EDITS_H
#include "applets/stack/compose/data/release_plan.h"

/* Returns true if the volume has moved away from its folder on this host, at a known time. */
bool left_edits_can_tell(const struct release_plan *r, const struct volume_answer *v);
/* Checks the folder that volume v has left on this host, for `up` and `run`. `key` is the volume's
 * key in the record. Returns ERR_EXISTS with msg if the folder has been edited, else 0. `run` only
 * warns, because it uses the files of the last `up`. */
[[nodiscard]] int left_edits_check(struct release_plan *r, const char *key,
				   const struct volume_answer *v, struct errmsg *msg);
/* Checks the folder that a volume has left on this host, before --folders=swarm copies the bind's
 * data from the host that has it now. Returns ERR_EXISTS with msg if the folder here has an edit
 * that is not among the release's files, else 0. */
[[nodiscard]] int left_edits_check_adoption(const struct release_plan *r,
					    const struct bind_root *root, struct errmsg *msg);
/* For `start` and `restart`: checks the folders of these services (const struct service *), and
 * prints an error for each edit. Returns the exit status. */
[[nodiscard]] int left_edits_report(struct project *p, const struct list *services);
#endif
