/* bound.h - what the swarm's volumes (model/volume.h) mean for tasks and users. Pure.
 *
 * A task is bound to a volume if it must run where that volume's data is. That holds for the
 * volumes of a slot, and for the other local volumes of a service that runs one task at a time.
 * Several replicas and global services have a volume of that name on each node.
 *
 *	census.c    what the nodes hold: sorts their reports into the volumes' holders
 *	keeper.c    each volume's home and group, and the commands' wishes
 *	salvage.c   the copies that nodes report after the managers were restored
 *	moves.c     copies, moves, failovers and imports
 *	copies.c    the peer that keeps a copy, and its reports
 *	errands.c   the jobs that follow for the nodes
 *	homing.c    the node for a bound task
 *	premade.c   the nodes for other tasks, if their mounts cannot create the volume
 *	bound.c     the questions below; edits.c: the changes of one pass
 *	homes.c     the records of level 1, which has no volumes, and their adoption
 */
#ifndef SB_APPLETS_MANAGER_VOLUMES_BOUND_H
#define SB_APPLETS_MANAGER_VOLUMES_BOUND_H
#include "applets/manager/state/mounted.h"
#include "applets/manager/state/state.h"

/* Returns 1 if the tasks of a service with this spec are bound to that volume of theirs. */
int bound_by_spec(const struct state *s, const struct service_spec *spec, const struct mounted *m);
/* Returns the volumes to which the task is bound: struct mounted, in a. */
struct list bound_volumes(struct arena *a, const struct state *s, const struct task *t);
/* Returns the copy of the task's volumes, at any level, as the API shows it; in a. NULL: they are
 * not copied. */
struct volume_copy *bound_copy(struct arena *a, const struct state *s, const struct task *t);
/* Returns 1 if the task must stop for its volume: that is replaced or moves, or its node's data no
 * longer counts. a: scratch memory, as in the next. */
int bound_must_stop(struct arena *a, const struct state *s, const struct task *t);
/* Returns 1 if the task is on the home of a volume to which it is bound. */
int bound_is_at_home(struct arena *a, const struct state *s, const struct task *t);
/* Returns 1 if the task is bound to the volume with that id. a: scratch memory. */
int bound_to(struct arena *a, const struct state *s, const struct task *t, const char *id);
/* Returns 1 if the swarm's setting lets tasks leave their data, as in Docker. */
int bound_may_leave(const struct state *s);
/* Returns 1 if the node meets the spec's constraints and platforms. */
int bound_fits(const struct state *s, const struct task_spec *spec, const struct node *n);
/* Returns the question to the operator if a task that should run cannot know which host's data is
 * the newest, with the commands that answer it; in a. Else NULL. */
const char *bound_question(struct arena *a, const struct state *s, const struct volume *v);
/* Returns 1 if the holder has the newer data that v->loss has left behind. */
int bound_has_lost(const struct state *s, const struct volume *v, const struct volume_holder *h);
/* Returns 1 if a move to the holder's node would replace data that may be newer. h may be NULL. */
int bound_bars_move(const struct state *s, const struct volume *v, const struct volume_holder *h);
/* Returns the name of a holder's host. */
const char *bound_host(const struct state *s, const struct volume_holder *h);
#endif
