/* release_paths.h - the files below a project's own folder. I/O; an error ends the job.
 *
 * Each part of a path is opened by itself, and none may be a link.
 */
#ifndef SB_APPLETS_TRANSFER_RELEASE_PATHS_H
#define SB_APPLETS_TRANSFER_RELEASE_PATHS_H
#include <sys/stat.h>
#include "applets/daemon/transfer/job/job.h"
#include "applets/lib/model/release.h"

#define RELEASE_PATHS_PART ".swarmbox-part" /* a file on its way to another name */

/* Returns a descriptor of the path's parent folder, or -1 with errno. If `owner` is not NULL,
 * missing folders are created with that owner. */
[[nodiscard]] int release_paths_open_above(struct job *job, int top_fd, const char *path,
					   const struct release_entry *owner);
/* Returns the path's last part. */
const char *release_paths_name(const char *path);
/* Returns a descriptor for reading, or -1 with errno. */
[[nodiscard]] int release_paths_open(struct job *job, int top_fd, const char *path);
/* Returns the digest of what is at the path, and fills *st; NULL if nothing is there. */
const char *release_paths_look(struct job *job, int top_fd, const char *path, struct stat *st);
/* Returns the digest of an open file, and fills *st. */
const char *release_paths_hash(struct job *job, int fd, struct stat *st);
/* Creates a folder unless it exists. */
void release_paths_make_folder(struct job *job, int above_fd, const char *name,
			       const struct release_entry *owner);
/* Creates the project's folder (under PROJECTS_FOLDER) that contains an absolute path, unless it
 * exists. Its mode keeps the host's users out, because its files are readable for all containers.
 * Does nothing for other paths. */
void release_paths_make_top(struct job *job, const char *path);
/* Changes the owner of the file `name` to that of the entry. */
void release_paths_give(struct job *job, int above_fd, const char *name,
			const struct release_entry *owner);
/* Copies an open file with its owner and mode. The name must be free. */
void release_paths_copy(struct job *job, int from_fd, int above_fd, const char *name);
/* Copies a file or link of one folder to RELEASE_PATHS_PART in another. */
void release_paths_copy_part(struct job *job, int from_fd, const char *name, int to_fd);
#endif
