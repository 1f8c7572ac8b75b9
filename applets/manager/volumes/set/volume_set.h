/* volume_set.h - the one function that decides about volumes. Pure.
 *
 * The problem. A local volume's data is on one host, its "home". Hosts fail, fill up and are
 * drained, while operators move, import and delete volumes. Through all that, no task may start on
 * outdated data unless the operator has agreed, and the last copy of data must never be given up by
 * chance.
 *
 * The design. The volumes that tasks use together on one home are one value, a "set", and each is a
 * "member". They share one policy, one operation, and one copy on another node, the "peer".
 * volume_set_step takes a set and an event, and returns the next set, the leader's instructions for
 * the nodes ("orders"), and why a task must wait. It reads nodes, services and tasks from the
 * state, and writes nothing; ../set_store.c loads and stores the sets.
 *
 * Each change of a home raises a version counter, the "generation" (model/volume.h). No task starts
 * during an operation, so an operation that fails can be undone. These are the only transitions;
 * operation.c asserts them:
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
 *	holders.c       what a node's list of volumes means, and when a home is given up unasked
 *	homes.c         which host's data is valid, and which is old
 *	replication.c   which peer has the copy, and which reports count; copy_peer.c chooses it
 *	failover.c      when tasks may continue from the copy, and whether they would
 *	empty_start.c   when tasks may start without their data
 *	moves.c         MOVE and IMPORT; arrivals.c: UNPACK, and how it is undone
 *	found_copies.c  which copies count after a restore of the managers
 *	ties.c          when a host path must have files
 *	set_commands.c  what operators and backups ask for
 *	set_orders.c    the nodes' jobs; wait_reason.c: why a task waits
 *	set_policy.c    the services' labels; in_use.c: whether any service uses a volume
 *	expiry.c        when a warning ends
 *
 * A failed assertion is a bug, which would crash each leader in turn. So the product only discards
 * that step (set_assert.c), and leaves the set unchanged (../set_faults.h). Tests abort.
 *
 * This folder calls only mounts/, placement/, pass/ and state/, and three files beside it:
 * after_forget.c, job_reports.c and last_backup.c.
 *
 * A peer without room for the copy, or for unpacking it, is replaced if another node fits. Its copy
 * stays usable until the new copy is complete. Under `--volumes leave`, `health` warns if a
 * replica's volume is left behind. After a restore of the managers, it asks which data is valid
 * when a disk with unknown data returns.
 *
 * docs/reference/volumes.md has the rules that users see.
 */
#ifndef SB_APPLETS_MANAGER_VOLUMES_SET_VOLUME_SET_H
#define SB_APPLETS_MANAGER_VOLUMES_SET_VOLUME_SET_H
#include "applets/manager/pass/pass.h"
#include "applets/manager/pass/work_queue.h"
#include "applets/manager/volumes/job_reports.h"
#include "applets/lib/model/session.h"

/* the first level at which a node deletes the files of a folder */
enum { FOLDER_DELETION_LEVEL = 8 };

/* The combined labels of all services that use a set (the volumes that are copied together). Of
 * several limits, the limit that loses the least data applies. */
struct set_policy {
	int64_t every_ns; /* the interval between copies, or 0 if no service wants copies */
	int64_t wait_ns; /* how long to wait for a lost home before a failover */
	/* the oldest copy that a failover may use; if 0, any that `health` does not call old */
	int64_t age_max_ns;
	int64_t fence_ns; /* the shortest wait of a service with fencing, or 0 if there is none */
	/* how long tasks wait before they may start without their data; -1 for never */
	int64_t patience_ns;
	/* how many of the first elements of volume_set.tasks decide about copies */
	uint32_t copier_count;
	bool may_reverse; /* the sender of a copy may open the connection */
};

enum operation_kind { OPERATION_NONE, OPERATION_MOVE, OPERATION_IMPORT, OPERATION_UNPACK };

/* What is being done to a set of volumes. For IMPORT and UNPACK, each volume that takes part names
 * its new content in `import` or `arrival`. */
struct set_operation {
	enum operation_kind kind;
	union {
		struct volume_move move; /* for OPERATION_MOVE */
		const char *move_to; /* UNPACK: the set then moves to this node; or nullptr */
	};
};

/* Whether a project's failover copy includes the volumes of a set (mounts/project_data.h). */
enum set_copying {
	COPYING_BY_LABELS,
	COPYING_NEVER, /* the project's copy omits all members */
	/* the project's copy omits some members, which are in this set only for a move; so the set
	 * is not copied for now */
	COPYING_LATER,
};

struct volume_set {
	/* The volumes that are copied and moved together. Sorted by name, and all with the same
	 * home node; a volume without a home is alone. Each has its own `holders` and `former`.
	 * Their `set`, `folder`, `copy` and `move` are unused. */
	struct volume **members;
	uint32_t count;
	/* The first task_count tasks should run and are pinned to one of the volumes. Where their
	 * labels may matter, a task for each other service that mounts the volumes follows. */
	const struct task **tasks;
	uint32_t task_count, user_count;
	/* const struct service *: the project's services whose copy labels apply */
	struct list labelled;
	enum set_copying copying;
	bool is_held_back; /* its project is not ready to follow a drain */
	struct set_policy policy;
	struct strings names; /* the names of the volumes that are copied together */
	/* the copy's folder in each node's DATA/copies, or nullptr before the first copy */
	const char *folder;
	struct volume_copy *copy; /* nullptr if the set is not copied */
	int64_t lost_at; /* since when the home is lost, in Unix ns; or 0 */
	/* the volumes' copy had another folder, whose late reports must be ignored */
	bool is_regrouped;
	struct set_operation operation;
	struct volume_set *parted; /* in a result: the next set that has split off */
};

