/* after_forget.h - the data with which tasks continue after `volume forget`. Pure.
 *
 * The command's answer promises it, and the set's next check carries it out.
 */
#ifndef SB_APPLETS_MANAGER_VOLUMES_AFTER_FORGET_H
#define SB_APPLETS_MANAGER_VOLUMES_AFTER_FORGET_H
#include "applets/manager/mounts/pinned.h"

/* At most one member is set. With none, the tasks begin empty. */
struct after_forget {
	const struct volume_holder *holder;
	const struct volume_copy *copy;
	int is_open; /* the operator must choose among several holders */
};

/* copy: that of v's set, or NULL. */
struct after_forget after_forget_find(const struct state *s, const struct volume *v,
				      const struct volume_copy *copy);
#endif
