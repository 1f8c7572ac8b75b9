/* volume_alias.h - readable names for volumes that have no name of their own. Pure.
 *
 * The stored name of such a volume is a hash or a long path (model/persistent.h). Users see and
 * type its alias instead:
 *
 *	shop_db:/data		the anonymous volume that service shop_db mounts at /data
 *	shop_db.2:/data		the same for the second replica
 *	shop_db:/data~k3f9a1	an earlier volume of that place, such as before `up -V`
 *	shop:./uploads		the project's ./uploads, in swarmbox's own directory
 *
 * Aliases are computed from the services and the volumes' keys, so they also work after `down`.
 * They are never stored. Clients read them from `alias` of struct volume_answer. Results are in
 * `a`, or borrowed from the state or the arguments.
 */
#ifndef SB_APPLETS_MANAGER_MOUNTS_VOLUME_ALIAS_H
#define SB_APPLETS_MANAGER_MOUNTS_VOLUME_ALIAS_H
#include "applets/manager/state/state.h"

/* Returns the alias of the volume with this stored name, or the name itself if it has no alias.
 * volume_alias_resolve turns the result back into the name. */
const char *volume_alias_show(struct arena *a, const struct state *s, const char *name);
/* Returns the stored name for an alias, or `typed` itself if it is a stored name or matches
 * nothing. SERVICE:/path also finds a named volume or a folder that the service mounts there, and a
 * volume that no task has created yet. The stack's name may be omitted if the result is
 * unambiguous. */
const char *volume_alias_resolve(struct arena *a, const struct state *s, const char *typed);
/* Returns the message with each anonymous volume's name replaced by its alias, quoted for a shell.
 * The API calls this on outgoing messages, so stored reasons and nodes' errors are covered too.
 * Folders keep their paths, because messages ask operators to look there. s and text may be
 * NULL. */
const char *volume_alias_rewrite(struct arena *a, const struct state *s, const char *text);
/* Applies volume_alias_rewrite to each of several messages. */
struct strings volume_alias_rewrite_all(struct arena *a, const struct state *s,
					const struct strings *texts);
#endif
