/* own_files.h - finds the files that a container has outside its volumes. Pure. */
#ifndef SB_DOCKER_OWN_FILES_H
#define SB_DOCKER_OWN_FILES_H
#include "codec/json.h"
#include "applets/lib/model/table.h"

/* Returns the mount points of a container, from the engine's list or inspection; in a. */
struct strings own_files_list_mounts(struct arena *a, const struct json *container);
/* Returns the longest path in the answer to GET /containers/ID/changes, in a; or "". Skips paths
 * that are inside or above one of the `ignored` paths. */
const char *own_files_find(struct arena *a, const struct json *changes,
			   const struct strings *ignored);
#endif
