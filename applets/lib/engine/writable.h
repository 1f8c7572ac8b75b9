/* writable.h - the volumes and folders that a container may write to. Pure.
 *
 * Two containers can damage each other's data if both may write to the same place. Each place is a
 * text that does not depend on the service, the project or the mount's target:
 *
 *	shop_db			a volume; as a whole, because older engines ignore a subpath
 *	/srv/shop/data		the source of a bind, or the device of a volume
 *	:/export/db		the device of a volume on NFS
 *
 * Binds of the host's system paths, such as the engine's socket, are ignored
 * (host_path_is_of_system). Symbolic links are not followed. All results are in `a`, or borrowed
 * from the arguments.
 */
#ifndef SB_DOCKER_WRITABLE_H
#define SB_DOCKER_WRITABLE_H
#include <stdbool.h>
#include "applets/lib/engine/template.h"

/* Returns the volumes and paths that a task may write to through its own mounts, with their
 * templates evaluated for that node. */
struct strings writable_of_task(struct arena *a, const struct task *t,
				const struct template_node *node);
/* Returns the volumes and paths that a service's first replica may write to. */
struct strings writable_of_service(struct arena *a, const struct service_spec *spec);
/* Returns the first volume or path that two lists have in common, or NULL. If one path contains the
 * other, returns the inner one. */
const char *writable_find_common(const struct strings *a, const struct strings *b);
/* Returns true if `place`, a volume or path, overlaps with one of `places`. */
bool writable_has(const struct strings *places, const char *place);
/* Returns "volume shop_db" or "/srv/shop/data", for messages. */
const char *writable_describe(struct arena *a, const char *place);
/* Returns true if two services run the same command from the same image, in any version or under
 * any pushed name. If they also write to the same place, they are most likely one service under two
 * names. */
bool writable_is_same_program(struct arena *a, const struct task_spec *one,
			      const struct task_spec *other);
#endif
