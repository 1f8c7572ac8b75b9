/* successor.h - the data with which tasks continue after `volume forget`. Pure.
 *
 * The command's answer promises it, and the set's next check carries it out.
 */
#ifndef SB_APPLETS_MANAGER_VOLUMES_FACTS_SUCCESSOR_H
#define SB_APPLETS_MANAGER_VOLUMES_FACTS_SUCCESSOR_H
#include "applets/manager/volumes/facts/bound.h"

/* At most one member is set. With none, the tasks begin empty. */
struct successor {
	const struct volume_holder *holder;
	const struct volume_copy *copy;
	int is_open; /* the operator must choose among several holders */
};

/* copy: that of v's set, or NULL. */
struct successor successor_find(const struct state *s, const struct volume *v,
				const struct volume_copy *copy);
#endif
