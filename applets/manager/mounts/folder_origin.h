/* folder_origin.h - chooses the first home of folders, ties and anonymous volumes. Pure.
 *
 * A volume's home is the node that has its valid data. A tie is a host path that tasks need, but
 * keep no data in. Nodes report these kinds of volume only when asked (model/persistent.h), so
 * their first home is the node on which their service ran before.
 */
#ifndef SB_APPLETS_MANAGER_MOUNTS_FOLDER_ORIGIN_H
#define SB_APPLETS_MANAGER_MOUNTS_FOLDER_ORIGIN_H
#include "applets/manager/pass/pass.h"

/* Returns the id of the node that should be the home of a volume of s that has none, or NULL. */
const char *folder_origin_first_home(struct pass *pass, const struct service *s,
				     const struct volume *v);
/* Returns true if v is a tie (a host path without data), and its project has no folder with data.
 * The swarm may then forget v when the last service that mounts it is removed. */
bool folder_origin_is_spent(const struct state *s, const struct volume *v);
/* Returns true if v's project uses another folder for the same path now. */
bool folder_origin_is_superseded(const struct state *s, const struct volume *v);
/* Returns true if the folder's home was only a guess of the scheduler, and has turned out wrong: a
 * task was rejected there, or the caller's move has not found the folder (cannot_move). */
bool folder_origin_is_mistaken(struct pass *pass, const struct volume *v, int cannot_move);
#endif
