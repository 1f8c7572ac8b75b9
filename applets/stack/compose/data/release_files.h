/* release_files.h - tells a release's files from data, and finds what has changed. Pure.
 *
 * The problem. One folder may have both: configuration that each `up` must deliver, and data that
 * tasks write, which no `up` may overwrite.
 *
 * The design. A read-only bind belongs to the release as a whole. In a writable bind, only the
 * files that git tracks belong to it. Without git, a bind of a single file does, and so do the
 * files that earlier releases have delivered. A path below any writable bind is treated as
 * writable. Everything else is data.
 *
 * Writable files get the modes 644 and 755, but a private file stays private, and a world-writable
 * path stays world-writable. If the compose file itself has such a mode, the user's umask is taken
 * to be the cause, and the usual modes apply.
 *
 * A list of files maps each path of the project to its digest (model/release.h). Errors are as in
 * project/project.h.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_DATA_RELEASE_FILES_H
#define SB_APPLETS_STACK_COMPOSE_DATA_RELEASE_FILES_H
#include "applets/stack/compose/data/release_plan.h"

/* How a Git LFS pointer compares with the file that the last release had at its path. */
enum pointer_past { POINTER_IS_NEW, POINTER_IS_SAME, POINTER_REPLACES };

/* Checks a Git LFS pointer that `up` would send instead of the real file. is_bound is true if the
 * file itself is a bind's source, so that tasks surely read it. Returns 0 after a warning, or
 * ERR_INVALID with msg. */
[[nodiscard]] int release_files_judge_pointer(struct cli *cli, const char *path,
					      enum pointer_past past, int is_bound,
					      struct errmsg *msg);
/* The user of a service, or else of its image. A user name cannot be resolved outside the
 * container. */
struct service_user {
	enum { SERVICE_USER_ROOT, SERVICE_USER_NUMBER, SERVICE_USER_NAME } kind;
	uint64_t uid, gid; /* for SERVICE_USER_NUMBER; gid is 0 unless the group is a number, too */
};

/* Returns the user of the service that binds this path. New files in the path belong to that
 * user. */
struct service_user release_files_find_user(const struct bind_root *root);
/* Lists the release's files for each bound path in r->roots that is in use. */
void release_files_list(struct release_plan *r);
/* Returns the entries of `files` inside a path of the project. The strings are borrowed. */
struct labels release_files_within(struct arena *a, const struct labels *files, const char *path);
/* Returns the first file within the path that differs from the last `up`, or NULL. */
const char *release_files_find_change(const struct release_plan *r, const struct bind_root *root,
				      const char *path);
/* Returns the first data file that this checkout has in the root, or NULL. If since_s is not 0,
 * only files written after that Unix time are considered. */
const char *release_files_find_data(const struct release_plan *r, const struct bind_root *root,
				    int64_t since_s);
/* Returns the digest of this host's file, which e describes; or NULL with msg. */
const char *release_files_hash(const struct project *p, const char *local,
			       const struct tar_entry *e, struct errmsg *msg);
/* Returns true if this host's file has that content. digest may be NULL. */
bool release_files_has_digest(const struct project *p, const char *local, const char *digest);
/* Returns true if a file (path -> digest) that is no longer part of the release still exists in the
 * checkout, and so is data now. */
bool release_files_has_become_data(const struct project *p, const struct label *file);
/* Returns true if a folder of this host has nothing but what the last `up` brought for that
 * path. */
bool release_files_are_pristine(const struct release_plan *r, const char *folder, const char *path);
#endif
