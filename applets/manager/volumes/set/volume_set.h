/* volume_set.h - the one function that decides about volumes. Pure.
 *
 * The problem. A local volume's data is on one host. Hosts fail, fill up and are drained, while
 * operators move, import and delete volumes. Through all that, no task may start on outdated data
 * unless the operator has agreed, and the last copy of data must never be given up by chance.
 *
 * The design. The volumes that tasks use together on one home are one value, a set: they share one
 * policy, one copy and one operation. volume_set_step takes a set and an event, and returns the
 * next set, the orders for the nodes, and why a task must wait. It reads nodes, services and tasks
 * from the state, and writes nothing; ../set_store.c loads and stores the sets.
 *
 * Each change of a home begins a generation (model/volume.h). No task starts during an operation,
 * so an operation that fails can be undone. These are the only transitions; operation.c asserts
 * them:
 *
 *	        move or drain             final copy
 *	NONE ------------------> MOVE -----------------> UNPACK ---> NONE
 *	  |     import                    tasks end      ^  |
 *	  +--------------------> IMPORT -----------------+  +------> IMPORT   of another member
 *	  |     failover, forget, or an empty start      |  +------> MOVE     back to the others
 *	  +----------------------------------------------+
 *
 * MOVE and IMPORT also return to NONE, if they fail or are cancelled.
 *
 * Each decision has one place:
 *
 *	holders.c       what a node's list means, and when a home is given up unasked
 *	homes.c         whose data counts, and which is old
 *	replication.c   which peer has the copy, and which reports count; copy_peer.c chooses it
 *	failover.c      when tasks may continue from the copy, and whether they would
 *	empty_start.c   when tasks may start without their data
 *	moves.c         MOVE and IMPORT; arrivals.c: UNPACK, and the way back
 *	found_copies.c  which copies count after a restore of the managers
 *	ties.c          when a path must have files
 *	set_commands.c  what operators and backups ask for
 *	set_orders.c    the nodes' jobs; wait_reason.c: why a task waits
 *	set_policy.c    the services' labels; in_use.c: whether any service uses a volume
 *	expiry.c        when a warning ends
 *
 * A failed check is a bug, which each leader would meet again. So the product only discards that
 * step (set_assert.c), and the set waits (../set_faults.h). Tests abort.
 *
 * This folder calls only mounts/, placement/, pass/ and state/, and three files beside it:
 * after_forget.c, job_reports.c and last_backup.c.
 *
 * A peer without room for the copy, or for unpacking it, is replaced if another node fits. Its copy
 * stays usable until the new copy is whole. Under `--volumes leave`, `health` warns if a slot's
 * volume is left behind. After a restore of the managers, it asks which data counts when a disk
 * with unknown data returns.
 *
 * docs/reference/volumes.md has the rules that users see.
 */
#ifndef SB_APPLETS_MANAGER_VOLUMES_SET_VOLUME_SET_H
#define SB_APPLETS_MANAGER_VOLUMES_SET_VOLUME_SET_H
#include "applets/manager/pass/pass.h"
#include "applets/manager/pass/work_queue.h"
#include "applets/manager/volumes/job_reports.h"
#include "applets/lib/model/session.h"

enum { FOLDER_DELETION_LEVEL = 8 }; /* from which a node deletes the files of a folder */

/* The labels of all services of a set. Of several limits, the limit that loses least holds. */
struct set_policy {
	int64_t every_ns; /* between two copies; 0: no service wants copies */
	int64_t wait_ns; /* for a lost home, before a failover */
	int64_t age_max_ns; /* of the copy for a failover; 0: `health` must not call it old */
	int64_t fence_ns; /* the shortest wait of a fenced service; 0: none is fenced */
	int64_t patience_ns; /* until tasks may start without their data; -1: never */
	uint32_t copier_count; /* so many of the set's tasks decide about copies */
	bool may_reverse; /* the sender of a copy may dial */
};

enum operation_kind { OPERATION_NONE, OPERATION_MOVE, OPERATION_IMPORT, OPERATION_UNPACK };

/* For IMPORT and UNPACK, each member that takes part names its content in `import` or `arrival`. */
struct set_operation {
	enum operation_kind kind;
	union {
		struct volume_move move; /* MOVE */
		const char *move_to; /* UNPACK: the set then moves to this node; or nullptr */
	};
};

/* What a project says about the copy of a set (mounts/project_data.h). */
enum set_copying {
	COPYING_BY_LABELS,
	COPYING_NEVER, /* all members are spared */
	COPYING_LATER, /* some are, and have joined the others for a move */
};

struct volume_set {
	/* Sorted by name, and all with the same home; a volume without a home is alone. Each has
	 * its holders and its former copy. Their `set`, `folder`, `copy` and `move` are unused. */
	struct volume **members;
	uint32_t count;
	/* First the task_count tasks that should run and are pinned to a member. Where their
	 * labels may matter, a task for each of the members' other services follows. */
	const struct task **tasks;
	uint32_t task_count, user_count;
	struct list labelled; /* const struct service *: a project's, whose labels all count */
	enum set_copying copying;
	bool is_held_back; /* its project is not ready to follow a drain */
	struct set_policy policy;
	struct strings names; /* of the volumes that are copied together */
	const char *folder; /* of the copy, in each node's DATA/copies; nullptr: none has begun */
	struct volume_copy *copy; /* nullptr: the set is not copied */
	int64_t lost_at; /* Unix ns since when the home is lost; 0: it is not */
	bool is_regrouped; /* the members had another folder, whose late reports must not count */
	struct set_operation operation;
	struct volume_set *parted; /* in a result: the next set that has split off */
};

