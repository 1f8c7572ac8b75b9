/* pass.h - one run of the leader's control loops: what they read, and where they write. Pure.
 *
 * The state does not change during a pass. All loops write into one transaction.
 *
 *	work_queue.c  the services and tasks that the next pass must check
 *	one_off.c     the service of a `compose run`, which takes no part in the loops
 *	confinement.c what internal networks and the hosts' firewalls deny a service
 *	reap.c        shortens the history of a slot
 *	slots.c       one service's tasks, sorted into slots (service_pass.h); the functions below
 *
 * This folder calls only state/.
 */
#ifndef SB_APPLETS_MANAGER_PASS_PASS_H
#define SB_APPLETS_MANAGER_PASS_PASS_H
#include "applets/manager/state/state.h"
#include "base/rng.h"
#include "applets/lib/step/step.h"
#include "base/timefmt.h"

struct pass {
	const struct state *state;
	struct rng *rng;
	struct arena *arena;	/* scratch memory, which the caller resets after the pass */
	int64_t wall_ns;
	int64_t ahead_ns;	/* how far that time, the swarm's, is ahead of the leader's clock */
	struct txn *txn;	/* receives the changes; empty if there is nothing to do */
	struct effects *fx;	/* for log lines */
	const struct assignments *sessions;	/* NULL: no node has one */
	int64_t next_ns;	/* out: when to run again even if nothing changes; 0 = no need */
	/* private, at first zero: new tasks of one service, which schedule_run has yet to write */
	const struct task **unwritten;
	uint32_t unwritten_count;
	const struct node *awaited;	/* private, at first zero: see inventory_awaited */
	int knows_awaited;
	struct volume_users *volume_users;	/* likewise: see manager/mounts/mount_users.h */
	struct project_services *project_services;	/* likewise: see project_placement/ */
	struct project_data *projects;	/* likewise: see manager/mounts/project_data.h */
	const struct asked_set *asked_sets;	/* likewise: see manager/volumes/set_store.c */
	struct set_faults *set_faults;	/* the leader's; NULL outside its loops */
};

/* Limits delays that users set: the log's times end in the year 2262. */
#define AFTER_MAX_NS (INT64_C(36500) * 86400 * SECOND_NS)
/* Returns at_ns + ns, with ns at most AFTER_MAX_NS. ns must not be negative. */
int64_t time_after(int64_t at_ns, int64_t ns);

enum node_fitness { NODE_FITS, NODE_DRAINED, NODE_LOST, NODE_GONE };
/* Returns whether tasks can stay on this node. DRAINED; LOST = down; GONE = removed, or down for a
 * day: then its tasks are given up, so that their addresses are free again, as in Docker's
 * swarm. */
enum node_fitness node_fitness(const struct pass *turn, const char *node_id);
/* Returns 1 if the task has ended, is only staged, or its node is lost. */
int task_has_ended(const struct pass *turn, const struct task *t);
/* Returns true if the swarm no longer expects a report about the task: its node was removed, or has
 * been down for a day. The only writer of a network volume has no such time limit. */
bool task_is_given_up(const struct pass *turn, const struct task *t);
/* Removes workers that joined and never reported (newcomers.c). Returns 1 if the transaction had no
 * room for all. */
int newcomers_run(struct pass *turn);
#endif
