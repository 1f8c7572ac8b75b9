/* nested.h - finds what else a persistent folder contains: other folders, and release files. Pure.
 *
 * A project that widens or narrows a bind has two folders, one within the other. Each has its own
 * home, so after a move, the inner folder's data exists twice.
 */
#ifndef SB_APPLETS_MANAGER_MOUNTS_NESTED_H
#define SB_APPLETS_MANAGER_MOUNTS_NESTED_H
#include "applets/manager/state/state.h"

/* Returns true for two folders of which the first lies below the second. */
bool nested_is_within(const struct volume *inner, const struct volume *outer);
/* `tie` is a host path that tasks need, but keep no data in. Returns a folder inside that path
 * which a move would leave behind: the folder is not in `moving`, and the path has no other files
 * on its node. Otherwise returns NULL, also if `tie` is an ordinary volume that has a home. */
const struct volume *nested_left_behind(const struct state *s, const struct volume *tie,
					const struct strings *moving);
/* Returns another folder within or around v that has valid data on that node, or NULL. */
const struct volume *nested_overlap(const struct state *s, const struct volume *v,
				    const char *node_id);
/* Returns a folder inside v whose valid data is on that node, and would be replaced if v moved
 * there; or NULL. */
const struct volume *nested_tenant(const struct state *s, const struct volume *v,
				   const char *node_id);
/* Returns a folder around v that has moved from v's home to that node and taken v's files along, or
 * NULL. */
const struct volume *nested_carrier(const struct state *s, const struct volume *v,
				    const char *node_id);
/* Returns a folder of the same project with newer data of v on another node, or NULL. v may be
 * NULL. */
const struct volume *nested_newer(const struct state *s, const struct volume *v);
/* Returns true if a release has files in the folder with that key (model/persistent.h); false for
 * NULL. */
bool nested_has_release_files(struct arena *a, const struct state *s, const char *key);
#endif
