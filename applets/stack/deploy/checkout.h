/* checkout.h - asks git about the folder that a deploy comes from. Pure.
 *
 * Git writes nothing to the checkout, prints nothing, and starts no file system monitor. A cli
 * without ask_program has no repositories. Folders are absolute; results are in the cli's arena.
 */
#ifndef SB_APPLETS_STACK_CHECKOUT_H
#define SB_APPLETS_STACK_CHECKOUT_H
#include "applets/lib/cli/cli.h"
#include "base/map.h"

struct checkout {
	const char *commit; /* HEAD's id in hexadecimal, or NULL */
	int is_modified; /* a tracked file of the repository differs from the commit */
	const char *remote; /* the remote `origin`, as from checkout_name_remote; or NULL */
};

/* Returns true if the folder, or one above it in this path, has a .git. It starts no program. Git
 * follows links first, so false rules a repository out only for a path without links. */
bool checkout_has_repository(struct cli *cli, const char *folder);
/* Returns the folder's path in its git repository, such as "/" or "/deploy", which may point into
 * the argument; or NULL if there is no repository. */
const char *checkout_find_subfolder(struct cli *cli, const char *folder);
/* Describes the folder's repository. *out is empty unless git tracks files in the folder. */
void checkout_read(struct cli *cli, const char *folder, struct checkout *out);
/*
 * Lists what git tracks below the folder, also in submodules: sorted, and relative to the folder.
 * A path may be missing on the disk, or be a link, or the folder of a submodule that is not
 * fetched. Returns 1; or 0 if the folder is in no repository, or git tracks nothing below it.
 * With msg: ERR_UNAVAILABLE (there is a .git, but git is missing or refuses), or ERR_LIMIT.
 */
[[nodiscard]] int checkout_list_tracked(struct cli *cli, const char *folder, struct strings *paths,
					struct errmsg *msg);
/* Returns true unless git says that this tracked path, relative to the folder, matches its index.
 * *answer caches git's list between calls, and starts as (NULL, 0). */
bool checkout_is_modified(struct cli *cli, const char *folder, const char *path,
			  struct slice *answer);
/* Returns true if checkout_is_modified is unreliable for the path: it is in a submodule, or has the
 * flag skip-worktree or assume-unchanged. `known` caches git's list between calls, and starts
 * empty. */
bool checkout_is_unwatched(struct cli *cli, const char *folder, const char *path,
			   struct map *known);
/*
 * Returns "host/path" for a remote's URL, without scheme, user, password, port, query and ".git";
 * "/path" for a local repository. Returns NULL if a part of the result could be a credential.
 */
const char *checkout_name_remote(struct arena *a, struct slice url);
#endif
