/* sessions.h - events and effects of the sessions between managers and agents. Pure. */
#ifndef SB_STEP_SESSIONS_H
#define SB_STEP_SESSIONS_H
#include "base/slice.h"
#include "applets/lib/step/address.h"

struct event_session_up {
	uint64_t id;
	struct slice node_id;
	struct slice address;	/* for the manager: the address that the agent connects from;
				 * empty: it runs in the same process */
};

struct event_session_down {
	uint64_t id;
	int is_silent;		/* as in struct event_peer_down */
};

struct event_session_message {
	uint64_t id;
	struct slice body;	/* JSON (model/session.h) */
};

struct effect_session_send {
	struct address to;
	struct slice body;	/* JSON (model/session.h) */
};

enum session_end {
	SESSION_RESTART,	/* the agent opens a new session */
	SESSION_REMOVED,	/* the agent's node was removed from the swarm: tell the agent */
	SESSION_CLOSE,		/* close the agent's connection as well: its node opened another
				 * session, its report was invalid, or we have no leader for it */
};

struct effect_session_drop {
	struct address to;
	enum session_end end;
};
#endif
