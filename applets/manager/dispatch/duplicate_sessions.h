/* duplicate_sessions.h - decides between two sessions of one node. Pure.
 *
 * A second session comes from a host that has rebooted or changed its address, or from a cloned
 * host (one with a copy of the node's disk). Hardware, names and addresses cannot tell these apart.
 * But an agent has one session at a time: if the first session answers a probe that was sent after
 * the second began, there are two agents. Until that is decided, the second session waits and
 * receives nothing. A session with WAITING_ADDRESS never replaces the first.
 *
 * docs/reference/nodes.md has the rules that users see.
 */
#ifndef SB_APPLETS_MANAGER_DISPATCH_DUPLICATE_SESSIONS_H
#define SB_APPLETS_MANAGER_DISPATCH_DUPLICATE_SESSIONS_H
#include "base/id.h"
#include "base/ip.h"
#include "applets/lib/model/session.h"
#include "applets/lib/step/step.h"

enum {
	/* Longer than an agent's pause between two attempts, and shorter than NODE_GRACE_MS. */
	DUPLICATE_WAIT_MS = 10000,
	/* Each step looks at all duplicates, so their number is limited. Further agents must
	 * reconnect. */
	DUPLICATES_MAX = 1000,
	DUPLICATE_NAME_MAX = 64, /* the longest hostname on Linux */
};

enum duplicate_stage {
	DUPLICATE_WAITING,
	/* the first session has answered the probe; the duplicate may have ended long ago */
	DUPLICATE_REFUSED,
	/* both sessions have answered, or the duplicate's agent has reported that it is a clone */
	DUPLICATE_CLONE,
};

/* A duplicate: a second session that claims to be a node. The leader sends it no tasks. */
struct duplicate_session {
	struct address at;
	char node_id[ID_LEN + 1];
	struct ip address;
	char hostname[DUPLICATE_NAME_MAX + 1]; /* "" until the agent has reported it */
	enum duplicate_stage stage;
	/* the node's first session; its id is 0 if the node had no session */
	struct address probed;
	uint64_t probe, until_ms;
};

/* Zeroed at first. */
struct duplicate_sessions {
	struct map all; /* callers may read it: struct address -> struct duplicate_session */
	uint64_t probes;
};

/* Adds a copy of the duplicate, and sends a probe to the node's first session to see whether its
 * agent is still alive. Returns ERR_LIMIT if there are DUPLICATES_MAX duplicates already. */
[[nodiscard]] int duplicate_sessions_add(struct duplicate_sessions *r,
					 const struct duplicate_session *duplicate,
					 struct effects *fx);
/* Returns the duplicate, borrowed until duplicate_sessions_forget; or NULL. */
struct duplicate_session *duplicate_sessions_find(const struct duplicate_sessions *r,
						  struct address at);
/* Removes a session from the bookkeeping. Call it when any session, duplicate or not, ends or is no
 * longer served. */
void duplicate_sessions_forget(struct duplicate_sessions *r, struct address at);
/* Processes a report from any session, which may be the answer to a probe. */
void duplicate_sessions_report(struct duplicate_sessions *r, struct address from,
			       const struct session_report *report, struct effects *fx);
/* Returns the waiting duplicate with the earliest until_ms, or NULL. At that time, it replaces the
 * node's first session. */
const struct duplicate_session *duplicate_sessions_next(const struct duplicate_sessions *r);
#endif
