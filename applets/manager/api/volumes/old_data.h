/* old_data.h - lists a volume's old data, and decides what a prune may delete. Pure.
 *
 * Old data is what a host has of a volume, although no task will use it: the content of a host that
 * is no longer the volume's home, and each content that a move, an import or a release has
 * replaced. A holder is the volume's record of one such host. A generation is a version number of
 * the volume's content.
 *
 * Old data is safe to delete only if the current data descends from all of it. The state shows
 * whether that holds for the old data's generation, and its node confirms that nothing has been
 * written there since (struct session_content). In case of doubt, the data is kept.
 *
 * docs/reference/volumes.md has the rules that users see.
 */
#ifndef SB_APPLETS_MANAGER_API_VOLUMES_OLD_DATA_H
#define SB_APPLETS_MANAGER_API_VOLUMES_OLD_DATA_H
#include "applets/manager/state/state.h"
#include "applets/manager/volumes/sizes.h"

enum old_data_safety {
	OLD_DATA_SAFE,
	OLD_DATA_DOOMED, /* its node has already been told to delete it */
	OLD_DATA_AWAY, /* its node is not ready */
	OLD_DATA_NEEDED, /* a move or a restore may have to return to it */
	OLD_DATA_IN_USE,
	OLD_DATA_LAST, /* the current data is unreachable or empty */
	OLD_DATA_UNMERGED, /* it may have writes that the present data lacks */
	OLD_DATA_CHANGED,
	OLD_DATA_CHECKOUT,
	OLD_DATA_UNKNOWN,
};

struct old_data {
	const struct volume_holder *holder;
	/* the path of a replaced content that the host has set aside (holder->displaced), or NULL
	 * for the volume itself on that host */
	const char *path;
	int64_t bytes; /* -1: not known */
	enum old_data_safety safety;
};

/* Returns the volume's old data on all nodes of the swarm: struct old_data, in a. */
struct list old_data_list(struct arena *a, const struct state *s, const struct sizes *sizes,
			  const struct volume *v);
/* Returns the old data in `all` that is on h's host and has that path, or NULL. */
const struct old_data *old_data_find(const struct list *all, const struct volume_holder *h,
				     const char *path);
/* Returns true if a prune may remove the volume from the engine of h's host. The removal also
 * deletes the replaced contents that are kept beside the volume, and the exited containers that
 * mount it. */
bool old_data_may_remove(struct arena *a, const struct state *s, const struct sizes *sizes,
			 const struct volume *v, const struct volume_holder *h);
/* Returns why a prune spares the data, as in "it is in use"; NULL for OLD_DATA_SAFE. */
const char *old_data_explain(const struct old_data *old);
/* Returns, in quotes and in a, the command that deletes data which a prune spares. Returns NULL if
 * no command would delete it now. */
const char *old_data_advise(struct arena *a, const struct state *s, const struct volume *v,
			    const struct old_data *old);
/* Returns true while a move, an import or a restore may have to return to the volume's old data. */
bool old_data_is_needed(const struct state *s, const struct volume *v);
#endif
