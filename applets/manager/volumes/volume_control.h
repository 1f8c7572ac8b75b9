/* volume_control.h - the leader's control loop for volumes (model/volume.h). Pure.
 *
 * set/volume_set.h has the design, and decides each change of a volume, from the facts that
 * ../mounts/ reads in the state. It works on sets: the volumes that are copied and moved together.
 * The files here bring it the events:
 *
 *	set_store.c      loads and stores the sets
 *	set_faults.c     lists the sets that are left unchanged after a failed assertion
 *	reconcile.c      checks the volumes that a change or a timer has made due
 *	inventory.c      processes the nodes' lists of volumes; copies.c: their reports of jobs
 *	pinning.c        asks where a task with local data can start, and places new volumes
 *	orders.c         adds the nodes' jobs to the plan of transfers
 *	project_moves.c  ends an operator's move of a project; forecast.c: what a drain would do
 *
 * This folder calls only project_placement/, mounts/, placement/, transfers/, pass/ and state/.
 */
#ifndef SB_APPLETS_MANAGER_VOLUMES_VOLUME_CONTROL_H
#define SB_APPLETS_MANAGER_VOLUMES_VOLUME_CONTROL_H
#include "applets/manager/pass/pass.h"
#include "applets/manager/pass/work_queue.h"
#include "applets/manager/volumes/job_reports.h"
#include "applets/manager/volumes/set_faults.h"

struct volume_control {
	uint64_t era; /* set by the caller: a number that rises with each restore of the managers */
	/* Set by the caller: the swarm's time at the election, if the leader's clock was behind it;
	 * or else 0. Such a leader cannot tell how long the swarm had no leader. */
	int64_t gap_ns;
	struct job_reports reports; /* the caller must forget the reports about a removed task */
	struct set_faults faults; /* the caller may read this field */
	/* private, like all below: the queue for the services that must react */
	struct work_queue *queue;
	struct map due; /* ids of volumes to check */
	char next_volume[ID_LEN + 1]; /* the id of the volume with which the next pass starts */
	int all_due; /* check every volume */
	int64_t all_due_ns; /* when to check every volume, or 0 for never */
	int has_checked_all; /* each volume has been checked once */
	struct map lists; /* node id -> the volumes that it has listed (inventory.c) */
};

/* The queue is borrowed until volume_control_done. */
void volume_control_init(struct volume_control *c, struct work_queue *queue);
void volume_control_done(struct volume_control *c);
/* Checks every volume before any other loop runs again. */
void volume_control_all(struct volume_control *c);
/* Returns when the loop must run again although nothing changes; 0: never. */
int64_t volume_control_deadline_ns(struct volume_control *c, int64_t wall_ns);

/* Marks the volumes that a change affects for a check. has_groups says that some services have
 * sidecars. */
void reconcile_note(struct volume_control *c, const struct change *change, int has_groups);
/* Checks the volumes that are due. Returns true if no other loop may run yet. */
bool reconcile_run(struct volume_control *c, struct pass *pass);

struct session_holdings;
/* Notes a node's list of its volumes and copies; copies *in. */
void inventory_report(struct volume_control *c, const char *node_id,
		      const struct session_holdings *in, int64_t wall_ns);
/* Forgets the node's list of volumes, even if it is incomplete, because its session has ended. */
void inventory_forget(struct volume_control *c, const char *node_id);
struct session_copied;
/* Notes a node's report of a job with volumes; ignores it unless the node takes part. */
void copies_report(struct volume_control *c, const struct state *s, const char *node_id,
		   const struct session_copied *in, int64_t wall_ns);
struct volume;
/* Notes that the nodes have confirmed that v's failover copy is still current. Returns true if a
 * pass of the control loops must follow. */
bool copies_confirmed(struct volume_control *c, const struct volume *v);
/* Treats each copy in a node's list of volumes as a report that the copy is complete, because the
 * original report may have been lost in a change of leader. `a` is scratch memory. */
void copies_note_listed(struct volume_control *c, const struct state *s, struct arena *a,
			const char *node_id, const struct session_holdings *in, int64_t wall_ns);
/* Validates a spec's labels for copies, for the API. Returns 0, or ERR_INVALID with msg. `a` is
 * scratch memory. */
[[nodiscard]] int copies_check(struct arena *a, const struct service_spec *spec,
			       struct errmsg *msg);
#endif
