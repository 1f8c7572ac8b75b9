/* devices.h - the list of a node's devices, by which the scheduler places tasks. Pure.
 *
 * The list (node_description.devices) has the paths in /dev, the CDI names, and the UUIDs of
 * NVIDIA's GPUs. Where it cannot tell, a node counts as having the device, and its engine decides.
 *
 * docs/reference/containers.md has the rules that users see.
 */
#ifndef SB_MODEL_DEVICES_H
#define SB_MODEL_DEVICES_H
#include "applets/lib/model/node.h"
#include "applets/lib/model/run.h"

enum { DEVICES_BYTES_MAX = 24 << 10 }; /* of a list, which managers store; a PC has about 5 KB */
#define DEVICES_MORE   "..." /* in a list that is incomplete */
#define DEVICES_NVIDIA "/dev/nvidia" /* the number of a GPU follows */

/* Returns 1 if a complete list has this path when the node has it. Lists omit what is outside /dev,
 * what comes and goes with processes, and the virtual consoles. */
int devices_is_listed(struct slice path);
/* Returns 1 if the node may have this path, a device below it, or this CDI name. */
int devices_has(const struct node_description *node, struct slice name);
/* Returns 1 if the node may have these GPUs. Tasks share GPUs, so others' requests do not count. */
int devices_has_gpus(const struct node_description *node, const struct run_gpus *gpus);
/* Returns 1 if the node's engine may have this runtime. */
int devices_has_runtime(const struct node_description *node, const char *name);
#endif
