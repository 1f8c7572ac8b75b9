/* images.h - chooses the version of each service's image, and pulls or builds it. Pure.
 *
 * The problem. Under Compose, a name such as "app:latest" means what the one engine has. In a
 * swarm, each node may have another image under that name, and so may each manager.
 *
 * The design. A service keeps the version that it runs until a pull or a build changes that name in
 * the engine of the manager that answers; then that image runs on all nodes. choose_source decides
 * which of these happens. A registry's image is referred to by its digest, and any other by its id,
 * which the nodes fetch from the manager.
 *
 * Another project's pull or build does not change the version (image_origins.h):
 * choose_for_taken_name then decides what the name means to this project. An image from `stack
 * set-image` stays until the compose file specifies another image.
 *
 * Errors are as in project/project.h.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_IMAGES_IMAGES_H
#define SB_APPLETS_STACK_COMPOSE_IMAGES_IMAGES_H
#include "applets/stack/compose/project/project.h"
#include "applets/stack/compose/project/up_options.h"

/* Builds or pulls the chosen services' images as necessary, and puts the versions into the specs.
 * *taken receives the images that it has found in the engine, for the record's `given_images`. */
[[nodiscard]] int images_prepare(struct project *p, const struct host *host,
				 const struct up_options *o, struct list *taken,
				 struct errmsg *msg);
/* Makes the manager flush its images to disk, and the checkout, too, if it is on that host. */
void images_flush(struct project *p, const struct host *host);
/* Inspects the service's image in the manager's engine, and sets d->image, or NULL if it is
 * missing. */
[[nodiscard]] int images_inspect(struct project *p, struct declared_service *d, struct errmsg *msg);
/* Pulls the image into the manager's engine, and sets d->image. `quiet` hides the layers'
 * progress. */
[[nodiscard]] int images_pull(struct project *p, struct declared_service *d, int quiet,
			      struct errmsg *msg);
#endif
