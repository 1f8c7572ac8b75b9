/* after_forget.h - the data with which tasks continue after `volume forget`. Pure.
 *
 * The command's answer announces this choice, and the set's next check carries it out
 * (set/homes.c).
 */
#ifndef SB_APPLETS_MANAGER_VOLUMES_AFTER_FORGET_H
#define SB_APPLETS_MANAGER_VOLUMES_AFTER_FORGET_H
#include "applets/manager/state/state.h"
#include "applets/lib/model/volume.h"

/* The first of these that applies is chosen. */
enum after_forget_kind {
	AFTER_FORGET_UNDECIDED, /* the operator must choose among several holders */
	AFTER_FORGET_CHOSEN_HOLDER, /* the only holder whose data may be the newest */
	AFTER_FORGET_FORMER_HOME, /* the home from before an unfinished arrival */
	AFTER_FORGET_COPY,
	AFTER_FORGET_REPLICAS_DATA, /* what tasks with a volume on each node have written */
	AFTER_FORGET_EMPTY,
};

struct after_forget {
	enum after_forget_kind kind;
	const struct volume_holder *holder; /* for the three kinds that name one, else nullptr */
	const struct volume_copy *copy; /* only for AFTER_FORGET_COPY */
};

/* Chooses the data for v. `copy` is the copy of v's set, or nullptr. The result borrows from v and
 * the copy. */
struct after_forget after_forget_find(const struct state *s, const struct volume *v,
				      const struct volume_copy *copy);
#endif
