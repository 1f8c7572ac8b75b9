/* service_pass.h - shared by the control loops: one service and its slots, in one pass. Pure.
 *
 * Only for applets/manager/orchestrate. A slot holds one task after another: for a replicated
 * service it is a number, for a global one a node. The loops treat both alike.
 */
#ifndef SB_APPLETS_MANAGER_PASS_SERVICE_PASS_H
#define SB_APPLETS_MANAGER_PASS_SERVICE_PASS_H
#include "applets/manager/orchestrate/orchestrator.h"
#include "applets/manager/volumes/bound.h"
#include "base/timefmt.h"

struct slot {
	uint64_t number;	/* replicated: from 1; global: 0 */
	const char *node_id;	/* global: its node; replicated: NULL */
	const struct task **tasks;	/* newest first; without tasks that are being removed */
	uint32_t count;
	const char *move_to;	/* for slot_add: see struct task */
	int busy;		/* this pass has changed it: no more changes until they are
				 * applied */
};

struct service_pass {
	struct pass *turn;
	const struct service *service;
	struct slot *slots;	/* sorted by number or node id */
	uint32_t slot_count;
	int run_state;		/* desired state of a task that should run: COMPLETE in a job, else
				 * RUNNING */
	struct pod_view *pod;	/* see pods.h; NULL: the service belongs to no pod */
	enum local_data data;	/* of the service's current spec, and of its pod */
	struct settings settings;	/* of that spec */
	int64_t wake_ns;	/* check again then even if nothing changes; 0 = no need */
	int cut;		/* the transaction had no room for all changes */
	const char *awaited;	/* id of the service that its update waits for; NULL: none */
};

/* ---- slots.c ---- */

/* Finds the slots. Deletes tasks with desired state REMOVE that do not run. */
void service_pass_collect(struct service_pass *sc);
/* The service was removed: removes its tasks, the running ones as soon as they have stopped. */
void service_pass_drop_all(struct service_pass *sc, const char *service_id);
/* Returns 1 if the transaction has room for n more changes. If not, the next pass checks the
 * service again. */
int service_pass_room(struct service_pass *sc, uint32_t n);
void service_pass_wake(struct service_pass *sc, int64_t at_ns);
/* To change a slot, first call service_pass_room, and only if the slot is not busy (other than by
 * these functions). slot_desire deletes a task at once if it should stop and no node knows it. */
void slot_desire(struct service_pass *sc, struct slot *slot, const struct task *t, int desired);
/* Removes every task of the slot: deletes it, or sets its desired state to REMOVE if it may still
 * run. */
void slot_drop(struct service_pass *sc, struct slot *slot);
/* Returns a task of the service's current spec, without an id and a slot. */
struct task service_pass_task(const struct service_pass *sc);
/* Creates a task in this slot, which may have no tasks yet. */
void slot_add(struct service_pass *sc, const struct slot *slot, int desired, int64_t start_after);
/* Creates the first task of a slot, but leaves it to schedule_run, which writes the task once,
 * with its node. At most TXN_CHANGES_MAX in a pass, which then checks no further service. */
void slot_add_unwritten(struct service_pass *sc, const struct slot *slot);
/* Returns the newest task that should run, or NULL. */
const struct task *slot_active(const struct slot *slot);
int service_has_ingress(const struct service *service);
/* Returns the ingress network, or NULL. */
const struct network *ingress_network(const struct state *s);

/* Limits delays that users set: the log's times end in the year 2262. */
#define AFTER_MAX_NS (INT64_C(36500) * 86400 * SECOND_NS)
/* Returns at_ns + ns, with ns at most AFTER_MAX_NS. ns must not be negative. */
int64_t time_after(int64_t at_ns, int64_t ns);

enum node_fitness { NODE_FITS, NODE_DRAINED, NODE_LOST, NODE_GONE };
/* Returns whether tasks can stay on this node. DRAINED; LOST = down; GONE = removed, or down for a
 * day: then its tasks are given up, so that their addresses are free again, as in Docker's
 * swarm. */
enum node_fitness node_fitness(const struct pass *turn, const char *node_id);
/* Checks the service again when the lost node counts as gone. */
void service_pass_wake_when_gone(struct service_pass *sc, const char *node_id);
/* Returns 1 if the task has ended, or its node is lost. */
int task_has_ended(const struct pass *turn, const struct task *t);
/* Returns 1 if the task differs from the service's current spec. */
int task_is_dirty(const struct service_pass *sc, const struct task *t);

/* ---- restart.c ---- */

/* Replaces tasks that ended, and starts those whose delay is over. */
void restart_slot(struct service_pass *sc, struct slot *slot);
/* Returns 1 if a task should run, if the restart policy ended the slot for good, or if its task of
 * the job's current run has completed. */
