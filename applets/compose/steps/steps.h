/* steps.h - steps of `up` that only it calls. Pure. Results and errors are as in private.h. */
#ifndef SB_COMPOSE_STEPS_STEPS_H
#define SB_COMPOSE_STEPS_STEPS_H
#include "applets/compose/private.h"

enum {
	/* What travels is kept in the memory of every manager, and each file is a mount. */
	BINDS_FILES_MAX = 256,
	BINDS_BYTES_MAX = 4 << 20,
};
/* Turns read-only binds into secrets. The members' lists of binds keep the others. */
void travel_prepare(struct project *p, const struct host *host);
/* Says which of the chosen members' binds are copies. */
void travel_tell(const struct project *p, const struct host *host);

/* Gives the containers that Docker's Compose has for the project on the manager. ERR_IN_USE: one of
 * them runs. */
int takeover_find(struct project *p, const struct host *host, const struct json **containers,
		  struct errmsg *msg);
/* Remove what Docker's Compose has left: before the deploy its networks, whose names the swarm
 * needs, and after it the chosen members' containers. No volume is removed. */
int takeover_remove_networks(struct project *p, struct errmsg *msg);
void takeover_remove_containers(struct project *p, const struct json *containers);
#endif
