/* devices.h - the list of a node's devices, by which the scheduler places tasks. Pure.
 *
 * The list (node_description.devices) has the paths in /dev, the CDI names, and the UUIDs of
 * NVIDIA's GPUs. If the list is inconclusive, the node is assumed to have the device, and its
 * engine decides.
 *
 * docs/reference/containers.md has the rules that users see.
 */
#ifndef SB_MODEL_DEVICES_H
#define SB_MODEL_DEVICES_H
#include "applets/lib/model/node.h"
#include "applets/lib/model/run.h"

/* the size of a list, which managers store; a PC's is about 5 KB */
enum { DEVICES_BYTES_MAX = 24 << 10 };
#define DEVICES_MORE   "..." /* marks a list as incomplete */
#define DEVICES_NVIDIA "/dev/nvidia" /* the number of a GPU follows */

/* Returns true if this kind of path appears in a node's list. Lists omit paths outside /dev, paths
 * that come and go with processes, and the virtual consoles. */
bool devices_is_listed(struct slice path);
/* Returns true if the node may have this path, a device below it, or this CDI name. */
bool devices_has(const struct node_description *node, struct slice name);
/* Returns true if the node may have these GPUs. Tasks share GPUs, so others' requests do not
 * count. */
bool devices_has_gpus(const struct node_description *node, const struct run_gpus *gpus);
/* Returns true if the node's engine may have this runtime. */
bool devices_has_runtime(const struct node_description *node, const char *name);
#endif
