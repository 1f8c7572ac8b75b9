/* tool_images.h - the images of restic and lego that the swarm uses now. Pure. */
#ifndef SB_APPLETS_MANAGER_HEALTH_TOOL_IMAGES_H
#define SB_APPLETS_MANAGER_HEALTH_TOOL_IMAGES_H
#include "applets/manager/dispatch/route_records.h"

/* Appends the keys by which a prune recognises them (engine/own_tags.h), in a. */
void tool_images_add(struct arena *a, const struct state *s, const struct route_records *known,
		     struct strings *keys);
#endif
