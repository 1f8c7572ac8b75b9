/* group_tasks.h - keeps the tasks of a service and its sidecars on the same node. Pure.
 *
 * In such a group (state/group.h), a "guest" is a sidecar, its "owners" are the services with which
 * it shares something, and a "root" is a member without an owner. The members' tasks with the same
 * slot number, or on the same node if they are global, form one "place", and run on one node. A job
 * joins the first place.
 *
 * A root gets a node that fits all members. A guest gets the node of its owners' tasks, and stores
 * their ids: when one of them ends, the guest is replaced. If a task cannot join the others but
 * another node fits all, its status says so, and restart.c replaces the others.
 *
 * Each task is pinned to the volumes of all members (task.group_volumes). So the rules for services
 * that share a volume apply: one home, one copy, one move.
 */
#ifndef SB_APPLETS_MANAGER_ORCHESTRATE_GROUP_TASKS_H
#define SB_APPLETS_MANAGER_ORCHESTRATE_GROUP_TASKS_H
#include "applets/manager/orchestrate/loops.h"
#include "applets/manager/state/group.h"

/* A sidecar group with its tasks, as seen in one pass of the control loops. */
struct group_view {
	struct pass *pass;
	struct group group;
	/* The service whose replica numbers (slots) the others use, or NULL if no member has
	 * replicas. */
	const struct service *lead;
	uint64_t first_slot; /* the lowest replica number of the service `lead` */
	/* sorted so that the tasks which must run together are adjacent */
	struct group_task *tasks;
	uint32_t task_count;
};

struct group_task {
	const struct task *task;
	const struct group_member *member;
	uint64_t slot; /* the number of the group's replica that the task belongs to */
};

/* The members' tasks that must run together on one node (a "place"), newest first. */
struct group_place {
	const struct group_task *first, *end;
};

/* Returns the service's group in the pass's arena; NULL without a group. service may be NULL. */
struct group_view *group_tasks_view(struct pass *pass, const struct service *service);
/* Returns the sidecar group's tasks that must run together with replica `slot` of the view's
 * service. For slot 0 (a global service), node_id selects them. */
struct group_place group_tasks_place(const struct group_view *v, uint64_t slot,
				     const char *node_id);
/* Returns the service m's newest task in `at` that should run, else its newest task there, or
 * NULL. */
const struct task *group_tasks_find(struct group_place at, const struct group_member *m);
/* Returns the replacement task that is being prepared for one replica of a group's service, even a
 * failed one, while the task that it replaces should run; or else NULL. A group_place omits such
 * tasks. `member` is the service's index in the group. */
const struct task *group_tasks_staged(const struct group_view *v, uint32_t member, uint64_t slot);
/* Returns true if the task has ended, and has left a container whose volumes a sidecar can use. */
bool group_tasks_has_left_container(const struct task *t);
/* Returns true if another task of t's sidecar group finds no room on t's node, and has asked the
 * group to move. */
bool group_tasks_is_asked_to_move(struct group_place at, const struct task *t);
/* Returns true if the main container's task t has a node, and a sidecar can join it. t may be
 * NULL. */
bool group_tasks_can_lend(const struct task *t, int must_run);
/* Returns true if a task must stop because its main container's task has ended, or because its
 * group moves. v may be NULL, since a task keeps its owners until an update has replaced it. */
bool group_tasks_must_stop(struct pass *pass, const struct group_view *v, const struct task *t);
/* Returns true if this service of a sidecar group has tasks that need a node. */
bool group_tasks_is_counted(const struct group_member *m);
/* Returns task.group_volumes for a task of the view's service, including the volumes of services
 * that must run on the same host (manager/project_placement/affinity.h). v may be NULL. `before`
 * holds the slot's volumes so far. */
struct list group_tasks_volumes(struct pass *pass, const struct group_view *v, const struct task *t,
				const struct list *before);
/* Appends a copy of the mount, with `name` as its source, to the list `to`, unless the list already
 * has that volume. */
void group_tasks_add_volume(struct arena *a, struct list *to, const struct mount *m,
			    const char *name);

/* In the functions below, the service pass's `group` may be NULL. */

/* Returns which kind of local data the tasks of all services of the sidecar group leave on their
 * nodes. */
enum local_data group_tasks_data(const struct service_pass *sc);
/* Returns true if one of the sidecar group's tasks for this replica runs on the node that has its
 * volume's data. */
bool group_tasks_is_at_home(const struct service_pass *sc, const struct slot *slot);
/* Returns true if the node fits the main services of a global sidecar. */
bool group_tasks_fit_owners(const struct service_pass *sc, const struct node *n);
/* Returns true if sidecars have yet to start beside t, which an update has started. */
bool group_tasks_are_starting(struct service_pass *sc, const struct task *t);
/* Returns true if this service of a sidecar group must stop its old task before its new task
 * starts. */
bool group_tasks_stop_first(const struct group_member *m);

/* Scales the other services of the service's sidecar group with it. Returns false if the
 * transaction cannot do that now. */
[[nodiscard]] bool group_tasks_scale(struct pass *pass, const struct service *service,
				     uint64_t replicas);
#endif
