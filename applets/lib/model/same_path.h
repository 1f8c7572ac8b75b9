/* same_path.h - decides if a path means the same file in a node's container and on its host. Pure.
 *
 * The engine interprets each path on the host. So swarmbox may use a path that tasks mount only if
 * its container has the host's file at that path. The container and the host each follow their own
 * symbolic links. A missing file is the same in both views if creating it in one would create it in
 * the other.
 */
#ifndef SB_MODEL_SAME_PATH_H
#define SB_MODEL_SAME_PATH_H
#include <stdbool.h>
#include <stdint.h>
#include "base/arena.h"
#include "base/err.h"

/* Where the container has the host's root, and the option of `docker run` for that. */
#define SAME_PATH_HOST	      "/host"
#define SAME_PATH_HOST_OPTION "-v /:" SAME_PATH_HOST ":ro"

enum { SAME_PATH_LINKS_MAX = 40 }; /* in one path, as in Linux; a further link counts as missing */

struct same_path_file {
	uint64_t device, inode;
	const char *link; /* the target of a symbolic link; else NULL */
};

struct same_path_views {
	struct arena *arena;
	/* Describes a file of the container as lstat does, in `a`. Returns false if it cannot. */
	bool (*look)(struct arena *a, const char *path, struct same_path_file *out);
	bool has_host; /* SAME_PATH_HOST is mounted */
};

/* Compares what an absolute path means in the container and on the host. Returns 0 if it is the
 * same file. Returns ERR_UNSUPPORTED if it differs, or ERR_AMBIGUOUS if the container has a file or
 * a mount there, but lacks the host's root. After an error, *option is the missing option of
 * `docker run`, in the arena. */
[[nodiscard]] int same_path_compare(const struct same_path_views *v, const char *path,
				    const char **option);
/* Puts the refusal for an error of same_path_compare into msg, which may be NULL. Returns err. */
int same_path_explain(int err, const char *path, const char *option, struct errmsg *msg);
/* Describes the host's file at an absolute path. Returns false if the host lacks it. Needs
 * has_host. */
[[nodiscard]] bool same_path_find_on_host(const struct same_path_views *v, const char *path,
					  struct same_path_file *out);
#endif
