/* past_releases.h - what earlier releases have brought to writable folders. Pure.
 *
 * The problem. A restore, an import or a failover replaces a folder's data. The folder then has the
 * files of some earlier release, and the next `up` would take these for edits on the host.
 *
 * The design. The record keeps the digests that past releases had for each file, and the
 * generation of the data that has last got a release. If that generation has changed, `up` sends
 * all files, and tells the node that it may overwrite any of those digests.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_DATA_PAST_RELEASES_H
#define SB_APPLETS_STACK_COMPOSE_DATA_PAST_RELEASES_H
#include "applets/stack/compose/data/release_plan.h"

/* Returns 1 if the root's data was replaced after the last `up`. */
int past_releases_is_replaced(const struct release_plan *r, const struct bind_root *root);
/* Notes in `to` that the root's present data has the release's files. */
void past_releases_note_sync(const struct release_plan *r, const struct bind_root *root,
			     struct project_record *to);
/* Adds the files of `to` that this release changes or removes to its earlier files. */
void past_releases_note_files(const struct release_plan *r, const struct bind_root *root,
			      struct project_record *to);
/* Adds path -> digests, with blanks, for the root's files in the last and earlier releases. */
void past_releases_list(const struct release_plan *r, const struct bind_root *root,
			struct map *files);
#endif
