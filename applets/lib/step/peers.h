/* peers.h - events and effects of the connections between managers. Pure. */
#ifndef SB_STEP_PEERS_H
#define SB_STEP_PEERS_H
#include "base/slice.h"
#include "applets/lib/step/address.h"

struct event_peer_up {		/* connected */
	uint64_t id;
	struct slice node_id;	/* from its certificate */
	uint64_t certified;	/* log index in its certificate
				 * (applets/manager/authority.h) */
};

struct event_peer_down {	/* the connection ended or failed */
	uint64_t id;
	int is_silent;		/* because the other host's kernel stopped answering */
};

struct event_peer_message {
	uint64_t id;
	struct slice body;
};

struct event_removed {		/* the answer to EFFECT_ASK_REMOVED, if it is yes */
	uint64_t certified;	/* of the manager that says so, as in struct event_peer_up */
};

struct effect_peers {		/* the other managers to connect to; replaces the previous list */
	const struct manager_address *managers;
	uint32_t count;
	int is_known;		/* 0: the log does not tell yet who they are */
};

struct effect_peer_dial {	/* connect to the manager at this address, whatever its id */
	struct slice address;	/* ADDRESS:PORT */
};

struct effect_peer_drop {	/* close the connection */
	uint64_t id;
};

struct effect_peer_send {	/* discarded if there is no connection */
	uint64_t id;
	struct slice body;
};

/* Ask a node whether it is a manager of a swarm that has removed this node. */
struct effect_ask_removed {
	struct slice address;	/* "ADDRESS:PORT" */
};

enum { LEADER_CALLS_MAX = 16 };	/* in one step: each may cost a handshake */

/* Tell a worker this manager's address. No answer: the worker opens a session, if it has none. */
struct effect_call_worker {
	struct slice address;	/* "ADDRESS:PORT" of the worker */
};
#endif
