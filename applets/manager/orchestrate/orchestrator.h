/* orchestrator.h - the leader's control loops: compare the desired state with the actual one and
 * write the changes. Pure.
 *
 * Each loop is a function of the state and the time. It checks the objects that changed (all
 * objects when a leadership begins) and writes the next changes into one transaction. The loops
 * keep nothing in memory except which objects to check again, and when. Only one transaction is
 * under way at a time: orchestrator_run is called again after it was applied or refused.
 *
 *	replicated.c  replicated services: creates and removes slots
 *	global.c      global services: one task on each node
 *	job.c         jobs: run until enough tasks have completed, also by a schedule
 *	restart.c     replaces tasks that ended
 *	lost_tasks.c  keeps the tasks of a node that returns
 *	in_place_slot.c     users' wishes, and when a node may restart a task in place
 *	replace.c     prepares a successor, and only then stops the old task
 *	update.c      rolling updates
 *	rebalance.c   moves tasks from full nodes to empty nodes
 *	start_order.c services that start after others
 *	payloads.c    removes secrets and configs that have been replaced
 *	autoscale.c   changes the number of replicas by what the tasks use
 *	newcomers.c   removes nodes that joined and never reported
 *	schedule.c    gives each waiting task its addresses and its node
 *	group_*.c     services whose tasks run together; see group_tasks.h
 *
 * This folder calls dispatch/, volumes/, placement/ and the folders below them. Only the API and
 * the manager's own files call it.
 *
 * A global job's run ends when all nodes have completed it.
 */
#ifndef SB_APPLETS_MANAGER_ORCHESTRATE_ORCHESTRATOR_H
#define SB_APPLETS_MANAGER_ORCHESTRATE_ORCHESTRATOR_H
#include "applets/manager/orchestrate/group_changes.h"
#include "applets/manager/transfers/pushed.h"
#include "applets/manager/volumes/project_moves.h"
#include "applets/manager/volumes/volume_control.h"

/* Must not move after orchestrator_init. */
struct orchestrator {
	struct work_queue queue;
	struct volume_control volumes;
	struct pushed pushed;	/* the images that nodes hold */
	struct group_changes groups;	/* private */
	struct project_moves moves;	/* private */
	char next_service[ID_LEN + 1];	/* private: the service to start with; "" = the first */
	struct map followers;	/* private: "ID ID": when the first service changes, check the
				 * second, whose update waits for it */
	int affinity_due;	/* private: see affinity_is_affected */
	struct map projects_due;	/* private: names of those that wait for affinity_wake */
	int nodes_changed;	/* private: check every service */
	int networks_due;	/* private: a network may have lost its last task */
	int payloads_due;	/* private: a secret or config may have lost its last task */
	int64_t payloads_ns;	/* private: when staged data expires; 0 = never */
	int newcomers_due;	/* private: a node may have joined */
	int64_t newcomers_ns;	/* private: when newcomers_run is due; 0 = no node has yet to
				 * report */
};

void orchestrator_init(struct orchestrator *c);
void orchestrator_done(struct orchestrator *c);
/* Marks everything as changed, when a leadership begins. */
void orchestrator_all(struct orchestrator *c, const struct state *s);
/* Marks the objects that a change affects. */
void orchestrator_note(struct orchestrator *c, const struct change *change);
/* Runs all loops once. Writes at most TXN_CHANGES_MAX changes; the rest follows in the next
 * pass. */
void orchestrator_run(struct orchestrator *c, struct pass *turn);
/* The last transaction was refused: checks everything again. */
void orchestrator_refused(struct orchestrator *c, const struct state *s);

/* Returns 0 if the service's tasks can be moved, else ERR_INVALID with msg. */
int rebalance_check(const struct service_spec *spec, struct errmsg *msg);

/* Returns the spec's references to secrets or to configs: struct payload_reference. An empty list
 * may be shared: do not add to it. */
struct list *payload_references(const struct task_spec *spec, enum object_kind kind);
/* Returns 1 if the spec names this secret or config. */
int payload_in_spec(const struct task_spec *spec, enum object_kind kind, const char *id);
/* Returns 1 if the service names this secret or config, now or in the spec to which its update may
 * return. */
int payload_in_service(const struct service *s, enum object_kind kind, const char *id);
/* Returns 1 if the service's update gives it new data of a secret or config. */
int payload_is_rotating(const struct state *s, const struct service *service);

/* Returns a task that uses this network and should keep running; NULL if no such task exists.
 * unattached: "", or the id of a node whose users' containers have all left the network. */
const struct task *network_task(const struct state *s, const char *network_id,
				const char *unattached);
#endif
