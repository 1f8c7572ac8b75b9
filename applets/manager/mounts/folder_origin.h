/* origins.h - the first home of folders, ties and the engines' anonymous volumes. Pure.
 *
 * No node reports these unasked (model/kept.h), so they begin where their service has come from.
 */
#ifndef SB_APPLETS_MANAGER_VOLUMES_FACTS_ORIGINS_H
#define SB_APPLETS_MANAGER_VOLUMES_FACTS_ORIGINS_H
#include "applets/manager/pass/pass.h"

/* Returns the id of the node that should be the home of a volume of s that has none, or NULL. */
const char *origins_first_home(struct pass *turn, const struct service *s, const struct volume *v);
/* Returns 1 for a tie that may end with its last service, because its project has no folder. */
int origins_is_spent(const struct state *s, const struct volume *v);
/* Returns 1 if v's project uses another folder for the same path now. */
int origins_is_superseded(const struct state *s, const struct volume *v);
/* Returns 1 if the scheduler has guessed a folder's home, and a task or a move finds none. */
int origins_is_mistaken(struct pass *turn, const struct volume *v, int cannot_move);
#endif
