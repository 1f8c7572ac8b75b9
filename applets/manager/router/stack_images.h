/* stack_images.h - gives a stack's services other tags or digests of their images. Pure.
 *
 * A request cannot change the repository, or any other setting. So a deploy token needs no access
 * to Docker's service updates, which give root on every host.
 */
#ifndef SB_APPLETS_MANAGER_ROUTER_STACK_IMAGES_H
#define SB_APPLETS_MANAGER_ROUTER_STACK_IMAGES_H
#include "applets/manager/api/api.h"

struct call;

/* Returns true if the image differs from the service's at most by its tag and digest. */
bool stack_images_has_repository(struct arena *a, const struct service *s, const char *image);
/* Returns the stack's login for the image's repository, else that of a revision, or NULL. */
const char *stack_images_find_login(struct arena *a, const struct state *state, const char *stack,
				    const char *image);
/*
 * Reads the query's parameters image=[SERVICE=]IMAGE. Without SERVICE, an image is for all of the
 * stack's services that run its repository. *out: full names of services with their new images, in
 * a. Returns 0, or an HTTP status with msg.
 */
[[nodiscard]] int stack_images_choose(struct arena *a, const struct state *state, const char *stack,
				      struct slice query, struct labels *out, struct errmsg *msg);
/* POST /swarm/stacks/STACK/images, with the parameters of stack_images_choose: changes the images
 * in one deploy, and answers like a batch of service updates. With ?skip-failed, it refuses the
 * images of a stored revision that has failed. */
[[nodiscard]] enum api_outcome stack_images_set(struct call *c);
#endif
