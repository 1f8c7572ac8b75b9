/* release_sync.h - brings a release's files, and a checkout's data, to the own folder. Pure.
 *
 * The problem. Tasks, or an operator, may have changed a file on the node since the last `up`. And
 * a release that fails must not leave its files beside the old containers.
 *
 * The design. Each node gets one list, with the digest that each file had in the last release and
 * has in this one; add_root chooses the entries. The node compares these with its disk
 * (model/release.h). It gets the list twice: first it only names conflicts and the files that it
 * lacks, before anything is built or changed; then it gets those files, and writes them. If the
 * deploy fails after that, the node takes them back (model/tracked.h).
 *
 * Errors are as in project/project.h. docs/reference/mounts.md has the rules that users see.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_DATA_RELEASE_SYNC_H
#define SB_APPLETS_STACK_COMPOSE_DATA_RELEASE_SYNC_H
#include "applets/stack/compose/data/release_plan.h"

/* Asks the nodes whether they can take the files, and so gives new roots a node. Changes no
 * file. tasks: struct task, the project's newest. */
[[nodiscard]] int release_sync_check(struct release_plan *r, const struct list *tasks,
				     struct errmsg *msg);
/* Sends them. For data to adopt, it first stops its services; the deploy starts them again. */
[[nodiscard]] int release_sync_run(struct release_plan *r, struct errmsg *msg);
/* After release_sync_run or the deploy has failed: starts those services, and gives the writable
 * folders the files of the services as they are now. */
void release_sync_give_up(struct release_plan *r);
/* Returns 1 if that would change what running tasks see. */
int release_sync_is_visible(const struct release_plan *r);
#endif
