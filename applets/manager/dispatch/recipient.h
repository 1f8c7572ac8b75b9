/* recipient.h - what the leader remembers about one node's session. Private to assignments.c and
 * recipient.c. Pure. */
#ifndef SB_APPLETS_MANAGER_DISPATCH_RECIPIENT_H
#define SB_APPLETS_MANAGER_DISPATCH_RECIPIENT_H
#include "applets/manager/dispatch/assignments.h"
#include "applets/lib/model/session.h"

/* If another manager leads by now, our state may lack a node that it has added, or tasks that it
 * has assigned. So a removal, and a session's first orders, wait for a proof. */
enum doubt {
	DOUBT_NONE,
	DOUBT_NEW,	/* needs proof that this manager still leads */
	DOUBT_ASKED,	/* the caller has requested the proof */
	DOUBT_ENDED,	/* proved: what the state lacks now was removed */
};

struct recipient {
	struct address session;
	char node_id[ID_LEN + 1];
	struct recipient *next_due;
	struct recipient **due;	/* the pointer to this session in the list of due sessions; NULL =
				 * not in the list */
	int is_left_out;	/* in neither the list nor the map of nodes */
	int node_due;		/* the node's role or certificate may need a change */
	int is_described;	/* see assignments_described */
	enum doubt doubt;
	uint64_t version;	/* of the last message */
	int complete_due;
	int transfers_due;
	int more_due;		/* the last message was full, so another one must follow, even if
				 * empty */
	uint64_t netmap_version;	/* the version sent last; 0 = none */
	/* The netmap's. FOR_CHECK: with checks_both_paths, whose end the node must learn, too. */
	enum { LIST_NONE, LIST_SENT, LIST_SENT_FOR_CHECK, LIST_HELD_BACK } node_list;
	struct map tasks;	/* task id -> struct told */
	int is_doubted;		/* silent since its node has opened another session */
	struct map pids;	/* task id -> its last reported process, also before it is told */
	struct map dirty;	/* ids of tasks that may have changed */
	struct map networks;	/* network id -> number of the agent's tasks that use it */
	struct map entries;	/* ids of the networks that it needs even without a task */
	struct map lost_networks;	/* ids of networks that were removed from the state */
	struct map payloads;	/* id of a secret or config -> number of the agent's tasks that use
				 * it */
};

void recipient_send(const struct recipient *s, const struct session_order *order,
		    struct effects *fx);
/* Returns 1 if a worker without a leader listens for a call. */
int recipient_follows(const struct state *state);
/* Tells the node its role, the managers and what its certificate needs, if that is due. Returns 0;
 * -1: the node was removed; 1: not known yet. */
int recipient_tell_role(struct assignments *d, struct recipient *s, const struct state *state,
			struct effects *fx);
#endif
