/* holder.h - what a host's data of a volume is worth, and whose data a task needs. Pure.
 *
 * The problem. Several hosts may have data of one name: a user has made it by hand, replicas have
 * written it on each node, or the managers have returned to a backup. Often nothing tells which of
 * it is the newest. A task that starts on the wrong data hides the right data.
 *
 * The design. A holder (model/volume.h) is a contender if it may have the newest data. With one
 * contender, the task goes there. With several, the volume is undecided, and the task waits until
 * the operator chooses. holder_choose has the few exceptions.
 */
#ifndef SB_APPLETS_MANAGER_MOUNTS_HOLDER_H
#define SB_APPLETS_MANAGER_MOUNTS_HOLDER_H
#include "applets/manager/state/state.h"
#include "applets/lib/model/volume.h"

/* The counted_era of a node that has run tasks before the swarm stored volumes, until its first
 * list. No era has that number, so the node is awaited as after a restore of the managers. */
#define ERA_UNLISTED (UINT64_C(1) << 52)

/* Returns the name of the holder's host; without a name, its node's id. */
const char *holder_hostname(const struct state *s, const struct volume_holder *h);
/* Returns true if the holder's node is down or removed, or lacks the data. h may be nullptr. */
bool holder_is_lost(const struct state *s, const struct volume_holder *h);
/* Returns true if the holder has the newer data that v->loss has left behind. */
bool holder_has_lost_writes(const struct state *s, const struct volume *v,
			    const struct volume_holder *h);
/* Returns true if the holder has old data from before v's last failover, import or restore. h may
 * be nullptr. */
bool holder_has_unmerged_data(const struct state *s, const struct volume *v,
			      const struct volume_holder *h);
/* Returns true if a move has brought v back to the host of v->loss. That host's own data is then a
 * displaced content. */
bool holder_is_back_on_lost_host(const struct state *s, const struct volume *v);
/* Returns true if the holder's node has data of unknown order, which no move may replace. Old data
 * is no obstacle: the node keeps it beside the new content, and a prune spares it if it may have
 * newer writes. h may be nullptr. */
bool holder_bars_move(const struct volume_holder *h);
/* Returns true if the holder's node may have only a copy to delete. No list shows when that is
 * gone, so the order gets a level, and the node reports its end. */
bool holder_removes_only_copy(const struct state *s, const struct volume_holder *h);

/* `a` has the result, or is scratch memory. */

/* Returns true if the holder is a contender, and a task is pinned to the volume. */
bool holder_is_awaited(struct arena *a, const struct state *s, const struct volume *v,
		       const struct volume_holder *h);
/* Returns true if the task is on the home of one of its volumes; without a home, on a contender. */
bool holder_is_under_task(struct arena *a, const struct state *s, const struct task *t);
/* Returns the holder on whose node the task must run, which is never another than the home;
 * nullptr: any node, unless *is_undecided. v may be nullptr. t nullptr: a task without
 * constraints. */
const struct volume_holder *holder_choose(const struct state *s, const struct volume *v,
					  const struct task *t, bool *is_undecided);
/* Returns the question to the operator if the volume is undecided for a task that should run, with
 * the commands that answer it. Else nullptr. */
const char *holder_question(struct arena *a, const struct state *s, const struct volume *v);
#endif
