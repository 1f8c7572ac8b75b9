/* required_volumes.h - keeps a task where a volume exists that its mount cannot create. Pure.
 *
 * On any other node, the engine would create a plain and empty volume of that name. This concerns
 * volumes such as NFS whose mount names no driver.
 *
 * The reverse is stranded data: a mount asks for NFS or another driver, but a node's volume of that
 * name is on its disk. It is older than the mount's options, or 0.3 has created it on Podman.
 *
 * A task with a required volume waits if no node with that volume can take it. It runs anywhere
 * under `--volumes leave`, and in a global service whose volume is not `external`.
 */
#ifndef SB_APPLETS_MANAGER_PLACEMENT_REQUIRED_VOLUMES_H
#define SB_APPLETS_MANAGER_PLACEMENT_REQUIRED_VOLUMES_H
#include "applets/manager/placement/placing.h"

/* The services that mount a remote volume, found once per pass. Zero it first. */
struct remote_volume_users {
	struct service *items; /* their specs are converted by required_volumes_as_local */
	uint32_t count;
	int is_known;
};

/* Returns true if a mount of the spec asks for a volume whose data is not on its node. */
bool required_volumes_has_remote(const struct task_spec *spec);
/* Returns the spec with only its remote mounts, turned into plain volumes, for use with
 * mounted.h. */
struct task_spec required_volumes_as_local(struct arena *a, const struct task_spec *spec);
/* Returns a host that has local data of v, which a mount of v with NFS or another driver would
 * leave unused; or NULL. v may be NULL. */
const struct volume_holder *required_volumes_stranded(const struct volume *v);
/* Returns true if the volume has local data that some service's remote mount leaves unused. */
bool required_volumes_strands(struct pass *pass, struct remote_volume_users *users,
			      const struct volume *v);
/* Returns true if a task may run only where this volume exists. a: scratch memory. */
bool required_volumes_is_needed(struct arena *a, const struct state *s, const struct volume *v);
/* Returns why each node of p cannot take the task, for placing_narrow, in the pass's arena. Returns
 * NULL if any node can. If of_slot is 1, checks the volumes that only this replica has; otherwise
 * the task's other volumes. */
const struct unfitness *required_volumes_rate(const struct placing *p, const struct task *t,
					      int of_slot);
#endif
