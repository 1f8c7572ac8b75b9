/* image_volumes.h - the volumes that a service's image declares with VOLUME. Pure. */
#ifndef SB_APPLETS_CLI_IMAGE_VOLUMES_H
#define SB_APPLETS_CLI_IMAGE_VOLUMES_H
#include "applets/lib/cli/cli.h"
#include "applets/lib/model/persistent.h"

/* Adds an anonymous volume, unless the container mounts something at that path. */
void image_volumes_add(struct arena *a, struct container_spec *c, const char *path);
/* Calls image_volumes_add for each VOLUME of the container's image, if the engine behind the API
 * has the image. */
void image_volumes_add_all(struct cli *cli, struct container_spec *c);
/* If the service has KEEP_LABEL, adds the image's volumes to the spec, so that the managers keep
 * their data. Otherwise warns if a service with one replica would lose that data. Asks only the
 * engine behind the API. */
void image_volumes_apply(struct cli *cli, struct service_spec *spec);
#endif