enum set_event_kind {
	/* Questions, which change nothing: */
	SET_ORDERS, /* what must the nodes do? Ask only for a set that is stored */
	SET_WAIT, /* where can `task` start, or why must it wait? Without a task: what is wrong? */
	SET_FORESEE, /* would the tasks continue from a copy if the home were lost now? */
	/* From the leader's loops: */
	SET_CHECK, /* the time, the nodes, the tasks or the reports have changed */
	/* the node lists the volume as `holding`, which is nullptr if it lacks the volume */
	SET_HOLDING,
	SET_FOUND, /* after a restore of the managers, the node has the copy `find`, or none */
	SET_FIRST_HOME, /* the scheduler has chosen the node for a volume without a home */
	SET_START, /* the scheduler gives `task` the node, as SET_WAIT has allowed */
	/* From operators and backups. They may be refused. */
	SET_MOVE, /* moves the set to the node */
	SET_CANCEL, /* ends a move */
	SET_COPY, /* copies the current content to the copy's node at once */
	SET_IMPORT, /* the node has new content in `folder` */
	SET_RETURN, /* undoes an import that has replaced the node as the home */
	SET_FORGET, /* gives up the node's data */
	SET_KEEP, /* gives up the data of all other nodes */
	SET_END_WARNINGS,
	SET_REMOVE, /* deletes the node's data; without a node, the volume */
	SET_RECOVER, /* all hosts are lost; the event's node id stands for the former home */
	SET_INHERIT, /* after SET_RECOVER, makes the node the home without an import */
	/* an import has replaced a folder that contains the node's data of this volume, and so has
	 * replaced that data, too */
	SET_CARRIED,
};

struct set_event {
	enum set_event_kind kind;
	struct pass *pass; /* the time, the state, the arena for the result, and the log */
	const char *volume; /* the name of the volume that the event is about */
	const char *node_id;
	const struct task *task;
	const char *folder;
	const char *restored_from; /* SET_IMPORT: as in struct volume */
	struct strings spared; /* SET_REMOVE without a node: ids of nodes that keep their data */
	/* SET_REMOVE without a node: nodes that must delete a copy, even if down */
	struct strings copy_nodes;
	/* SET_REMOVE: delete the files of a folder that the swarm owns, instead of forgetting it */
	bool deletes_files;
	const struct session_holding *holding;
	/* identifies where the engine keeps the volumes of the list with `holding` */
	uint64_t store;
	const struct volume_find *find;
	/* For SET_WAIT: `beside` is the result for an earlier volume of the task, and `unfit` says
	 * why the scheduler cannot use this volume's node. Both may be nullptr. */
	const struct set_result *beside;
	const char *unfit;
	/* SET_FORESEE: how long the managers need to notice that the home node is down */
	int64_t notice_ns;
	/* What only the leader knows. Commands need none of it. */
	uint64_t era; /* the period between restores of the managers; see struct node */
	const struct node *awaited; /* a node that may hold data unknown to the state, or nullptr */
	const struct job_reports *reports;
	const struct work_queue *queue;
	/* the message of an earlier step's failed assertion, which this step only repeats; or
	 * nullptr */
	const char *fault;
};

/* A transfer job for a node. If it names a peer, that node is told to do the other end of the
 * transfer. */
struct set_order {
	const char *node_id;
	struct transfer job;
};

/* The answer to SET_FORESEE. */
struct set_outlook {
	/* the copy that a failover would use, or nullptr if none is complete */
	const struct volume_copy *copy;
	/* why the managers would not use the copy, or nullptr if they would */
	const char *obstacle;
	bool awaits_copy; /* the obstacle ends once a copy that has begun is complete */
};

/* What becomes of volumes whose home node is lost. */
struct lost_home {
	/* why no failover begins yet, such as "has 2m to return" about the lost node; or nullptr */
	const char *delay;
	bool fails_over; /* the next check begins the failover */
};

/* The result of a step. All of it is in the pass's arena, or borrowed from the set. */
struct set_result {
	const struct volume_set *next;
	/* the event's volume, in `next` or in a set that has split off */
	const struct volume *member;
	/* why a command is refused, and what to do; nothing has changed then */
	const char *refusal;
	struct list orders; /* SET_ORDERS: struct set_order */
	/* SET_WAIT: why the task waits and what to do, or nullptr if no task waits */
	const char *wait;
	const struct volume_holder
		/* SET_WAIT: the data that the task needs, or nullptr if any node will do */
		*target;
	struct set_outlook outlook;
	struct lost_home lost; /* SET_WAIT: what becomes of the volumes if their home is lost */
	int64_t wake_ns; /* SET_CHECK: when to check again, or 0 to wait for a change */
	const char *fault; /* an assertion has failed; `refusal` and `wait` have this text, too */
};

struct set_result volume_set_step(const struct volume_set *set, const struct set_event *event);
/* From now on, a failed SET_ASSERT gives a result with `fault`, and does not abort this process. */
void volume_set_discard_failures(void);

/* Returns advice on how to bring a lost node back, such as "start it". clock_ns is the manager's
 * own time. */
const char *wait_reason_advise_return(const struct state *s, const char *node_id, int64_t clock_ns);
/* Returns the combined copy and failover labels of the set's services. Call it while the set's
 * volumes still have their stored `copy`. */
struct set_policy set_policy_find(const struct state *s, const struct volume_set *set);
/* Returns true if a node's report of the volume (SET_HOLDING) would not change v. Most reports
 * repeat what the swarm knows. */
bool holders_agree(const struct volume *v, const struct set_event *event);
#endif
