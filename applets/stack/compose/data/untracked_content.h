/* untracked_content.h - sends a checkout's untracked content to a new bind, on request. Pure.
 *
 * The problem. In a writable bind, only the files that git tracks belong to a release. So a bind in
 * the project's own folder would start without an ignored configuration file. But the untracked
 * content may also be a developer's local database, which must not reach the swarm by accident.
 *
 * The design. The check of release_sync.h shows whether the node has the bind's path. If it does
 * not, and the checkout has untracked content there, the user chooses: on a terminal, or with
 * --untracked. A folder is sent as an import of its volume, and a single file with the release's
 * files, so each arrives whole or not at all. After that the path exists, and is data like any
 * other: no later command asks about it, or overwrites it.
 *
 * Errors are as in project/project.h.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_DATA_UNTRACKED_CONTENT_H
#define SB_APPLETS_STACK_COMPOSE_DATA_UNTRACKED_CONTENT_H
#include "applets/stack/compose/data/release_plan.h"

/* Returns the first file that git does not track in a bound path of this checkout, if the path is
 * stored in the project's folder on the hosts. Returns nullptr if there is no such content to
 * send. */
const char *untracked_content_find(const struct release_plan *r, const struct bind_root *root);
/* Decides for each bound path whether its untracked content is sent (`sends_untracked`), and warns
 * of content that is not. Call it after release_sync_check. Returns ERR_DENIED if the user has not
 * chosen. */
[[nodiscard]] int untracked_content_choose(struct release_plan *r, struct errmsg *msg);
/* Sets in *e the owner and mode that a file or folder inside the bound path gets on the node. */
void untracked_content_set_owner(const struct release_plan *r, const struct bind_root *root,
				 struct tar_entry *e);
/* Sends the content that git does not track in a bound folder, as an import into its volume. */
[[nodiscard]] int untracked_content_send_folder(struct release_plan *r,
						const struct bind_root *root, struct errmsg *msg);
#endif
