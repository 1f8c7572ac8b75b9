/* leaving.h - how a node leaves the swarm at its user's request. Pure.
 *
 * The node's agent removes its containers and networks, and reports `left`; then the data folder is
 * emptied, and the user gets the answer. A manager first leaves the other managers.
 *
 * docs/reference/nodes.md has the rules that users see.
 */
#ifndef SB_APPLETS_MANAGER_LEAVING_H
#define SB_APPLETS_MANAGER_LEAVING_H
#include "applets/lib/step/step.h"

enum { LEAVE_MS = 60000 };	/* for the agent; then the node leaves anyway */

struct session_report;

struct leaving {
	uint64_t request;	/* gets the answer */
	uint64_t deadline_ms;	/* 0 = not leaving */
	int ended;
};

/* Begins leaving, at the request ev, within limit_ms. Returns 0 and refuses the request if the node
 * is already leaving. */
int leaving_begin(struct leaving *l, const struct event *ev, uint64_t limit_ms, struct effects *fx);
/* Orders the agent to remove everything. */
void leaving_order(uint64_t session, struct effects *fx);
/* If the agent's report says that it has done so, removes the node's data, answers the user, and
 * returns 1. If the engine did not answer, the answer is {"Warnings":[TEXT]} instead of empty. */
int leaving_report(struct leaving *l, const struct session_report *report, struct effects *fx);
/* Does the same, without the agent, if the deadline has passed. */
void leaving_run(struct leaving *l, uint64_t now_ms, struct effects *fx);
#endif
