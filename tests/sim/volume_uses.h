/* volume_uses.h - which services use a volume's name, and with which settings. Pure. */
#ifndef SB_SIM_VOLUME_USES_H
#define SB_SIM_VOLUME_USES_H
#include "applets/manager/state/mounted.h"

struct volume_uses {
	int count;
	int is_free, may_wait, is_copied, is_fenced; /* for one of them */
};

/* Returns 1 if the swarm lets tasks leave their volumes. */
int volume_uses_may_leave(const struct state *state);
struct volume_uses volume_uses_find(const struct state *state, const char *name);
#endif
