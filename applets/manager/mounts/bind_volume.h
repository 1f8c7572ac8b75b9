/* bind_volume.h - finds the host's folder behind a volume with `o: bind`. Pure.
 *
 * The engine of the volume's home knows that folder, also if a user has created the volume. Without
 * a home, its tasks' mounts or its last backup tell. Results are in `a`, or borrowed.
 */
#ifndef SB_APPLETS_MANAGER_MOUNTS_BIND_VOLUME_H
#define SB_APPLETS_MANAGER_MOUNTS_BIND_VOLUME_H
#include <stdbool.h>
#include "applets/manager/state/state.h"

struct repository;

/* Returns the local driver's options that create the volume; none unless it binds a folder.
 * saved: has the volume's backups; may be NULL. */
struct labels bind_volume_options(struct arena *a, const struct state *state,
				  const struct repository *saved, const char *name);
/* Returns the path that has the data of such a volume, or of a folder; NULL for other volumes. */
const char *bind_volume_path(struct arena *a, const struct state *state,
			     const struct repository *saved, const char *name);
/* Returns true for a volume that binds one of its host's own paths (data_writers.h). */
bool bind_volume_is_of_host(struct arena *a, const struct state *state, const char *name);
/* Returns true if the task has that path or a path below it, as a bind or behind a volume. */
bool bind_volume_has_path(struct arena *a, const struct state *state, const struct task *t,
			  const char *path);
#endif
