/* task_files.h - writes tasks' secrets and configs as files, which their containers mount. I/O.
 *
 * A task's files are RUN_DIR/tasks/TASK-ID/0, 1, ..., in the order of its spec: secrets, then
 * configs. RUN_DIR/tasks is in memory from the daemon's start (memory_folder.h); where it cannot
 * be, secrets are refused. On a host with SELinux, the files get the type that containers use.
 *
 * That type is `container_file_t`, without a category. The files' folder is closed to containers,
 * so each container reaches only the files that it mounts.
 */
#ifndef SB_APPLETS_DAEMON_WORKING_TASK_FILES_H
#define SB_APPLETS_DAEMON_WORKING_TASK_FILES_H
#include "applets/daemon/transfer/job/owners.h"
#include "base/buf.h"
#include "base/err.h"
#include "applets/lib/step/step.h"

/* Carries out EFFECT_TASK_FILES: writes the files, or removes them if there are none. 0, or an
 * error with a msg that names the path; then none of the files exists. Wipes the contents in x. */
int task_files_apply(const char *run_dir, const struct effect_task_files *x,
		     const struct owners *owners, struct errmsg *msg);
/* Keeps lb's secrets (lib/routes/keyring.h) beside those of the tasks. Returns 1 if they have
 * changed, else 0, or an error with msg. */
int task_files_keyring(const char *run_dir, struct slice keyring, struct errmsg *msg);
/* Prepares the folder for the next function, once, before lb starts. */
void task_files_start_shared(const char *netmap, const char *engine_path);
/* Copies these secrets, except the ACME account's key, into the folder of the lb that serves this
 * netmap (io/helper.h). Same results. */
int task_files_share_keyring(const char *run_dir, const char *netmap, struct errmsg *msg);
/* Removes that copy. */
void task_files_remove_shared(const char *netmap);
/* Appends the ids of all tasks that have files, each ended by a line break. */
void task_files_list(const char *run_dir, struct buf *ids);
/* Removes the files of all tasks: the node has left the swarm. */
void task_files_remove_all(const char *run_dir);
#endif
