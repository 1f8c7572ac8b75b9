/* sealed.h - whether the swarm is a sealed drill (manager/backups/drill_seal.h). Pure. */
#ifndef SB_APPLETS_MANAGER_STATE_SEALED_H
#define SB_APPLETS_MANAGER_STATE_SEALED_H
#include "applets/manager/state/state.h"

enum { SEALED_LEVEL = 8 }; /* a node of a lower level would not apply the seal */

static inline bool sealed_is_swarm(const struct state *s)
{
	return state_cluster(s) && state_cluster(s)->is_sealed;
}

/* Marks a task of a sealed recovery drill (manager/backups/drill_seal.h), so that it starts only on
 * a node that is new enough to apply the drill's restrictions. */
static inline void sealed_mark_task(struct task *t)
{
	t->is_sealed = 1;
	t->level = t->level > SEALED_LEVEL ? t->level : SEALED_LEVEL;
}
#endif
