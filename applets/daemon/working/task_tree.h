/* task_tree.h - the tree and the links of a task's projected files (model/projected.h). I/O. */
#ifndef SB_APPLETS_DAEMON_WORKING_TASK_TREE_H
#define SB_APPLETS_DAEMON_WORKING_TASK_TREE_H
#include "applets/daemon/transfer/job/owners.h"
#include "base/err.h"
#include "applets/lib/step/step.h"

/* Moves the numbered files in the task's folder to their places, and links each bind to its copy.
 * 0, or an error with a msg that names the path. */
[[nodiscard]] int task_tree_build(const char *folder, const struct effect_task_files *x,
				  const struct owners *owners, struct errmsg *msg);
/* Removes the tree from a task's folder, if there is any. Follows no link. */
void task_tree_remove(const char *folder);
#endif
