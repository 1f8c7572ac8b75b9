/* podman.h - makes Podman give a task the container that Docker would. Pure.
 *
 * Podman turns a create request into the flags of `podman create`, and drops or changes some
 * settings on the way (its pkg/api/handlers/compat/containers_create.go). At a deploy, the managers
 * warn of the settings that no request can express (applets/manager/api/unapplied.c).
 */
#ifndef SB_DOCKER_PODMAN_H
#define SB_DOCKER_PODMAN_H
#include "docker/docker.h"
#include "applets/lib/engine/template.h"

/* The type that podman_fit gives to a mount which must be sent as an element of Binds. The mount's
 * source then holds "SOURCE:TARGET:OPTIONS". */
#define PODMAN_SHORT_MOUNT "short"

/* Rewrites the task's spec, which must be a deep copy in a, for container_create_request.
 * version: Podman's, such as "5.4.2"; may be NULL. */
void podman_fit(struct arena *a, struct task *t, const struct template_node *node,
		const char *version);
/* Returns true if the mount gives a named volume a driver, options or labels. Podman would create
 * the volume without them. */
bool podman_needs_volume(const struct mount *m);
/* Builds POST /volumes/create for a mount for which podman_needs_volume is true. The answer is 201,
 * also if the volume exists. Returns 0, or with msg ERR_INVALID for a bad template or ERR_LIMIT for
 * too large a body. */
[[nodiscard]] int podman_volume_request(struct arena *a, const struct task *t,
					const struct template_node *node, const struct mount *m,
					struct docker_request *out, struct errmsg *msg);
#endif