enum set_event_kind {
	/* Questions, which change nothing: */
	SET_ORDERS, /* what must the nodes do? Ask only for a set that the log has */
	SET_WAIT, /* where can `task` start, or why must it wait? Without a task: what is amiss? */
	SET_FORESEE, /* would the tasks continue from a copy if the home were lost now? */
	/* From the leader's loops: */
	SET_CHECK, /* the time, the nodes, the tasks or the reports have changed */
	SET_HOLDING, /* the node lists the volume as `holding`; nullptr: it lacks the volume */
	SET_FOUND, /* after a restore of the managers, the node has the copy `find`, or none */
	SET_FIRST_HOME, /* the scheduler has chosen the node for a volume without a home */
	SET_START, /* the scheduler gives `task` the node, as SET_WAIT has allowed */
	/* From operators and backups. They may be refused. */
	SET_MOVE, /* to the node */
	SET_CANCEL, /* ends a move */
	SET_COPY, /* the peer should get the present content at once */
	SET_IMPORT, /* the node has new content in `folder` */
	SET_RETURN, /* undoes an import that has replaced the node as the home */
	SET_FORGET, /* gives up the node's data */
	SET_KEEP, /* gives up the data of all other nodes */
	SET_END_WARNINGS,
	SET_REMOVE, /* deletes the node's data; without a node, the volume */
	SET_RECOVER, /* all hosts are gone; the node's id stands for the former home */
	SET_INHERIT, /* after that, the node is the home without an import */
	SET_CARRIED, /* an import has replaced a folder around the node's data, and so the data */
};

struct set_event {
	enum set_event_kind kind;
	struct pass *turn; /* the time, the state, the arena for the result, and the log */
	const char *volume; /* the member's name */
	const char *node_id;
	const struct task *task;
	const char *folder;
	const char *restored_from; /* SET_IMPORT: as in struct volume */
	struct strings spared; /* SET_REMOVE without a node: ids of nodes that keep their data */
	struct strings copy_nodes; /* likewise: nodes that must delete a copy, even if down */
	bool deletes_files; /* SET_REMOVE: of a folder that the swarm owns; else it is forgotten */
	const struct session_holding *holding;
	uint64_t store; /* of the list with that holding */
	const struct volume_find *find;
	/* SET_WAIT, both perhaps nullptr: the answer for an earlier volume of the task, and why the
	 * scheduler cannot use the node of this one. */
	const struct set_result *beside;
	const char *unfit;
	int64_t notice_ns; /* SET_FORESEE: how long the managers take to find the home down */
	/* What only the leader knows. Commands need none of it. */
	uint64_t era; /* see struct node */
	const struct node *awaited; /* may hold data that the state does not know; or nullptr */
	const struct job_reports *reports;
	const struct work_queue *queue;
	const char *fault; /* of an earlier step, which this step only repeats; or nullptr */
};

/* A job for a node. If it names a peer, that node gets the job's other end. */
struct set_order {
	const char *node_id;
	struct transfer job;
};

/* The answer to SET_FORESEE. */
struct set_outlook {
	const struct volume_copy *copy; /* that a failover would use; nullptr: none is whole */
	const char *obstacle; /* why the managers would not use it; nullptr: they would */
	bool awaits_copy; /* that obstacle ends with a copy that has begun */
};

/* All of it is in the turn's arena, or borrowed from the set. */
/* What becomes of a set whose home is lost. */
struct lost_home {
	const char *delay; /* why no failover begins, as in "has 2m to return"; or nullptr */
	bool fails_over; /* the next check begins it */
};

struct set_result {
	const struct volume_set *next;
	const struct volume *member; /* the event's volume, in that set or in a parted one */
	const char *refusal; /* of a command, with what to do; then nothing has changed */
	struct list orders; /* SET_ORDERS: struct set_order */
	const char *wait; /* SET_WAIT: the reason and its ways out; nullptr: no task waits */
	const struct volume_holder
		*target; /* SET_WAIT: the task needs this data; nullptr: any node */
	struct set_outlook outlook;
	struct lost_home lost; /* SET_WAIT */
	int64_t wake_ns; /* SET_CHECK: check again then; 0: only after a change */
	const char *fault; /* a check has failed; `refusal` and `wait` have this text, too */
};

struct set_result volume_set_step(const struct volume_set *set, const struct set_event *event);
/* From now on, a failed check gives a result with `fault`, and does not abort this process. */
void volume_set_discard_failures(void);

/* Returns how a lost node comes back, as in "start it". clock_ns: the manager's own time. */
const char *wait_reason_advise_return(const struct state *s, const char *node_id, int64_t clock_ns);
/* Returns the policy of the set's tasks, while its members still have their stored `copy`. */
struct set_policy set_policy_find(const struct state *s, const struct volume_set *set);
/* Returns true if a SET_HOLDING would not change v. Most lists repeat what the swarm knows. */
bool holders_agree(const struct volume *v, const struct set_event *event);
#endif
