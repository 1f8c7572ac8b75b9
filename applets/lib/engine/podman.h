/* podman.h - makes Podman give a task the container that Docker would. Pure.
 *
 * Podman turns a create request into the flags of `podman create`, and drops or changes some
 * settings on the way (its pkg/api/handlers/compat/containers_create.go). What no request can
 * express, the managers name at a deploy (applets/manager/api/unapplied.c).
 */
#ifndef SB_DOCKER_PODMAN_H
#define SB_DOCKER_PODMAN_H
#include "docker/docker.h"
#include "applets/lib/engine/template.h"

/* The type of a fitted mount whose source is an element of Binds: "SOURCE:TARGET:OPTIONS". */
#define PODMAN_SHORT_MOUNT "short"

/* Rewrites the task's spec, which must be a deep copy in a, for container_create_request.
 * version: Podman's, such as "5.4.2"; may be NULL. */
void podman_fit(struct arena *a, struct task *t, const struct template_node *node,
		const char *version);
/* Returns true if the mount gives a named volume a driver, options or labels. Podman would create
 * the volume without them. */
bool podman_needs_volume(const struct mount *m);
/* Builds POST /volumes/create for such a mount. The answer is 201, also if the volume exists.
 * 0; ERR_INVALID (a template) or ERR_LIMIT (body size) with msg. */
[[nodiscard]] int podman_volume_request(struct arena *a, const struct task *t,
					const struct template_node *node, const struct mount *m,
					struct docker_request *out, struct errmsg *msg);
#endif
