/* whole_copy.h - finds the complete copy from which a volume could continue, and its age. Pure.
 *
 * A copy is complete ("whole") once its node has reported it, and is valid while that node is in
 * the swarm. ../volumes/set/failover.c decides whether tasks may use it.
 *
 * While the data does not change, confirmations that a copy is still current are not written to the
 * log. Each manager keeps them in memory (../idle_copies.c), so a stored `copied_at` may be too
 * early: read it through whole_copy_confirmed. The leader stores the later time with the volume's
 * next change, and as soon as the home is lost.
 */
#ifndef SB_APPLETS_MANAGER_MOUNTS_WHOLE_COPY_H
#define SB_APPLETS_MANAGER_MOUNTS_WHOLE_COPY_H
#include "applets/manager/state/state.h"
#include "applets/lib/model/volume.h"

#define COPY_GRACE_NS (60 * SECOND_NS) /* the delay that is tolerated for a copy */

/* A confirmation that a failover copy is still current. It is a value of the state's
 * `confirmed_copies`, whose key is the name of the first of the volumes that are copied
 * together. */
struct confirmed_copy {
	uint64_t generation, step;
	int64_t at_ns; /* the swarm's time at which that copy still had all writes */
};

void whole_copy_confirm(struct state *s, const struct volume *first, struct confirmed_copy c);
/* Forgets when the copy of a removed volume was last confirmed to be current. */
void whole_copy_forget(struct state *s, const struct volume *v);
/* Returns the stored volume's copy, which may be nullptr. If the nodes have since confirmed that
 * the copy is still current, the result is allocated in a, and its copied_at is the time of that
 * confirmation. */
struct volume_copy *whole_copy_confirmed(struct arena *a, const struct state *s,
					 const struct volume *v);

/* Returns the complete failover copy from which v can continue: `copy`, which is the current copy
 * of v and the volumes copied with it, or else the previous copy, or else nullptr. copy may be
 * nullptr. */
const struct volume_copy *whole_copy_find(const struct state *s, const struct volume *v,
					  const struct volume_copy *copy);
/* Returns what v should store as its former copy once `copy` is replaced; in `a`. `folder` and
 * `volumes` say where `copy` is and what it contains. */
struct volume_former *whole_copy_as_former(struct arena *a, const struct state *s,
					   const struct volume *v, const char *folder,
					   struct strings volumes, const struct volume_copy *copy);
/* Returns true if a complete copy is overdue at that time. `health` then warns, and no automatic
 * failover uses the copy. every_ns is the copy's interval, above 0. */
bool whole_copy_is_old(const struct volume_copy *copy, int64_t every_ns, int64_t at_ns);
/* Returns the age of a complete copy. now_ns is the swarm's time, which dates each copy and may be
 * ahead of every clock. So clients receive this age, and must not compute it from `copied_at`. */
uint64_t whole_copy_age_ns(const struct volume_copy *copy, int64_t now_ns);
/* Returns how long the service's labels say to wait for the lost node with its data before a
 * failover, or 0 if they do not say. */
int64_t whole_copy_wait_ns(const struct service *s);
#endif
