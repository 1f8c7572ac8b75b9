/* mounted.h - the volumes that a task leaves on its node's disk. Pure.
 *
 * Binds and anonymous volumes are included only if the service keeps them (model/persistent.h).
 * Other drivers, NFS, CIFS and volumes named after a task's id are never included. A name that
 * depends on the node keeps that part of its template: no engine has a volume of that name, but its
 * home is tracked like any other.
 */
#ifndef SB_APPLETS_MANAGER_STATE_MOUNTED_H
#define SB_APPLETS_MANAGER_STATE_MOUNTED_H
#include "applets/lib/model/persistent.h"

struct state;

/* The type of a mount in task.group_volumes that the task must run beside, without influencing it
 * (is_followed of struct mounted). */
#define MOUNTED_FOLLOWED "followed"

struct mounted {
	const char *name; /* with its template evaluated */
	char id[ID_LEN + 1]; /* volume_id(name) */
	const struct mount *mount; /* borrowed from the task */
	int is_of_slot; /* each replica has its own volume */
	/* only a service that must share its host mounts it (task.group_volumes) */
	int is_of_group;
	/* The volume belongs to a service that must share the task's host. The task stops, waits
	 * and starts for the volume, but does not influence its copies, moves and failovers. */
	int is_followed;
};

/* What the tasks of a spec leave on their nodes. */
enum local_data {
	DATA_NONE,
	DATA_OF_NODE, /* only volumes whose name is the same for all replicas */
	DATA_OF_SLOT,
};

enum local_data mounted_data(const struct task_spec *spec);
/* Evaluates the template in a mount's source, except for the parts that depend on the node. Returns
 * the text in `a`, or NULL if the template has an error. */
const char *mounted_expand(struct arena *a, const struct task *t, const char *source);
/* Returns true if mounted_by_task may find a volume. */
bool mounted_has_any(const struct task *t);
/* Returns a list of struct mounted, each name once; in a. */
struct list mounted_by_task(struct arena *a, const struct task *t);
/* Returns true if the task must run beside the named volume, but does not influence its copies,
 * moves and failovers (is_followed). */
bool mounted_is_followed(const struct task *t, const char *name);
/* Returns the task that the service's replica number `slot` would get, with only the members that
 * templates read. */
struct task mounted_slot_task(const struct service *s, uint64_t slot);
/* Returns the local volumes (struct mounted) that the service's replica number `slot` would mount;
 * in a. */
struct list mounted_by_slot(struct arena *a, const struct service *s, uint64_t slot);
/* Returns the volume with this name in a list of struct mounted, or NULL. */
const struct mounted *mounted_find(const struct list *all, const char *name);
/* Returns true if a replica of the service mounts the volume, or would after scaling up. Sets *slot
 * to that replica's number; to 0 if all replicas do. slot may be NULL. a: scratch memory. */
bool mounted_by_service(struct arena *a, const struct service *s, const char *name, uint64_t *slot);
/* Returns true for a service with at most one replica, or a job that runs one task at a time. */
bool mounted_runs_one_task(const struct service_spec *spec);
/* Returns true if the tasks of a service with this spec are pinned to that volume of theirs. */
bool mounted_is_pinned(const struct state *s, const struct service_spec *spec,
		       const struct mounted *m);
/* Returns true if the swarm's setting lets tasks leave their data, as in Docker. */
bool mounted_may_leave(const struct state *s);
#endif
