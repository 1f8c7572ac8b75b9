/* whole_copy.h - the copy from which a volume could continue, and its age. Pure.
 *
 * A copy is whole once its peer has reported it, and counts while that peer is in the swarm.
 * ../volumes/set/failover.c decides whether tasks may use it.
 *
 * While the data does not change, the log does not hear that a copy is still current. Each manager
 * keeps these confirmations in its memory (../idle_copies.c), so a stored `copied_at` may be too
 * early: read it through whole_copy_confirmed. The leader stores the later time with the volume's
 * next change, and as soon as the home is lost.
 */
#ifndef SB_APPLETS_MANAGER_MOUNTS_WHOLE_COPY_H
#define SB_APPLETS_MANAGER_MOUNTS_WHOLE_COPY_H
#include "applets/manager/state/state.h"
#include "applets/lib/model/volume.h"

#define COPY_GRACE_NS (60 * SECOND_NS) /* for a copy that is due */

/* A value of the state's `confirmed_copies`, whose key is the name of a set's first volume. */
struct confirmed_copy {
	uint64_t generation, step;
	int64_t at_ns; /* the swarm's time at which that copy still had all writes */
};

void whole_copy_confirm(struct state *s, const struct volume *first, struct confirmed_copy c);
/* For a volume that has been removed. */
void whole_copy_forget(struct state *s, const struct volume *v);
/* Returns the stored volume's copy, which may be nullptr. If the copy has a confirmation, the
 * result is in a, and has that time. */
struct volume_copy *whole_copy_confirmed(struct arena *a, const struct state *s,
					 const struct volume *v);

/* Returns the whole copy from which v can continue: its set's `copy`, else its former one; or
 * nullptr. copy may be nullptr. */
const struct volume_copy *whole_copy_find(const struct state *s, const struct volume *v,
					  const struct volume_copy *copy);
/* Returns v's former copy for the time after `copy`, which has these volumes in that folder; in
 * a. */
struct volume_former *whole_copy_as_former(struct arena *a, const struct state *s,
					   const struct volume *v, const char *folder,
					   struct strings volumes, const struct volume_copy *copy);
/* Returns true if a whole copy is too late at that time: `health` then warns, and no failover takes
 * it unasked. every_ns: its interval, above 0. */
bool whole_copy_is_old(const struct volume_copy *copy, int64_t every_ns, int64_t at_ns);
/* Returns the age of a whole copy. now_ns: the swarm's time, which dates each copy and may be ahead
 * of every clock. So clients get this age, and compute none from `copied_at`. */
uint64_t whole_copy_age_ns(const struct volume_copy *copy, int64_t now_ns);
/* Returns how long the service's labels let a lost home take to return; 0: they do not say. */
int64_t whole_copy_wait_ns(const struct service *s);
#endif
