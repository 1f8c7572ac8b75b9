/* group_tasks.h - keeps the tasks of a group (state/group.h) together. Pure.
 *
 * The members' tasks with the same slot number, or on the same
 * node if they are global, have one place, and run on one node. A job joins the first place.
 *
 * A root gets a node that fits all members. A guest gets the node of its owners' tasks, and keeps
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

/* A group with its tasks, in one pass. */
struct group_view {
	struct pass *turn;
	struct group group;
	/* The others take the slot numbers of this member; NULL: no member has replicas. */
	const struct service *lead;
	uint64_t first_slot; /* of the lead */
	struct group_task *tasks; /* sorted by place */
	uint32_t task_count;
};

struct group_task {
	const struct task *task;
	const struct group_member *member;
	uint64_t slot; /* of its place */
};

/* The tasks of one place, newest first. */
struct group_place {
	const struct group_task *first, *end;
};

/* Returns the service's group in the pass's arena; NULL without a group. service may be NULL. */
struct group_view *group_tasks_view(struct pass *turn, const struct service *service);
/* Returns the place of a slot of the view's service. node_id: for slot 0. */
struct group_place group_tasks_place(const struct group_view *v, uint64_t slot,
				     const char *node_id);
/* Returns the member's newest task that should run, else its newest task, or NULL. */
const struct task *group_tasks_find(struct group_place at, const struct group_member *m);
/* Returns the staged task of a member's slot, also a failed one, while the task that it replaces
 * should run; else NULL. Places have no staged tasks. member: an index. */
const struct task *group_tasks_staged(const struct group_view *v, uint32_t member, uint64_t slot);
/* Returns 1 if the task has ended, and has left a container whose volumes a guest can use. */
int group_tasks_has_left_container(const struct task *t);
/* Returns 1 if a task of the place finds no room beside t, and has asked the group to move. */
int group_tasks_is_asked_to_move(struct group_place at, const struct task *t);
/* Returns 1 if an owner's task has a node, and a guest can join it. t may be NULL. */
int group_tasks_can_lend(const struct task *t, int must_run);
/* Returns 1 if a task must leave because an owner's task has ended, or its place moves. v may be
 * NULL: a task keeps its owners until an update has replaced it. */
int group_tasks_must_stop(struct pass *turn, const struct group_view *v, const struct task *t);
/* Returns 1 if the member has tasks to place. */
int group_tasks_is_counted(const struct group_member *m);
/* Returns task.group_volumes for a task of the view's service, with those of its neighbours
 * (manager/project_placement/affinity.h). v may be NULL. before: the volumes of its slot so far. */
struct list group_tasks_volumes(struct pass *turn, const struct group_view *v, const struct task *t,
				const struct list *before);
/* Appends a copy of the mount with this source to such a list, unless that has the volume. */
void group_tasks_add_volume(struct arena *a, struct list *to, const struct mount *m,
			    const char *name);

/* These take a service pass, whose `group` may be NULL. */

/* Returns what the tasks of all members leave on their nodes. */
enum local_data group_tasks_data(const struct service_pass *sc);
/* Returns 1 if a task of the slot's place is on the home of its volume. */
int group_tasks_is_at_home(const struct service_pass *sc, const struct slot *slot);
/* Returns 1 if the node fits the owners of a global service. */
int group_tasks_fit_owners(const struct service_pass *sc, const struct node *n);
/* Returns 1 if guests have yet to run beside t, which an update has started. */
int group_tasks_are_starting(struct service_pass *sc, const struct task *t);
/* Returns 1 if the member's old task must stop before its new task starts. */
int group_tasks_stop_first(const struct group_member *m);

/* Scales the other members with the service. Returns 0 if the transaction cannot do that now. */
[[nodiscard]] int group_tasks_scale(struct pass *turn, const struct service *service,
				    uint64_t replicas);
#endif
