/* release_sync.h - sends a release's files, and a checkout's data, to the nodes. Pure.
 *
 * The problem. Tasks, or an operator, may have changed a file in the project's own folder since the
 * last `up`. And a release that fails must not leave its files beside the old containers.
 *
 * The design. Each node gets one list, with the digest that each file had in the last release and
 * has in this one; add_root chooses the entries. The node compares these with its disk
 * (model/release.h). It gets the list twice. The first time, before anything is built or changed,
 * it only reports conflicts and the files that it lacks. The second time, it receives those files,
 * and writes them. If the deploy fails after that, the node restores the previous files
 * (model/tracked.h).
 *
 * Errors are as in project/project.h. docs/reference/mounts.md has the rules that users see.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_DATA_RELEASE_SYNC_H
#define SB_APPLETS_STACK_COMPOSE_DATA_RELEASE_SYNC_H
#include "applets/stack/compose/data/release_plan.h"

/* Asks the nodes whether they can write the release's files, and assigns a node to each newly bound
 * path. Changes no file. `tasks` lists the project's newest struct task. */
[[nodiscard]] int release_sync_check(struct release_plan *r, const struct list *tasks,
				     struct errmsg *msg);
/* Sends the release's files to the nodes. If data is copied from a checkout into the project's
 * folder on the hosts, its services are stopped first; the deploy starts them again. */
[[nodiscard]] int release_sync_run(struct release_plan *r, struct errmsg *msg);
/* Cleans up after release_sync_run or the deploy has failed: starts the services that were stopped,
 * and restores the files that match the current services in the writable folders. */
void release_sync_give_up(struct release_plan *r);
/* Returns true if release_sync_run would change what running tasks see. */
bool release_sync_is_visible(const struct release_plan *r);
#endif
