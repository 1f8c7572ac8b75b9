/* folders.h - presents a user's folder (model/persistent.h) to the jobs as if it were a volume.
 * I/O.
 *
 * DATA/folders/ID contains the files `name` and `disk`, the mark, and `_data`, a symbolic link to
 * the folder or single file. A tie (a host path that tasks need, but keep no data in) has an empty
 * directory instead, so that it moves without content. Nothing here deletes a user's file, or
 * writes into the folder. Errors end the job.
 *
 * If a folder differs on the disk of its last start, only the user can have replaced it. On any
 * other disk, the data may merely be unmounted.
 *
 * A task starts on a replaced folder or file once no container runs on that path, and no file has
 * changed for 3 seconds.
 *
 * If the folder is missing or empty, a running task keeps running, and `health` warns. With a copy,
 * or a setting that ends the waiting, the task stops at once. If the path leads to another disk,
 * the task waits even after `compose down`.
 *
 * A container's own mount (job/container_mounts.h) replaces nothing: the folder under it keeps its
 * identity.
 *
 * A folder inside another folder that is copied with it has no content of its own to unpack. It
 * arrives with the outer folder, and then only gets its mark.
 *
 * docs/reference/volumes.md has the rules that users see.
 */
#ifndef SB_APPLETS_TRANSFER_FOLDERS_H
#define SB_APPLETS_TRANSFER_FOLDERS_H
#include "applets/daemon/transfer/volumes/job_volumes.h"

struct session_holding;

/* Prepares `volumes` for the other functions. Each job must call it first. */
void folders_begin(struct job_volumes *volumes);
/* Returns the path DATA/folders/ID/_data, the link that stands for a user's folder (`place` in
 * job_volumes.h). It may not exist yet. */
const char *folders_place(struct job_volumes *volumes, const char *name);
/* Returns true if the node runs in a container that does not see this path of the host. */
bool folders_is_hidden(const char *path);
/* Returns the names of the users' folders that this node has seen or that the managers' order asks
 * for. */
struct strings folders_names(struct job_volumes *volumes);
/* Describes the user's folder `name` as a volume. If the node's container cannot see the folder,
 * the result has `unseen` set and no root, and counts as existing only if the node has seen the
 * folder before. */
struct job_volume folders_find(struct job_volumes *volumes, const char *name);
/* As job_check_path, for a folder or file that the job will replace. */
const char *folders_check_target(struct job_volumes *volumes, const char *path);
/* Returns why no new content could take the place of this folder or file, or NULL. */
[[nodiscard]] const char *folders_find_fixture(struct job_volumes *volumes, const char *path);
/* Records on which disk the folder is. Called when a task starts. */
void folders_note_disk(struct job_volumes *volumes, const char *name);
/* Returns true if the path now leads to another disk than the recorded one. For a folder that the
 * node's container cannot see, returns true if the host lacks it. */
bool folders_is_off_disk(struct job_volumes *volumes, const char *name);
/* Returns an enum tie_files, which says whether the volume or host path `name` has files. Call it
 * before the job is sandboxed. */
int folders_find_files(struct job_volumes *volumes, const char *name);
/* Returns true if the folder has no files, and had some on another disk at an earlier call.
 * Call it before the job is confined. */
bool folders_has_lost_disk(struct job_volumes *volumes, const char *path);
/* Fails if a host path that tasks need has had files and is now missing, because the engine would
 * create it empty. */
void folders_require_path(struct job_volumes *volumes, const char *name);
/* Returns another of the job's folders that contains the folder or host path `name`, or NULL. */
const char *folders_find_outer(struct job_volumes *volumes, const char *name);
/* Returns the folders of the order that are inside the path. */
struct strings folders_list_inner(struct job_volumes *volumes, const char *path);
/* Returns true if the folder exists inside its outer folder (folders_find_outer), and no link leads
 * out of the outer folder. */
bool folders_is_carried(struct job_volumes *volumes, const char *name);
/* Handles a folder that differs from the folder known to the managers by h's name. Records in h
 * whether the new folder is empty except for placeholders, or may succeed the former one. It may if
 * it has files, they have stopped changing, and no container runs on the former folder. */
void folders_judge_replacement(struct job_volumes *volumes, const struct job_volume *v,
			       struct session_holding *h);
/* Returns true if the managers know the path as a single file. */
bool folders_is_known_file(struct job_volumes *volumes, const char *name);
/* Prepares for a single file at that path. If the path is missing, it stays so: only the folders
 * above it are created, and the job then finds a volume without content. */
void folders_expect_file(struct job_volumes *volumes, const char *name);
/* Creates the folder if it is missing, with the SELinux label for containers. */
void folders_create(struct job_volumes *volumes, const char *name);
/* Removes the folder's record with its version counters, so that the node no longer reports the
 * folder. */
void folders_forget(struct job_volumes *volumes, const char *name);
#endif
