/* record_spaces.h - lists the request log spaces of the services in a node's netmap. Pure.
 *
 * A "space" is a group of request logs that have one size limit and are deleted together. */
#ifndef SB_APPLETS_WORKER_NETWORK_RECORD_SPACES_H
#define SB_APPLETS_WORKER_NETWORK_RECORD_SPACES_H
#include "applets/worker/network/data_plane.h"

/* Adds the request log space (routes/request_log.h) of each service in the netmap to `out`, as a
 * key without a value. */
void record_spaces_list(const struct data_plane *d, struct map *out);
#endif
