/* record_stacks.h - the services in a node's netmap, each with its stack. Pure. */
#ifndef SB_APPLETS_WORKER_NETWORK_RECORD_STACKS_H
#define SB_APPLETS_WORKER_NETWORK_RECORD_STACKS_H
#include "applets/worker/network/data_plane.h"

/* Adds the id of each service that has a record. The value, allocated in a, is the name of the
 * service's stack, or the id if it has no stack. */
void record_stacks_list(const struct data_plane *d, struct arena *a, struct map *out);
#endif
