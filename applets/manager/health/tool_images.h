/* tool_images.h - the images of restic and lego that the swarm uses now. Pure. */
#ifndef SB_APPLETS_MANAGER_HEALTH_TOOL_IMAGES_H
#define SB_APPLETS_MANAGER_HEALTH_TOOL_IMAGES_H
#include "applets/manager/dispatch/route_records.h"

/* Appends to `keys` the keys by which a prune recognises these images (engine/own_tags.h).
 * Allocates in a. */
void tool_images_add(struct arena *a, const struct state *s, const struct route_records *known,
		     struct strings *keys);
#endif
