/* former_spec.h - adapts a service's mounts when any rollback restores a former spec. Pure.
 *
 * The files that a release has deployed are rolled back. The data that the service writes stays as
 * it is.
 */
#ifndef SB_APPLETS_MANAGER_MOUNTS_FORMER_SPEC_H
#define SB_APPLETS_MANAGER_MOUNTS_FORMER_SPEC_H
#include "applets/manager/state/state.h"

/* A format that takes the service's name and the mount's target. */
#define FORMER_SPEC_EDITED \
	"%s keeps the present %s, because a task has changed it: for the former one, run " \
	"'swarmbox compose up --replace-host-files' with that release's files"

/* Returns true if the mounts have two versions of one writable file. former may be NULL. */
bool former_spec_has_other_version(const struct mount *now, const struct mount *former);
/* Returns the node (as a holder) that has the volume in which the mount's version of a file is
 * stored, or NULL. */
const struct volume_holder *former_spec_home(struct arena *a, const struct state *s,
					     const struct mount *now);
/* Returns true if both specs have the same small read-only files (model/projected.h). */
bool former_spec_has_same_files(const struct service_spec *now, const struct service_spec *former);
/* Replaces `former` with a deep copy in `a`, and adapts the copy: replicas stay together, a moved
 * checkout keeps its new paths, and tasks read the stored copies of checkout files that have
 * changed since. Returns the targets of the files that are not rolled back because a task has
 * changed them. */
struct strings former_spec_adapt(struct arena *a, const struct state *s,
				 const struct service_spec *now, struct service_spec *former);
#endif
