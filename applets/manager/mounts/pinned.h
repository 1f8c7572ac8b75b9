/* pinned.h - which tasks must run where a volume's data is. Pure.
 *
 * A task is pinned to the volumes of its slot, and to the other local volumes of a service that
 * runs one task at a time. Several replicas and global services have a volume of that name on each
 * node, unless the replicas stay together (model/persistent.h), as a project's do.
 *
 * The files of this folder say what services' mounts and the stored volumes mean. They only read
 * the state, and call only placement/, pass/ and state/. ../volumes/ changes the volumes.
 *
 *	pinned.c       the tasks of a volume        holder.c        whose data a task needs
 *	mount_users.c  its services                 whole_copy.c    the copy that it can go back to
 *	eviction.c     when a task must stop        project_data.c  a project's data as one whole
 *	data_writers.c, database.c, bind_volume.c   what the backups must save
 *	folder_origin.c, nested.c, vanished.c       the folders of a host
 *	wanted_files.c, unfit_files.c               a release's files in a folder
 *	former_spec.c, moved_folders.c              the mounts after a rollback
 */
#ifndef SB_APPLETS_MANAGER_MOUNTS_PINNED_H
#define SB_APPLETS_MANAGER_MOUNTS_PINNED_H
#include "applets/manager/state/mounted.h"
#include "applets/manager/state/state.h"

/* ---- one task; `a` has the result, or is scratch memory ---- */

/* Returns the volumes to which the task is pinned, as a list of struct mounted. */
struct list pinned_volumes(struct arena *a, const struct state *s, const struct task *t);
/* Returns true if the task is pinned to the volume with that id. */
bool pinned_to(struct arena *a, const struct state *s, const struct task *t, const char *id);
/* Returns the copy of the task's volumes as the API shows it, or nullptr if they are not copied.
 * With or_former, the node and the time are those of the previous copy until the new copy is
 * complete. */
struct volume_copy *pinned_copy(struct arena *a, const struct state *s, const struct task *t,
				bool or_former);
/* Returns true if one of the task's volumes is being copied to a new home. */
bool pinned_is_moving(struct arena *a, const struct state *s, const struct task *t);
/* Returns true if the task may have written to its volumes. */
bool pinned_has_started(const struct task *t);
/* Returns true if the task is configured to start without its data instead of waiting for the
 * operator. t may be nullptr. */
bool pinned_minds_no_data(const struct state *s, const struct task *t);
/* Returns the spec that decides which nodes may receive the task's data. A task keeps running with
 * its old spec if its node meets the service's new constraints, and then the new constraints apply.
 * But until an update has ended, the task may restart with its old spec. */
const struct task_spec *pinned_spec(const struct state *s, const struct task *t);
/* Returns true if the node meets the constraints and platforms in the pinned_spec of all these
 * tasks. n may be nullptr. */
bool pinned_all_fit(const struct state *s, const struct task *const *tasks, uint32_t count,
		    const struct node *n);

/* ---- the tasks of one volume ---- */

/* An iterator over the tasks that should run and are pinned to a volume. Zero it first. */
struct pinned_tasks {
	/* input: also visit tasks that only run beside the volume's users (is_followed of struct
	 * mounted) */
	bool with_followers;
	const struct mounted *mount; /* read: the current task's mount of the volume */
	struct state_tasks all;
	bool has_begun;
};
const struct task *pinned_next(struct arena *a, const struct state *s, const char *volume_id,
			       struct pinned_tasks *it);
/* Returns true if a task should run and is pinned to the volume. */
bool pinned_has_task(struct arena *a, const struct state *s, const struct volume *v);
/* Returns true if a service besides the task's uses the volume. */
bool pinned_has_other_service(const struct state *s, const struct volume *v, const struct task *t);
/* Returns a task on that node that may write to the volume, pinned or not; or nullptr. If node_id
 * is nullptr, searches all nodes. */
const struct task *pinned_writer(const struct state *s, const struct volume *v,
				 const char *node_id);
/* Returns true if a task that may write to the volume, on any node, should keep running. */
bool pinned_is_in_use(const struct state *s, const struct volume *v);
/* Returns true if a service keeps its own data of that name on each node. */
bool pinned_is_used_on_each_node(const struct state *s, const struct volume *v);
#endif
