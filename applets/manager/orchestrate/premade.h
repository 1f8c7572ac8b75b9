/* premade.h - keeps a task on the nodes that have a volume which its mount cannot create. Pure.
 *
 * On any other node, the engine would create a plain and empty volume of that name. This concerns
 * volumes such as NFS whose mount names no driver.
 *
 * The reverse is stranded data: a mount asks for NFS or another driver, but a node's volume of that
 * name is on its disk. It is older than the mount's options, or 0.3 has created it on Podman.
 */
#ifndef SB_APPLETS_MANAGER_ORCHESTRATE_PREMADE_H
#define SB_APPLETS_MANAGER_ORCHESTRATE_PREMADE_H
#include "applets/manager/orchestrate/placing.h"

/* The services with such mounts, found once in a pass. Begins zeroed. */
struct premade_users {
	struct service *items; /* after premade_as_local */
	uint32_t count;
	int is_known;
};

/* Returns 1 if a mount of the spec asks for a volume whose data is not on its node. */
int premade_has_remote(const struct task_spec *spec);
/* Returns the spec with only those mounts, as plain volumes, for the questions of mounted.h. */
struct task_spec premade_as_local(struct arena *a, const struct task_spec *spec);
/* Returns a holder whose data such a mount would strand, or NULL. v may be NULL. */
const struct volume_holder *premade_stranded(const struct volume *v);
/* Returns 1 if the volume has stranded data of any service. */
int premade_strands(struct pass *turn, struct premade_users *users, const struct volume *v);
/* Returns 1 if a task may run only where this volume exists. a: scratch memory. */
int premade_is_needed(struct arena *a, const struct state *s, const struct volume *v);
/* Returns why each node of p cannot take the task, for placing_narrow; in the pass's arena. NULL:
 * any node can. of_slot: 1 judges by the volumes of the task's slot, 0 by its other volumes. */
const struct unfitness *premade_rate(const struct placing *p, const struct task *t, int of_slot);
#endif
