/* past_releases.h - remembers which files earlier releases have put into writable folders. Pure.
 *
 * The problem. A restore, an import or a failover replaces a folder's data. The folder then has the
 * files of some earlier release, and the next `up` would mistake these for edits on the host.
 *
 * The design. The record keeps the digests that each file had in past releases, and the version
 * counter that the data had when it last received a release. If that counter has changed, `up`
 * sends all files, and tells the node that it may overwrite a file with any of those digests.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_DATA_PAST_RELEASES_H
#define SB_APPLETS_STACK_COMPOSE_DATA_PAST_RELEASES_H
#include "applets/stack/compose/data/release_plan.h"

/* Returns true if a restore, an import or a failover has replaced the bound folder's data since the
 * last `up`. */
bool past_releases_is_replaced(const struct release_plan *r, const struct bind_root *root);
/* Notes in the record `to` that the bound folder's current data has received the release's
 * files. */
void past_releases_note_sync(const struct release_plan *r, const struct bind_root *root,
			     struct project_record *to);
/* Adds the files that this release changes or removes to to->earlier, with their old digests. */
void past_releases_note_files(const struct release_plan *r, const struct bind_root *root,
			      struct project_record *to);
/* Adds to `files` a mapping from each of the root's paths to its digests in the last and earlier
 * releases, separated by spaces. */
void past_releases_list(const struct release_plan *r, const struct bind_root *root,
			struct map *files);
#endif
