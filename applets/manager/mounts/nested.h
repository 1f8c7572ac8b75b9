/* nested.h - what else lies in a persistent folder: other folders, and a release's files. Pure.
 *
 * A project that widens or narrows a bind has two folders, one within the other. Each has its own
 * home, so after a move, the inner one's data exists twice.
 */
#ifndef SB_APPLETS_MANAGER_MOUNTS_NESTED_H
#define SB_APPLETS_MANAGER_MOUNTS_NESTED_H
#include "applets/manager/state/state.h"

/* Returns 1 for two folders of which the first lies below the second. */
int nested_is_within(const struct volume *inner, const struct volume *outer);
/* Returns a folder within a tie that has no other files at its home, unless that folder is among
 * the moving ones; else NULL, also for any other volume with a home. */
const struct volume *nested_left_behind(const struct state *s, const struct volume *tie,
					const struct strings *moving);
/* Returns another folder within or around v whose data on that node counts, or NULL. */
const struct volume *nested_overlap(const struct state *s, const struct volume *v,
				    const char *node_id);
/* Returns a folder whose present data v would displace on that node, or NULL. */
const struct volume *nested_tenant(const struct state *s, const struct volume *v,
				   const char *node_id);
/* Returns a folder around v that has left v's home for that node, with v's files; or NULL. */
const struct volume *nested_carrier(const struct state *s, const struct volume *v,
				    const char *node_id);
/* Returns a folder of the same project with newer data of v on another node, or NULL. v may be
 * NULL. */
const struct volume *nested_newer(const struct state *s, const struct volume *v);
/* Returns 1 if a release has files in the folder with that key (model/persistent.h); 0 for NULL. */
int nested_has_release_files(struct arena *a, const struct state *s, const char *key);
#endif
