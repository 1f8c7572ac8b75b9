/* whole_copy.h - the copy from which a volume could continue, and its age. Pure.
 *
 * A copy is whole once its peer has reported it, and counts while that peer is in the swarm.
 * ../volumes/set/failover.c decides whether tasks may use it.
 */
#ifndef SB_APPLETS_MANAGER_MOUNTS_WHOLE_COPY_H
#define SB_APPLETS_MANAGER_MOUNTS_WHOLE_COPY_H
#include "applets/manager/state/state.h"
#include "applets/lib/model/volume.h"

#define COPY_GRACE_NS (60 * SECOND_NS) /* for a copy that is due */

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
