/* record_spaces.h - the spaces of the request log that a node's netmap uses. Pure. */
#ifndef SB_APPLETS_WORKER_NETWORK_RECORD_SPACES_H
#define SB_APPLETS_WORKER_NETWORK_RECORD_SPACES_H
#include "applets/worker/network/data_plane.h"

/* Adds the space of each record (routes/request_log.h), without a value. */
void record_spaces_list(const struct data_plane *d, struct map *out);
#endif
