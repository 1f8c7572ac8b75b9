/* new_swarm.h - the first objects of a new swarm. Pure. */
#ifndef SB_APPLETS_MANAGER_NEW_SWARM_H
#define SB_APPLETS_MANAGER_NEW_SWARM_H
#include "applets/manager/config.h"
#include "applets/manager/state/state.h"
#include "base/rng.h"

/* Writes the cluster, with its initial labels, and the ingress network. */
void new_swarm_write(const struct manager_config *config, const struct state *s, struct rng *rng,
		     struct arena *arena, struct txn *txn);
#endif
