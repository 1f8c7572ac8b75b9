/* affinity.h - keeps a project on one host, and its services with what they need. Pure.
 *
 * The problem. The services of a Compose file may rely on their host, and on each other's files, in
 * more ways than can be listed. And a project that is spread over three hosts fails with any of
 * them.
 *
 * The design. `compose up` stores each service's "needs", the settings that depend on the host
 * (model/affinity_label.h). "Neighbours" are services that must run on the same host, and a
 * "single" service has one replica and no placement settings. This folder decides from the state
 * alone. The first rule that applies chooses a task's node:
 *
 *	1. its data		as for any service: volumes/set/volume_set.h. A copy or a move takes
 *				the service along, whatever else it needs of its host
 *	2. its host		where it has first run with that need (task.needed_host)
 *	3. its neighbours	the services with which it shares something
 *	4. its last node	while that is fit
 *	5. its project's home	only a preference, and only for a single replica or a job
 *
 * Once a project is treated as a unit (mounts/project_data.h), its home comes before the last node.
 * Its single services then wait for a home with data that is down, and return to it by themselves.
 *
 * Neighbours with data need no mechanism of their own. Each task is also pinned to the others'
 * volumes (task.group_volumes), so all are one set, and wait and move together. But a set that
 * fails over must not come to depend on a set that does not. So the tasks of the set without
 * failover only follow the other set's volumes (struct mounted), and wait if they cannot.
 *
 *	affinity.c              the node for a new task
 *	affinity_destination.c  where a running task belongs
 *	affinity_report.c       explains both to users
 *	project_home.c          a project's stored home; home_rules.c: how it is chosen
 *	project_service.c       the services with needs, and where each one is
 *	neighbours.c            who runs together, and the volumes that this adds to a task
 *	live_migration.c        a project that leaves its host; move_check.c: why it cannot
 *	spreading.c             the moves that even the nodes out again
 *
 * For a service without the label, each function returns NULL, 0 or an empty result. Results are in
 * the pass's arena. This folder calls only mounts/, placement/, pass/ and state/.
 *
 * docs/reference/placement.md has the rules that users see.
 */
#ifndef SB_APPLETS_MANAGER_PROJECT_PLACEMENT_AFFINITY_H
#define SB_APPLETS_MANAGER_PROJECT_PLACEMENT_AFFINITY_H
#include "applets/manager/pass/pass.h"
#include "applets/manager/pass/work_queue.h"

struct placing;
struct service_pass;

struct affinity_choice {
	const struct candidate *node; /* NULL: the scheduler's other rules decide */
	const char *why; /* why the task must wait, or NULL */
	uint64_t causes;
};

/* Chooses a node for t among the rated nodes. `usual` is the node that t would get without these
 * rules, because its slot is there or was sent there; or NULL. */
struct affinity_choice affinity_choose(const struct placing *all, const struct task *t,
				       const struct candidate *usual);
/* Returns true if the service's task has waited long enough for its project's home node, which is
 * down. Otherwise schedules another check of the service. */
bool affinity_has_waited(struct service_pass *sc);
/* Records a task's dependence on its host after the task has got its node. The rest of this pass of
 * the control loops takes that node into account. */
void affinity_note_assigned(struct pass *pass, struct task *t);
/* Records in a task whether it must stay on one host (needed_host), or depends on no host
 * (follows_home). t is a new task, or a running task with its service's current spec. */
void affinity_mark(struct pass *pass, struct task *t);
/* Returns the id of the host on which the service's settings depend, and which it leaves only after
 * a user's command; or NULL. */
const char *affinity_held_on(struct pass *pass, const struct service *s);
/* Returns true if a service without data is pinned to this node, by its own settings or by those of
 * a service that must run beside it. */
bool affinity_holds(struct pass *pass, const struct service *s, const struct node *n);
/* Returns true if the spec has a setting that could pin the service to a host. `a` is scratch
 * memory. */
bool affinity_may_hold(struct arena *a, const struct service_spec *spec);
/* Returns true if the service is pinned to a host, and none of its tasks, nor any service that must
 * run beside it, has to be moved there. */
bool affinity_is_in_place(struct pass *pass, const struct service *s);
/* Returns true if the service must run on the same host as another service. */
bool affinity_has_neighbours(struct pass *pass, const struct service *s);
/* Returns true if the service has a setting that depends on its host, or must run beside another
 * service. */
bool affinity_is_confined(struct pass *pass, const struct service *s);
/* Returns the id of the node to which a running task without data should move, or NULL. is_asked
 * says that an operator has requested rebalancing. */
const char *affinity_destination(struct pass *pass, const struct task *t, int is_asked);
/* Adds to `volumes` (struct mount) the volumes of the services that must run beside t. `before`
 * holds the volumes to which t, or else its slot's last task, is pinned so far. */
void neighbours_add_volumes(struct pass *pass, const struct task *t, const struct list *before,
			    struct list *volumes);
/* Returns true if the change may concern other services than its own. */
bool affinity_is_affected(const struct change *change);
/* Queues the project's services that a change may concern. Call it for each project after
 * affinity_is_affected has returned 1. Returns the number of services that it has looked at. */
uint32_t affinity_wake(struct pass *pass, const char *project, struct work_queue *queue);

/* The explanation of a service's placement for users. Each text may be NULL, except `hold`. */
struct affinity_report {
	const char *home_id, *home_reason;
	const char *first_reason; /* why the managers have chosen that home */
	const char *runs_on; /* the id of the node on which a one-replica service runs */
	const char *hold; /* what decides the service's node, with the key and its value */
	const char *way_out;
	/* a setting, other than data, that depends on the host; and that host's node */
	const char *host_need, *needed_id;
	/* why the service waits for a service that must run beside it, but whose data is
	 * elsewhere */
	const char *left_behind;
	int is_single, has_neighbours;
	/* the service is away from its project's home node, to which rebalancing would return it */
	int is_away;
};

/* Fills *out and returns 1, or returns 0 for a service without the affinity label. */
int affinity_report(struct pass *pass, const struct service *s, struct affinity_report *out);
/* Returns `why`, the reason that a task waits for its volumes. If a volume belongs to another
 * service, first explains why the two must run together. */
const char *affinity_report_wait(struct pass *pass, const struct task *t, const char *why);
/* If the service runs apart from a service that must run beside it, returns a sentence with the
 * command that brings them together. Otherwise returns NULL. */
const char *affinity_report_apart(struct pass *pass, const struct service *s);
/* Works like affinity_report_apart for a service that runs apart from its project. Sets *is_notice
 * if the operator need not act: the service will return by itself, or the user's files tie it to
 * another service. */
const char *affinity_report_split(struct pass *pass, const struct service *s, int *is_notice);
#endif
