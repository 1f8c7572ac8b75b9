/* duplicate_sessions.h - decides between two sessions of one node. Pure.
 *
 * A second session comes from a host that has rebooted or changed its address, or from a clone.
 * Hardware, names and addresses cannot tell these apart. But an agent has one session at a time: if
 * the first session answers a probe that was sent after the second began, there are two agents.
 * Until then the second waits, and gets nothing. A session with WAITING_ADDRESS never wins.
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
	DUPLICATES_MAX = 1000, /* each step looks at all; further agents must connect again */
	DUPLICATE_NAME_MAX = 64, /* of a Linux host */
};

enum duplicate_stage {
	DUPLICATE_WAITING,
	DUPLICATE_REFUSED, /* the node has answered; but this session may have ended long ago */
	DUPLICATE_CLONE, /* both have answered, or its agent knows that it is a clone */
};

/* A session that the leader does not serve. */
struct duplicate_session {
	struct address at;
	char node_id[ID_LEN + 1];
	struct ip address;
	char hostname[DUPLICATE_NAME_MAX + 1]; /* "": not reported yet */
	enum duplicate_stage stage;
	struct address probed; /* the node's session; id 0: it had none */
	uint64_t probe, until_ms;
};

/* Zeroed at first. */
struct duplicate_sessions {
	struct map all; /* read: struct address -> struct duplicate_session */
	uint64_t probes;
};

/* Adds a copy of the duplicate, and sends the probe. ERR_LIMIT: DUPLICATES_MAX. */
[[nodiscard]] int duplicate_sessions_add(struct duplicate_sessions *r,
					 const struct duplicate_session *duplicate,
					 struct effects *fx);
/* Returns the duplicate, borrowed until duplicate_sessions_forget; or NULL. */
struct duplicate_session *duplicate_sessions_find(const struct duplicate_sessions *r,
						  struct address at);
/* To be called when a session, duplicate or not, ends or is no longer served. */
void duplicate_sessions_forget(struct duplicate_sessions *r, struct address at);
/* Takes the report of any session. */
void duplicate_sessions_report(struct duplicate_sessions *r, struct address from,
			       const struct session_report *report, struct effects *fx);
/* Returns the waiting duplicate with the earliest until_ms, at which it wins; or NULL. */
const struct duplicate_session *duplicate_sessions_next(const struct duplicate_sessions *r);
#endif
