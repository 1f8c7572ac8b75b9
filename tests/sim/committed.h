/* committed.h - a host's file raft/committed (daemon/store/committed.h), and what checks it.
 * Pure. */
#ifndef SB_SIM_COMMITTED_H
#define SB_SIM_COMMITTED_H
#include "applets/lib/step/step.h"

struct sim_committed {
	struct event_start content;
	uint64_t raft_id; /* the raft id stored in the file */
	int is_open; /* the process has got past its recovery */
	/* the last log index that the previous process had applied, and its raft id */
	uint64_t shown_index, shown_id;
};
#endif
