/* local_node.h - what runs on a worker in the place of a manager. Pure.
 *
 * It answers the API for this node alone (/_ping, /version, /info, /swarm/health, /swarm/leave, and
 * "not a manager" for the rest), and has the node's agent leave the swarm. Like the manager it has
 * a session with this node's own agent, so the driver joins the two in the same way.
 */
#ifndef SB_APPLETS_DAEMON_MANAGING_LOCAL_NODE_H
#define SB_APPLETS_DAEMON_MANAGING_LOCAL_NODE_H
#include "applets/manager/manager.h"

struct call;
struct local_node;
struct worker;

/* Borrows config for the node's life. */
struct local_node *local_node_new(const struct manager_config *config);
/* Borrows the worker likewise. Without it, the node refuses /swarm/health. */
void local_node_watch(struct local_node *n, const struct worker *w);
void local_node_free(struct local_node *n);
/* Events: as manager_step; handles TIMER, STOP, REQUEST and SESSION_UP/DOWN/MESSAGE. Effects:
 * TIMER, LOG, REPLY, SESSION_SEND, WIPE, EXIT. */
void local_node_step(struct local_node *n, const struct event *ev, struct effects *fx);
/* For local_node.c: replies with what is wrong with this node. */
void local_health_answer(struct call *c, const struct worker *w);
#endif
