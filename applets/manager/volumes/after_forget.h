/* after_forget.h - the data with which tasks continue after `volume forget`. Pure.
 *
 * A holder is a host with data under the volume's name, and the home is the holder whose data is
 * valid. The command's answer announces this choice, and the leader's next check of the volume
 * carries it out (set/homes.c).
 */
#ifndef SB_APPLETS_MANAGER_VOLUMES_AFTER_FORGET_H
#define SB_APPLETS_MANAGER_VOLUMES_AFTER_FORGET_H
#include "applets/manager/state/state.h"
#include "applets/lib/model/volume.h"

/* The first of these that applies is chosen. */
enum after_forget_kind {
	AFTER_FORGET_UNDECIDED, /* the operator must choose among several hosts' data */
	AFTER_FORGET_CHOSEN_HOLDER, /* the only host whose data may be the newest */
	/* the previous home node, if the new one has not unpacked the data */
	AFTER_FORGET_FORMER_HOME,
	AFTER_FORGET_COPY,
	AFTER_FORGET_REPLICAS_DATA, /* what tasks with a volume on each node have written */
	AFTER_FORGET_EMPTY,
};

struct after_forget {
	enum after_forget_kind kind;
	/* only for CHOSEN_HOLDER, FORMER_HOME and REPLICAS_DATA */
	const struct volume_holder *holder;
	const struct volume_copy *copy; /* only for AFTER_FORGET_COPY */
};

/* Chooses the data for v. `copy` is the failover copy that includes v, or nullptr. The result
 * borrows from v and the copy. */
struct after_forget after_forget_find(const struct state *s, const struct volume *v,
				      const struct volume_copy *copy);
#endif
