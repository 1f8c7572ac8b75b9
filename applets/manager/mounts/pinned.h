/* pinned.h - what the swarm's volumes (model/volume.h) mean for tasks and users. Pure.
 *
 * A task is bound to a volume if it must run where that volume's data is. That holds for the
 * volumes of a slot, and for the other local volumes of a service that runs one task at a time.
 * Several replicas and global services have a volume of that name on each node, unless the
 * replicas stay together (model/persistent.h), as a project's do.
 */
#ifndef SB_APPLETS_MANAGER_MOUNTS_PINNED_H
#define SB_APPLETS_MANAGER_MOUNTS_PINNED_H
#include "applets/manager/state/mounted.h"
#include "applets/manager/state/state.h"

/* The counted_era of a node that has run tasks before the swarm stored volumes, until its first
 * list. No era has that number, so the node is awaited as after a restore of the managers. */
#define ERA_UNLISTED (UINT64_C(1) << 52)

#define COPY_GRACE_NS (60 * SECOND_NS) /* for a copy that is due */

/* Returns the volumes to which the task is bound: struct mounted, in a. */
struct list pinned_volumes(struct arena *a, const struct state *s, const struct task *t);
/* Returns the copy of the task's volumes, as the API shows it; in a. NULL: they are not copied.
 * or_former: the node and the time are the former copy's, until this one is whole. */
struct volume_copy *pinned_copy(struct arena *a, const struct state *s, const struct task *t,
				int or_former);
/* Returns 1 if the task must stop for its volume: that is replaced or moves, or its node's data no
 * longer counts. a: scratch memory, as in the next. */
int eviction_is_required(struct arena *a, const struct state *s, const struct task *t);
/* Returns 1 if the task's data should follow it from a drained node, and the target is not ready
 * for that. To stop the task now might leave it without a node. */
int eviction_awaits_target(struct arena *a, const struct state *s, const struct task *t);
/* Returns 1 if one of the task's volumes is being copied to a new home. */
int pinned_is_moving(struct arena *a, const struct state *s, const struct task *t);
/* Returns 1 if the task is on the home of one of its volumes; without a home, on its data. */
int holder_is_under_task(struct arena *a, const struct state *s, const struct task *t);
/* Returns 1 if the task is bound to the volume with that id. a: scratch memory. */
int pinned_to(struct arena *a, const struct state *s, const struct task *t, const char *id);
/* Returns 1 if the node meets the spec's constraints and platforms. */
int node_query_fits(const struct state *s, const struct task_spec *spec, const struct node *n);
/* The same for the pinned_spec of all these tasks. n may be NULL in both. */
int pinned_all_fit(const struct state *s, const struct task *const *tasks, uint32_t count,
		   const struct node *n);
/* Returns the question to the operator if a task that should run cannot know which host's data is
 * the newest, with the commands that answer it; in a. Else NULL. */
const char *holder_question(struct arena *a, const struct state *s, const struct volume *v);
/* Returns 1 if the holder has the newer data that v->loss has left behind. */
int holder_has_lost_writes(const struct state *s, const struct volume *v,
			   const struct volume_holder *h);
/* Returns 1 if a move to the holder's node would replace data that may be newer. h may be NULL. */
int holder_bars_move(const struct state *s, const struct volume *v, const struct volume_holder *h);
/* Return the name of a holder's host, and of a node; without a name, its id. */
const char *holder_hostname(const struct state *s, const struct volume_holder *h);
const char *node_query_name(const struct state *s, const char *node_id);
/* Returns the holder on whose node the task must run, which is never another than the home; NULL:
 * any node. *is_open: 1 if the operator must choose first. t NULL: a task without constraints. */
const struct volume_holder *holder_choose(const struct state *s, const struct volume *v,
					  const struct task *t, int *is_open);
/* Visits the tasks that should run and are bound to the volume. `it` begins as { 0 }. */
struct pinned_tasks {
	int with_followers; /* set: followed volumes count, too (struct mounted) */
	struct list volumes; /* read: pinned_volumes of the present task */
	struct state_tasks all;
	int has_begun;
};
const struct task *pinned_next(struct arena *a, const struct state *s, const char *volume_id,
			       struct pinned_tasks *it);
/* Returns 1 if there is such a task. */
int pinned_has_task(struct arena *a, const struct state *s, const struct volume *v);
/* Returns 1 if a service besides the task's uses the volume. */
int pinned_has_other_service(const struct state *s, const struct volume *v, const struct task *t);
/* Returns 1 if the task may have written to its volumes. */
int pinned_has_started(const struct task *t);
/* Returns a task on that node that may write to the volume, or NULL. node_id NULL: any node. */
const struct task *pinned_writer(const struct state *s, const struct volume *v,
				 const char *node_id);
/* Returns 1 if such a task, on any node, should keep running. */
int pinned_is_in_use(const struct state *s, const struct volume *v);
/* Returns 1 if a service keeps its own data of that name on each node. */
int pinned_is_used_on_each_node(const struct state *s, const struct volume *v);
/* Returns 1 if the task's user would rather lose the data than be asked. t may be NULL. */
int pinned_minds_no_data(const struct state *s, const struct task *t);
/* Returns the spec that says which nodes may get the task's data. A task keeps running, with its
 * old spec, if its node meets the service's new constraints; then these count. But until an update
 * has ended, the task may restart with its old spec. */
const struct task_spec *pinned_spec(const struct state *s, const struct task *t);
/* Returns 1 if the holder may have the newest data, and a task is bound to the volume. */
int holder_is_awaited(struct arena *a, const struct state *s, const struct volume *v,
		      const struct volume_holder *h);
/* Returns 1 if the holder's node is down or removed, or lacks the data. h may be NULL. */
int holder_is_lost(const struct state *s, const struct volume_holder *h);
/* Returns the whole copy from which v can continue: its set's `copy`, else its former one; or NULL.
 * copy may be NULL. */
const struct volume_copy *whole_copy_find(const struct state *s, const struct volume *v,
					  const struct volume_copy *copy);
/* Returns v's former copy for the time after `copy`, which has these volumes in that folder; in
 * a. */
struct volume_former *whole_copy_as_former(struct arena *a, const struct state *s,
					   const struct volume *v, const char *folder,
					   struct strings volumes, const struct volume_copy *copy);
/* Returns 1 if a whole copy is too late at that time: `health` then warns, and no failover takes
 * it unasked. every_ns: its interval, above 0. */
int whole_copy_is_old(const struct volume_copy *copy, int64_t every_ns, int64_t at_ns);
/* Returns how long the service's labels let a lost home take to return; 0: they do not say. */
int64_t whole_copy_wait_ns(const struct service *s);
/* Returns 1 if the holder's node may have only a copy to delete. No list shows when that is gone,
 * so the order gets a level, and the node reports its end. */
int holder_removes_only_copy(const struct state *s, const struct volume_holder *h);
/* Returns 1 if `is` has joined later than `was`, from the same address. `is` may be NULL. */
int node_query_has_rejoined(const struct node *was, const struct node *is);
/* Returns the level for an order: that which both the swarm and the node have. For a node that
 * can get no order, because it was removed or is too old, LEVEL_OLDEST. */
uint32_t node_query_level(const struct state *s, const char *node_id);
/* Returns 1 for a node of the swarm that is not down. */
int node_query_is_up(const struct state *s, const char *node_id);
/* Returns 1 for a node that takes new tasks. n may be NULL. */
int node_query_is_open(const struct node *n);
#endif
