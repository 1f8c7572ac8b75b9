/* copy_peer.h - chooses the node that keeps a volume's copy (the "peer"). Pure. */
#ifndef SB_APPLETS_MANAGER_VOLUMES_SET_COPY_PEER_H
#define SB_APPLETS_MANAGER_VOLUMES_SET_COPY_PEER_H
#include "applets/manager/placement/placing.h"

/* Returns true if the copy needs another node. If its node is down, it is given wait_ns to return;
 * until then, *wake_ns is set to the end of that time. */
bool copy_peer_must_change(const struct pass *pass, const struct task_spec *spec, int64_t wait_ns,
			   const struct volume_copy *copy, int64_t *wake_ns);
/* Returns true if other volumes of the tasks' project may have chosen their copy's node in this
 * pass. The next pass can then choose the same node. */
bool copy_peer_must_wait(struct pass *pass, const struct node *home,
			 const struct task *const *tasks, uint32_t count);
/* Chooses the copy's node among the rated nodes, or says in copy->err why no node fits. The
 * constraints of the tasks count, too. A project's volumes on one host prefer the same node for
 * their copies. */
void copy_peer_choose(struct placing *all, const struct node *home, const struct task *const *tasks,
		      uint32_t count, struct volume_copy *copy);
#endif
