/* service_pass.h - shared by the control loops: one service and its slots, in one pass. Pure.
 *
 * A slot holds one task after another: for a replicated service it is a number, for a global one a
 * node. The loops treat both alike.
 */
#ifndef SB_APPLETS_MANAGER_PASS_SERVICE_PASS_H
#define SB_APPLETS_MANAGER_PASS_SERVICE_PASS_H
#include "applets/manager/pass/pass.h"
#include "applets/manager/state/mounted.h"
#include "applets/lib/model/settings.h"

struct slot {
	uint64_t number;	/* replicated: from 1; global: 0 */
	const char *node_id;	/* global: its node; replicated: NULL */
	const struct task **tasks;	/* newest first; without tasks that are being removed */
	uint32_t count;
	const struct task *staged;	/* not among these (task.replaces); may have failed */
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
	struct group_view *group;	/* see group_tasks.h; NULL: the service has no group */
	enum local_data data;	/* of the service's current spec, and of its group */
	struct settings settings;	/* of that spec */
	int64_t wake_ns;	/* check again then even if nothing changes; 0 = no need */
	int cut;		/* the transaction had no room for all changes */
	int is_held;		/* private to start_order_holds */
	bool has_counted_restarts;	/* private to in_place_slot.c, as the next */
	uint32_t restarts_left;	/* so many more replicas may begin their restart */
	int64_t shown_at;	/* private to last_good_shown_at */
	const char *awaited;	/* id of the service that its update waits for; NULL: none */
};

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
void slot_put(struct service_pass *sc, struct slot *slot, const struct task *changed);
/* Removes every task of the slot: deletes it, or sets its desired state to REMOVE if it may still
 * run. */
void slot_drop(struct service_pass *sc, struct slot *slot);
/* Deletes the oldest ended tasks of a slot whose history is too long. */
void reap_slot(struct service_pass *sc, struct slot *slot);
/* Returns a task of the service's current spec, without an id and a slot. */
struct task service_pass_task(const struct service_pass *sc);
/* Returns 1 for a job that a user has stopped: it gets no task, and its schedule rests. */
int job_is_stopped(const struct service *s);
/* Returns 1 if the task's container runs and should, healthy or not. */
int task_is_working(const struct task *t);
/* Returns the newest task that should run, or NULL. */
const struct task *slot_active(const struct slot *slot);
/* Returns 1 if a task of the slot only stays on its node until it has a successor elsewhere. */
int slot_is_leaving(const struct slot *slot);

/* Checks the service again when the lost node counts as gone. */
void service_pass_wake_when_gone(struct service_pass *sc, const char *node_id);
/* Returns 1 if the two services have a network in common. */
int service_shares_network(const struct service *a, const struct service *b);
/* Returns the host ports that the service's tasks publish on their nodes; in a. */
struct list service_host_ports(struct arena *a, const struct service *service);
/* Returns the number of replicas within the label's range; without the label, replicas. */
uint64_t autoscale_limit(const struct service_spec *spec, uint64_t replicas);
#endif
