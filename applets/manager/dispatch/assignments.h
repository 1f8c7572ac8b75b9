/* assignments.h - tells each node what it must run and know. Pure.
 *
 * A new session gets everything, and then the differences. Nothing here changes the state.
 *
 *	assignments.c  the node's tasks, with their networks and secrets
 *	recipient.c    its role and certificate
 *	netmap.c       published ports, routes and names; see netmap.h
 *	transfers.c    its images and copies to send or fetch
 *	duplicate_sessions.c       which of two hosts is the node
 *	worker_calls.c where the leader is, if the node has no session
 *
 * This folder calls only volumes/, transfers/, backups/, network/, pass/, state/ and authority.h.
 */
#ifndef SB_APPLETS_MANAGER_DISPATCH_ASSIGNMENTS_H
#define SB_APPLETS_MANAGER_DISPATCH_ASSIGNMENTS_H
#include "applets/manager/dispatch/netmap.h"
#include "applets/manager/dispatch/duplicate_sessions.h"
#include "applets/manager/transfers/transfer_plan.h"
#include "applets/lib/step/step.h"

/*
 * The messages to the nodes' agents: struct session_order (model/session.h). The manager's table of
 * sessions (manager/sessions.c) holds a recipient for each session.
 */
struct recipient;

struct assignments {
	struct map nodes;	/* private: node id -> struct recipient */
	struct recipient *first_due, *last_due;	/* private: may need a message */
	struct strings manager_ids, managers;	/* private, in managers_arena */
	struct arena managers_arena;
	struct netmap_feed netmap;	/* read */
	struct transfer_plan transfers;
	struct duplicate_sessions rivals;
	int doubts;		/* read: call assignments_prove */
};

void transfers_note(struct transfer_plan *p, const struct change *change);
/* Computes d->transfers again, and names each node whose list differs. A new leader may need
 * several calls: is_due stays set until the last. */
void transfers_run(struct assignments *d, const struct state *s,
		   void (*changed)(struct assignments *d, struct slice node_id));

void assignments_init(struct assignments *d);
void assignments_done(struct assignments *d);
/* An agent has connected: the next assignments_run sends it everything. An older session of the
 * same node gets no more messages. Call assignments_down for each, which frees it, before
 * assignments_done. */
struct recipient *assignments_up(struct assignments *d, struct address session,
				 const char *node_id);
void assignments_down(struct assignments *d, struct recipient *s);
/* Returns the session of a node; id 0 = none. */
struct address assignments_session(const struct assignments *d, const char *node_id);
/* Returns the recipient of the node's session, or NULL. */
const struct recipient *assignments_find(const struct assignments *d, const char *node_id);
/* The agent has described its node. */
void assignments_described(struct recipient *s);
/* Returns 1 if it has done so in its current session, which shows that its engine has answered. */
int assignments_is_described(const struct assignments *d, const char *node_id);
/* Notes which processes the agent reports: a list of struct session_status. */
void assignments_confirm(struct recipient *s, const struct state *state,
			 const struct list *statuses);
/* Returns 1 if the task's node has reported the stored process in its current session, and that
 * session is not in doubt. d may be NULL. */
int assignments_is_confirmed(const struct assignments *d, const struct task *t);
/* The agent missed a message: sends everything again. */
void assignments_resync(struct assignments *d, struct recipient *s);
void assignments_note(struct assignments *d, const struct change *change);
/* Sets the current managers, which every node must know: their nodes' ids, and their addresses in
 * the same order. Copied. */
void assignments_managers(struct assignments *d, const struct strings *ids,
			  const struct strings *addresses);
/* Returns 1 if assignments_run has something to do. */
int assignments_is_due(const struct assignments *d);
/* Sends what changed since the last call, to some hundred sessions at most: EFFECT_SESSION_SEND. If
 * a session's node is neither in the state nor among the managers, it waits for assignments_proved
 * and then ends the session: EFFECT_SESSION_DROP. */
void assignments_run(struct assignments *d, const struct state *s, struct effects *fx);
/* Lets a new session wait for assignments_proved. Its node may come from a newer leader, and would
 * remove the tasks that our state lacks. */
void assignments_doubt(struct recipient *s);
/* The caller now asks the other managers whether this one still leads, for all waiting sessions. */
void assignments_prove(struct assignments *d);
/* This manager still leads, so its state has all that was added before assignments_prove. */
void assignments_proved(struct assignments *d);
#endif
