/* holder.h - decides which host has a volume's valid data, and so where a task must run. Pure.
 *
 * The problem. Several hosts may have data under one volume name: a user has created it by hand,
 * replicas have written it on each node, or the managers have been restored from a backup. Often
 * nothing shows which data is the newest. A task that starts on the wrong data hides the right
 * data.
 *
 * The design. A holder (model/volume.h) is a host with data under that name. It is a contender if
 * it may have the newest data. With one contender, the task runs there. With several, the volume is
 * undecided, and the task waits until the operator chooses. holder_choose has the few
 * exceptions.
 */
#ifndef SB_APPLETS_MANAGER_MOUNTS_HOLDER_H
#define SB_APPLETS_MANAGER_MOUNTS_HOLDER_H
#include "applets/manager/state/state.h"
#include "applets/lib/model/volume.h"

/* The counted_era of a node that ran tasks before the swarm stored volumes, until the node first
 * lists its volumes. An era is the time between two restores of the managers. No era has this
 * number, so the leader waits for the node's list as it does after such a restore. */
#define ERA_UNLISTED (UINT64_C(1) << 52)

/* Returns the name of the host h, which has data of a volume. Without a name, returns its node's
 * id. */
const char *holder_hostname(const struct state *s, const struct volume_holder *h);
/* Returns true if the host h, which should have a volume's data, is down or removed, or lacks the
 * data. h may be nullptr. */
bool holder_is_lost(const struct state *s, const struct volume_holder *h);
/* Returns true if the host h has the newer data that v had to continue without (v->loss). */
bool holder_has_lost_writes(const struct state *s, const struct volume *v,
			    const struct volume_holder *h);
/* Returns true if the host h has old data from before v's last failover, import or restore. h may
 * be nullptr. */
bool holder_has_unmerged_data(const struct state *s, const struct volume *v,
			      const struct volume_holder *h);
/* Returns true if a move has brought v back to the host of v->loss. That host's previous data is
 * then kept as old data. */
bool holder_is_back_on_lost_host(const struct state *s, const struct volume *v);
/* Returns true if the host h has data of the volume that may be newer, which a move to that host
 * must not replace. Old data is no obstacle: the node keeps it beside the new content, and a prune
 * keeps it if it may have newer writes. h may be nullptr. */
bool holder_bars_move(const struct volume_holder *h);
/* Returns true if the host h must delete a volume of which it may have only the failover copy. A
 * node's volume list does not show copies, so the leader's order to delete requires a minimum
 * level, and the node reports when it is done. */
bool holder_removes_only_copy(const struct state *s, const struct volume_holder *h);

/* In the functions below, `a` holds the result, or is scratch memory. */

/* Returns true if the host h may have v's newest data, and a task must run where that data is. */
bool holder_is_awaited(struct arena *a, const struct state *s, const struct volume *v,
		       const struct volume_holder *h);
/* Returns true if the task runs on the home (the node with the valid data) of one of its volumes.
 * For a volume without a home, any host that may have the newest data counts. */
bool holder_is_under_task(struct arena *a, const struct state *s, const struct task *t);
/* Returns the host with v's data on which the task must run. If the volume has a home (the node
 * known to have the valid data), no other host is returned. nullptr means that any node will do,
 * unless *is_undecided is set: then the operator must choose. v may be nullptr. If t is nullptr, a
 * task without constraints is assumed. */
const struct volume_holder *holder_choose(const struct state *s, const struct volume *v,
					  const struct task *t, bool *is_undecided);
/* If a task should run but the operator must first choose among several hosts' data, returns a
 * message that says so, with the commands to run. Otherwise returns nullptr. */
const char *holder_question(struct arena *a, const struct state *s, const struct volume *v);
#endif
