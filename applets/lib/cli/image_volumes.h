/* image_volumes.h - the volumes that a service's image declares with VOLUME. Pure. */
#ifndef SB_APPLETS_CLI_IMAGE_VOLUMES_H
#define SB_APPLETS_CLI_IMAGE_VOLUMES_H
#include "applets/lib/cli/cli.h"
#include "applets/lib/model/persistent.h"

/* Adds an anonymous volume, unless the container mounts something at that path. */
void image_volumes_add(struct arena *a, struct container_spec *c, const char *path);
/* Does so for each VOLUME of its image, if the engine behind the API has the image. */
void image_volumes_add_all(struct cli *cli, struct container_spec *c);
/* Under KEEP_LABEL, adds those of the image, so that the managers keep them. Without that label,
 * warns if a single replica would lose them. Asks only the engine behind the API. */
void image_volumes_apply(struct cli *cli, struct service_spec *spec);
#endif
