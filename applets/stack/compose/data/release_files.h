/* release_files.h - tells a release's files from data, and finds what has changed. Pure.
 *
 * The problem. One folder may have both: configuration that each `up` must bring, and data that
 * tasks write, which no `up` may overwrite.
 *
 * The design. A read-only bind belongs to the release as a whole. Of a writable one, only what git
 * tracks does. Without git, that is a single file, and what earlier releases have brought. A path
 * below any writable bind counts as writable. All else is data.
 *
 * A list of files maps each path of the project to its digest (model/release.h).
 * Errors are as in project/project.h.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_DATA_RELEASE_FILES_H
#define SB_APPLETS_STACK_COMPOSE_DATA_RELEASE_FILES_H
#include "applets/stack/compose/data/release_plan.h"

/* What the last release has had in the place of a Git LFS pointer. */
enum pointer_past { POINTER_IS_NEW, POINTER_IS_SAME, POINTER_REPLACES };

/* Judges such a pointer, which `up` would send. is_bound: a bind names the file itself, so tasks
 * read it. Returns 0 after a warning, or ERR_INVALID with msg. */
[[nodiscard]] int release_files_judge_pointer(struct cli *cli, const char *path,
					      enum pointer_past past, int is_bound,
					      struct errmsg *msg);
/* The user of a service, or else of its image. A name cannot be looked up outside the container. */
struct service_user {
	enum { SERVICE_USER_ROOT, SERVICE_USER_NUMBER, SERVICE_USER_NAME } kind;
	uint64_t uid, gid; /* of SERVICE_USER_NUMBER; the gid is 0 unless it is a number, too */
};

/* Returns the user of the root's service, to whom new files belong. */
struct service_user release_files_find_user(const struct bind_root *root);
/* Fills in the files of all roots that are used. */
void release_files_list(struct release_plan *r);
/* Returns those that lie within a path of the project; borrowed. */
struct labels release_files_within(struct arena *a, const struct labels *files, const char *path);
/* Returns the first file within the path that differs from the last `up`, or NULL. */
const char *release_files_find_change(const struct release_plan *r, const struct bind_root *root,
				      const char *path);
/* Returns the first file of data that this checkout has in the root, or NULL. since_s: only a
 * file that was written after that Unix time; 0: any. */
const char *release_files_find_data(const struct release_plan *r, const struct bind_root *root,
				    int64_t since_s);
/* Returns the digest of this host's file, which e describes; or NULL with msg. */
const char *release_files_hash(const struct project *p, const char *local,
			       const struct tar_entry *e, struct errmsg *msg);
/* Returns true if this host's file has that content. digest may be NULL. */
bool release_files_has_digest(const struct project *p, const char *local, const char *digest);
/* For a file (path -> digest) that has left the release: returns 1 if the checkout keeps it. */
int release_files_has_become_data(const struct project *p, const struct label *file);
/* Returns 1 if a folder of this host has nothing but what the last `up` brought for that path. */
int release_files_are_pristine(const struct release_plan *r, const char *folder, const char *path);
#endif
