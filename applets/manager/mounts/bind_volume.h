/* bind_volume.h - finds the host's folder behind a volume with `o: bind`. Pure.
 *
 * The engine on the volume's home knows the folder, even if a user has created the volume. Without
 * a home, the folder is taken from the tasks' mounts or the last backup. Results are allocated in
 * `a`, or borrowed.
 */
#ifndef SB_APPLETS_MANAGER_MOUNTS_BIND_VOLUME_H
#define SB_APPLETS_MANAGER_MOUNTS_BIND_VOLUME_H
#include <stdbool.h>
#include "applets/manager/state/state.h"

struct repository;

/* Returns the local driver's options that create the volume, or no options if it does not bind a
 * folder. `saved` is the repository with the volume's backups, or NULL. */
struct labels bind_volume_options(struct arena *a, const struct state *state,
				  const struct repository *saved, const char *name);
/* Returns the host path with the data of a volume with `o: bind`, or of a bound folder. Returns
 * NULL for other volumes. */
const char *bind_volume_path(struct arena *a, const struct state *state,
			     const struct repository *saved, const char *name);
/* Returns true for a volume that binds a socket or a part of its host's operating system
 * (data_writers_is_hosts_path). */
bool bind_volume_is_of_host(struct arena *a, const struct state *state, const char *name);
/* Returns true if the task mounts that path or a path below it, as a bind or through a volume. */
bool bind_volume_has_path(struct arena *a, const struct state *state, const struct task *t,
			  const char *path);
#endif
