/* group_tasks.h - keeps the tasks of a pod (state/pod.h) together. Pure.
 *
 * The members' tasks with the same slot number, or on the same
 * node if they are global, have one place, and run on one node. A job joins the first place.
 *
 * A root gets a node that fits all members. A guest gets the node of its owners' tasks, and keeps
 * their ids: when one of them ends, the guest is replaced. If a task cannot join the others but
 * another node fits all, its status says so, and restart.c replaces the others.
 *
 * Each task is bound to the volumes of all members (task.pod_volumes). So the rules for services
 * that share a volume apply: one home, one copy, one move.
 */
#ifndef SB_APPLETS_MANAGER_ORCHESTRATE_GROUP_TASKS_H
#define SB_APPLETS_MANAGER_ORCHESTRATE_GROUP_TASKS_H
#include "applets/manager/pass/service_pass.h"
#include "applets/manager/state/group.h"

/* A pod with its tasks, in one pass. */
struct pod_view {
	struct pass *turn;
	struct pod pod;
	/* The others take the slot numbers of this member; NULL: no member has replicas. */
	const struct service *lead;
	uint64_t first_slot; /* of the lead */
	struct pod_task *tasks; /* sorted by place */
	uint32_t task_count;
};

struct pod_task {
	const struct task *task;
	const struct pod_member *member;
	uint64_t slot; /* of its place */
};

/* The tasks of one place, newest first. */
struct place {
	const struct pod_task *first, *end;
};

/* Returns the service's pod in the pass's arena; NULL without a pod. service may be NULL. */
struct pod_view *pods_view(struct pass *turn, const struct service *service);
/* Returns the place of a slot of the view's service. node_id: for slot 0. */
struct place pods_place(const struct pod_view *v, uint64_t slot, const char *node_id);
/* Returns the member's newest task that should run, else its newest task, or NULL. */
const struct task *pods_task_of(struct place at, const struct pod_member *m);
/* Returns 1 if the task has ended, and has left a container whose volumes a guest can use. */
int pods_is_kept(const struct task *t);
/* Returns 1 if an owner's task has a node, and a guest can join it. t may be NULL. */
int pods_can_lend(const struct task *t, int must_run);
/* Returns 1 if a task must leave because an owner's task has ended, or its place moves. v may be
 * NULL: a task keeps its owners until an update has replaced it. */
int pods_must_stop(struct pass *turn, const struct pod_view *v, const struct task *t);
/* Returns 1 if the member has tasks to place. */
int pods_is_counted(const struct pod_member *m);
/* Returns 1 if the volume is among task.pod_volumes. */
int pods_has_volume(const struct task *t, const char *name);
/* Returns task.pod_volumes for a task of the view's service. v may be NULL. */
struct list pods_volumes(const struct pod_view *v, const struct task *t);

/* These take a service pass, whose `pod` may be NULL. */

/* Returns what the tasks of all members leave on their nodes. */
enum local_data pods_data(const struct service_pass *sc);
/* Starts a task in a slot that has ended for good, if the pod needs that. Else brings the tasks'
 * pod_volumes up to date. Call it before restart_slot. */
void pods_tend_slot(struct service_pass *sc, struct slot *slot);
/* Gives a replicated service the lead's slots. Returns 0 if it must choose its own. */
int pods_follow_lead(struct service_pass *sc);
/* Returns 1 if a task of the slot's place is on the home of its volume. */
int pods_is_at_home(const struct service_pass *sc, const struct slot *slot);
/* Returns 1 if the node fits the owners of a global service. */
int pods_fit_owners(const struct service_pass *sc, const struct node *n);
/* Returns 1 if guests have yet to run beside t, which an update has started. */
int pods_are_starting(struct service_pass *sc, const struct task *t);
/* Returns 1 if the member's old task must stop before its new task starts. */
int pods_stop_first(const struct pod_member *m);

/* Notes a change of a task or service; pods_mark_due then checks the other members again. */
void pods_note(struct orchestrator *c, const struct change *change);
void pods_mark_due(struct orchestrator *c, struct pass *turn);
/* Scales the other members with the service. Returns 0 if the transaction cannot do that now. */
int pods_scale(struct pass *turn, const struct service *service, uint64_t replicas);
#endif
