/* worker_calls.h - the leader calls the workers that have no session, which may not know its
 * address. Pure.
 *
 * For that, a worker without a leader listens at port 2377.
 *
 * docs/reference/nodes.md has the rules that users see.
 */
#ifndef SB_APPLETS_MANAGER_DISPATCH_WORKER_CALLS_H
#define SB_APPLETS_MANAGER_DISPATCH_WORKER_CALLS_H
#include "applets/manager/dispatch/assignments.h"

/* Zeroed at the start of a leadership. */
struct worker_calls {
	/* callers may read it: the time of the next calls, or 0 if every node has a session */
	uint64_t due_ms;
	uint64_t rounds; /* the number of completed rounds over all nodes */
	char next[ID_LEN + 1]; /* the round continues with this node */
};

/* Adds an EFFECT_CALL_WORKER for each call that is due. */
void worker_calls_run(struct worker_calls *c, const struct assignments *d, const struct state *s,
		      uint64_t now_ms, struct effects *fx);
#endif
