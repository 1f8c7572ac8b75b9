/* image_build.h - builds the images of services. Pure. Errors are as in project/project.h. */
#ifndef SB_APPLETS_STACK_COMPOSE_IMAGES_IMAGE_BUILD_H
#define SB_APPLETS_STACK_COMPOSE_IMAGES_IMAGE_BUILD_H
#include "applets/stack/compose/project/project.h"
#include "applets/stack/compose/project/up_options.h"

/* Returns true if `compose build` has left an image in the manager's engine that is for other
 * `platforms`, so that the manager cannot run it. */
bool image_build_is_foreign(struct project *p, const struct declared_service *d);
/* Builds a service's image after its base images, each only once, and leaves them in the manager's
 * engine. */
[[nodiscard]] int image_build_service(struct project *p, const struct declared_service *d,
				      const struct build_options *o, struct errmsg *msg);
/* Calls image_build_service for all chosen services that have `build`. */
[[nodiscard]] int image_build_chosen(struct project *p, const struct build_options *o,
				     struct errmsg *msg);
#endif
