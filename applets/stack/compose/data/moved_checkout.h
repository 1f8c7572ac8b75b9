/* moved_checkout.h - recognises a project's folder after the user has renamed or moved it. Pure.
 *
 * The problem. A fresh clone, an older copy and the moved folder all look alike, and only the last
 * one has the project's data.
 *
 * The design. `up` stores the identity of each folder that the project has on this host: its inode
 * and its time of creation. A rename keeps both. A copy has another inode, and a clone that reuses
 * the inode of a deleted folder has another time. Device numbers change at a boot, so they are no
 * part of it. A file system without creation times gives no identity, and the user is asked.
 *
 * Editors replace a single file as a whole, so its identity is that of the folder around it.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_DATA_MOVED_CHECKOUT_H
#define SB_APPLETS_STACK_COMPOSE_DATA_MOVED_CHECKOUT_H
#include "applets/stack/compose/data/release_plan.h"

/* Adds the identities of this checkout's folders to r->next. Call it after they are created. */
void moved_checkout_note(struct release_plan *r);
/* Returns true if `local` is the same folder (by inode) that the record has for the key, and the
 * recorded path no longer leads to it. The recorded folder must be on this host. */
bool moved_checkout_is_here(const struct release_plan *r, const char *key, const char *local);
/* Waits until the node has reported that the folder of this name is gone. From then on, a rollback
 * keeps the new path. */
void moved_checkout_await_report(const struct release_plan *r, const char *name);
#endif