int slot_is_occupied(const struct service_pass *sc, const struct slot *slot);

/* ---- scaling, updates, history: after restart_slot on every slot ---- */

void replicated_scale(struct service_pass *sc);
void global_scale(struct service_pass *sc);
void job_scale(struct service_pass *sc);
/* For a job with a schedule: begins its next run when it is due. Returns 0 if the job has not run
 * yet: it must not start. */
int job_schedule(struct service_pass *sc);
void update_run(struct service_pass *sc);
void rebalance_run(struct service_pass *sc);
void reap_slot(struct service_pass *sc, struct slot *slot);

/* ---- homes.c ---- */

/* Returns the id of the node where the slot last ran with local data, or NULL. */
const char *home_of_slot(const struct service_pass *sc, const struct slot *slot);
/* Before slots are removed: stores their homes and copies. Needs room for one change. */
void home_remember(struct service_pass *sc);
/* Returns 1 if an earlier task of t's slot has yet to end on t's home. */
int home_is_being_freed(const struct state *s, const struct task *t);
/* Returns 1 if the task could not start on the slot's new node: the move is then undone. */
int copies_move_has_failed(const struct task *t);
/* Returns the copy for the slot's next task, in the pass's arena; NULL: it has none. */
struct volume_copy *copies_inherit(const struct service_pass *sc, const struct slot *slot);
/* Chooses the slots' peers, and stores their reports (orchestrator.copied). */
void copies_run(struct service_pass *sc, struct orchestrator *c);

/* ---- start_order.c ---- */

/* Return what the service waits for before its first task starts, or before an update of a running
 * service begins; else NULL. In the pass's arena. service may be NULL. start_order_update also sets
 * sc->awaited. */
const char *start_order_first(struct pass *turn, const struct service *service);
const char *start_order_update(struct service_pass *sc);

/* ---- payloads.c ---- */

/* Removes secrets and configs that have been replaced, as soon as no task uses them, and staged
 * data whose time is over. Returns 1 if the transaction had no room for all. */
int payloads_run(struct pass *turn);

/* ---- newcomers.c ---- */

/* Removes workers that joined and never reported. Returns 1 if the transaction had no room for
 * all. */
int newcomers_run(struct pass *turn);

/* ---- placement: schedule.c, allocate.c, constraint.c, spread.c ---- */

/* Gives waiting tasks addresses and nodes. Returns 1 if some must wait for the next pass. */
int schedule_run(struct orchestrator *c, struct pass *turn);

struct pools;
/* The addresses in use, read from the state when a network is first needed. In a. */
struct pools *pools_new(const struct state *s, struct arena *a);
void pools_free(struct pools *p);
/*
 * Fills t->networks_attachments of a task without any. Returns 0; ERR_NOT_FOUND (a network is
 * missing) or ERR_LIMIT (no free address) with msg: then it reserves nothing.
 */
int pools_attach(struct pools *p, const struct service *service, struct task *t,
		 struct errmsg *msg);
/* Gives the service a virtual IP in each of its networks, except in mode dnsrr. Returns 1 if
 * endpoint.virtual_ips changed, 0 if not, or ERR_LIMIT (no free address) with msg. */
int pools_virtual_ips(struct pools *p, struct service *service, struct errmsg *msg);
/* Returns 1 if the node, which must be in s, meets all constraints. */
int constraints_match(const struct state *s, const struct placement *placement,
		      const struct node *node);
enum {
	SPREAD_KEY_MAX = SPREAD_LEVELS_MAX * 65536,	/* labels arrive in messages of some KiB */
};
struct spread {
	uint32_t levels;
	const char *labels[SPREAD_LEVELS_MAX];
	int of_engine[SPREAD_LEVELS_MAX];	/* 1: an engine label; 0: a node label */
};
/* Reads the placement preferences. NULL: no levels. The strings are the placement's. */
void spread_read(const struct placement *placement, struct spread *out);
/* Returns a key for the node's branch: nodes in the same branch have equal values for the label of
 * this level and of all levels above (a missing label is ""). In a. */
struct slice spread_branch(const struct spread *s, uint32_t level, const struct node *n,
			   struct arena *a);
/* Returns 1 if the node has one of the placement's platforms. */
int platforms_match(const struct placement *placement, const struct node *node);

/* ---- plugins.c ---- */

/* Finds the drivers that the task needs from its engine: for volumes, and for its log (NULL: a
 * driver that every engine has). In a. */
void drivers_read(struct arena *a, const struct task_spec *spec, struct strings *volumes,
		  const char **log);
/* Returns 1 if the node's engine has these drivers. */
int drivers_match(const struct strings *volumes, const char *log, const struct node *node);
#endif
