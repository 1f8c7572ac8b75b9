/* reports.h - the manager's own changes to the state, one transaction at a time. Pure.
 *
 * Reports of agents and decisions of the control loops go into one transaction, so that they never
 * race. No user's change is proposed between (manager.c); a transaction that is refused all the
 * same is written again from the newer state. */
#ifndef SB_APPLETS_MANAGER_REPORTS_REPORTS_H
#define SB_APPLETS_MANAGER_REPORTS_REPORTS_H
#include "applets/manager/api/api.h"
#include "applets/manager/manager.h"
#include "base/ip.h"
#include "applets/lib/model/session.h"

enum {
	/* Tasks whose status waits for a transaction: every task of the largest swarm. */
	TURN_STATUSES_MAX = 100000,
	/* Bytes of a description, a message or a status, as JSON. A host with a hundred plug-ins
	 * needs a tenth of this, and a transaction has room for it after its last change. */
	TURN_NEWS_MAX = 64 << 10,
	/* Users' containers that one node may put into networks, and the bytes of each as JSON. */
	TURN_ATTACHMENTS_MAX = 2000, TURN_ATTACHMENT_MAX = 4 << 10,
	/* From the end of a node's session until the node counts as down and its tasks go
	 * elsewhere: docker's three heartbeats of 5 s. An agent that was restarted, or whose
	 * manager was, is back long before, and its tasks stay. A longer heartbeat period in the
	 * node's or the swarm's settings extends this time. */
	NODE_GRACE_MS = 15000,
	/* So much more for a node that has announced the stop of its daemon: its tasks still work,
	 * but would be cut off if it counted as down. */
	NODE_STOPPED_MORE_MS = 105000,
	/* The same after the host has been silent for CHANNEL_SILENT_MS: if the network had only a
	 * short fault, the agent connects again within a second. */
	NODE_SILENT_GRACE_MS = 1300,
	/* An older node never becomes down. It keeps a deadline, as its host may join again. */
	NODE_OLDER_GRACE_MS = 3600 * 1000,
	/* Agents spread their new connections (AGENTS_SHAKE_MS): so many need one more second. */
	NODES_PER_GRACE_S = 250,
};

/* Maximum of a node's CPUs (in 10^-9) and of its memory (in bytes). The scheduler subtracts what
 * tasks reserve, and no sum of such amounts overflows an int64_t. */
#define TURN_RESOURCE_MAX (INT64_MAX / 4)

struct reports {
	const struct assignments *sessions;	/* private: which nodes have one */
	struct map statuses;	/* private: task id -> newest reported status, not yet in the log */
	struct map nodes;	/* private: node id -> struct node_news: what its session has said,
				 * and reports not yet in the log */
	struct map news;	/* private: ids of nodes with such reports */
	struct map attachments;	/* private: task id -> struct wanted_attachment, not yet in the
				 * log */
	struct map deadlines;	/* private: deadlines of nodes without a session -> the node */
	char waits_for[ID_LEN + 1];	/* private: node that the root's rotation waited for last */
};

/* Borrows sessions, which has every node's session before reports_session_begins. */
void reports_init(struct reports *t, const struct assignments *sessions);
void reports_done(struct reports *t);
/* We begin to lead: a node that counts as ready and has no session gets NODE_GRACE_MS to open
 * one. */
void reports_lead(struct reports *t, const struct state *s, uint64_t now_ms);
/* Limits reported times to the swarm's: a node's clock may be hours ahead, and updates wait for
 * some time after a task's start. Times before 1970 are invalid. */
void reports_limit_times(struct session_report *report, int64_t now_ns);
/* A report from a node's agent. Copied. ERR_DENIED: a status is of another node's task; ERR_LIMIT:
 * a part is over one of these limits; ERR_INVALID: an amount of CPU or memory is negative or over
 * TURN_RESOURCE_MAX, or an attachment is incomplete. The part with the error is ignored. */
int reports_report(struct reports *t, const struct state *s, const char *node_id,
		   const struct session_report *report);
/* A report from an older node (model/older.h). Only its description and its leaving count. */
void reports_older(struct reports *t, const struct state *s, const char *node_id,
		   const struct session_report *report, uint64_t now_ms);
/* A node's session begins or ends. A node has at most one. address: the address that its agent
 * connects from, so that no node can claim another's; 0 = not known. */
void reports_session_begins(struct reports *t, const char *node_id, struct ip address);
void reports_session_ends(struct reports *t, const struct state *s, const char *node_id,
			  uint64_t now_ms);
/* The host of a node without a session has stopped answering: shortens the node's grace period to
 * NODE_SILENT_GRACE_MS. The period stays long if the user or a large swarm has extended it, or
 * if most nodes are
 * missing: then the fault is more likely in the managers' network. */
void reports_silent(struct reports *t, const char *node_id, uint64_t now_ms);
/* The node's agent has connected, but must wait for its session: undoes reports_silent. */
void reports_heard(struct reports *t, const char *node_id);
/* The node leaves the swarm: it counts as down when its session ends. */
void reports_left(struct reports *t, const char *node_id, uint64_t now_ms);
/* When a node without a session will count as down if reports_write is called then; 0 = none. */
uint64_t reports_deadline_ms(const struct reports *t);
/*
 * Writes the next changes into view->txn: the first objects of a new swarm, the end of a root's
 * rotation, nodes, statuses, attachments of users' containers to networks.
 *
 * A node's object is made when it enrols; for our own node when its session begins; in a swarm
 * without an authority (tests) by its first report. A node is ready when it reports that its engine
 * answers, and it cannot take another node's hostname by reporting it. A manager that does not
 * answer loses its role when another voter has the same hostname and address: its host was set up
 * again.
 *
 * Reports stay noted until reports_settle. A status that is already in the state is not written
 * again.
 */
void reports_write(struct reports *t, const struct api_context *view,
		   const struct manager_config *config, uint64_t now_ms);
/* Forgets what the state s has taken up (or what concerns nothing in it). */
void reports_settle(struct reports *t, const struct api_context *view,
		    const struct manager_config *config, const struct state *s);
#endif
