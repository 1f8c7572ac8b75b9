/* affinity.h - keeps a project on one host, and its services with what they need. Pure.
 *
 * The problem. The services of a compose file may rely on their host, and on each other's files, in
 * more ways than any list has. And a project on three hosts fails with each.
 *
 * The design. `compose up` stores each service's needs (model/affinity_label.h), and these files
 * answer every question about them, from the state alone. The first of these that applies decides a
 * task's node:
 *
 *	1. its data		as for any service: volumes/set/volume_set.h. A copy or a move takes
 *				the service along, whatever else it needs of its host
 *	2. its host		where it has first run with that need (task.needed_host)
 *	3. its neighbours	the services with which it shares something
 *	4. its last node	while that is fit
 *	5. its project's home	only a preference, and only for a single replica or a job
 *
 * Once a project is a whole (mounts/project_data.h), its home comes before the last node. Its
 * single services then wait for a home with data that is down, and return to it by themselves.
 *
 * Neighbours need no mechanism of their own where they have data. Each task is also pinned to the
 * others' volumes (task.group_volumes), so all are one set, and wait and move together. But a set
 * that fails over must not come to depend on a set that does not: the latter's tasks only follow
 * its volumes (struct mounted), and wait if they cannot.
 *
 *	affinity.c              the node for a new task
 *	affinity_destination.c  where a running task belongs
 *	affinity_report.c       both in words
 *	project_home.c          a project's stored home; home_rules.c: how it is chosen
 *	project_service.c       the services with needs, and where each one is
 *	neighbours.c            who runs together, and the volumes that this adds to a task
 *	live_migration.c        a project that leaves its host; move_check.c: why it cannot
 *	spreading.c             the moves that even the nodes out again
 *
 * A service without the label gets NULL, 0 or an empty result from each function. Results are in
 * the turn's arena. This folder calls only mounts/, placement/, pass/ and state/.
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
	const char *why; /* the task must wait; else NULL */
	uint64_t causes;
};

/* Chooses among the nodes as they are rated for t. usual: the node that t gets without these rules,
 * because its slot is there or was sent there; or NULL. */
struct affinity_choice affinity_choose(const struct placing *all, const struct task *t,
				       const struct candidate *usual);
/* Returns 1 if the service's task has waited long enough for a lost home. Else checks the service
 * again in time. */
int affinity_has_waited(struct service_pass *sc);
/* Completes a task that has just got its node. The rest of the pass takes that node into
 * account. */
void affinity_note_assigned(struct pass *turn, struct task *t);
/* Sets needed_host and follows_home of a new task, or of a running task of the present spec. */
void affinity_mark(struct pass *turn, struct task *t);
/* Returns the id of the host that the service needs, and leaves only after a command; or NULL. */
const char *affinity_held_on(struct pass *turn, const struct service *s);
/* Returns 1 if that, or a neighbour's such need, holds a service without data on this node. */
int affinity_holds(struct pass *turn, const struct service *s, const struct node *n);
/* Returns 1 if a service with this spec has a need that could. a: scratch memory. */
int affinity_may_hold(struct arena *a, const struct service_spec *spec);
/* Returns 1 if the service is held on a host, and has neither a task nor a neighbour to gather. */
int affinity_is_in_place(struct pass *turn, const struct service *s);
/* Returns 1 if the service must run with another. */
int affinity_has_neighbours(struct pass *turn, const struct service *s);
/* Returns 1 if the service has a need of its host, or has neighbours. */
int affinity_is_confined(struct pass *turn, const struct service *s);
/* Returns the id of the node to which a running task without data should move, or NULL. is_asked:
 * by an operator's rebalancing. */
const char *affinity_destination(struct pass *turn, const struct task *t, int is_asked);
/* Adds the neighbours' volumes to those of t's group (struct mount). before: what t, or else the
 * last task of its slot, is pinned to so far. */
void neighbours_add_volumes(struct pass *turn, const struct task *t, const struct list *before,
			    struct list *volumes);
/* Returns 1 if the change may concern other services than its own. */
int affinity_is_affected(const struct change *change);
/* After such a change, call it for each project: adds those services to the queue. Returns the
 * number of services that it has looked at. */
uint32_t affinity_wake(struct pass *turn, const char *project, struct work_queue *queue);

/* What users read. Each text may be NULL, except `hold`. */
struct affinity_report {
	const char *home_id, *home_reason;
	const char *first_reason; /* why the managers have chosen that home */
	const char *runs_on; /* id of the node where a single service runs */
	const char *hold; /* what decides the service's node, with the key and its value */
	const char *way_out;
	const char *host_need, *needed_id; /* a need that is not data, and the node that meets it */
	const char *left_behind; /* why it waits for a neighbour whose data is elsewhere */
	int is_single, has_neighbours;
	int is_away; /* from its home, to which a rebalancing would bring it */
};

/* Returns 0 for a service without the label. */
int affinity_report(struct pass *turn, const struct service *s, struct affinity_report *out);
/* Returns why a task waits for its volumes; if one is a neighbour's, after the reason for that. */
const char *affinity_report_wait(struct pass *turn, const struct task *t, const char *why);
/* Returns a sentence with the command that brings the service to a neighbour from which it runs
 * apart; or NULL. */
const char *affinity_report_apart(struct pass *turn, const struct service *s);
/* Likewise for a service that runs apart from its project. Sets *is_notice if the operator need not
 * act: it will return by itself, or the user's files tie it to a neighbour. */
const char *affinity_report_split(struct pass *turn, const struct service *s, int *is_notice);
#endif
