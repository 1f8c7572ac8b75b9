/* requirements.h - what a task's options (model/run.h) and networks demand of its node. Pure.
 *
 * A waiting task starts within seconds after its device is plugged in. A running task stays when
 * its device vanishes; its replacement goes where the device is then.
 */
#ifndef SB_APPLETS_MANAGER_PLACEMENT_REQUIREMENTS_H
#define SB_APPLETS_MANAGER_PLACEMENT_REQUIREMENTS_H
#include "applets/manager/state/state.h"

struct requirements {
	struct list all; /* private: devices, GPUs, the runtime and the engine's version */
	struct placement platform; /* for platforms_match */
};

/* Reads the requirements of a task and of its pre_start steps into `a`. They borrow from the
 * spec. */
struct requirements requirements_read(struct arena *a, const struct task_spec *spec);
/* Returns the first requirement that the node does not meet, such as "device /dev/ttyUSB0", or NULL
 * if it meets all. */
const char *requirements_missing(const struct requirements *needs, const struct node *node);
/* Returns what the node lacks for the spec's networks, as in "interface eth1" or "network lan", in
 * a; or NULL. */
const char *requirements_missing_network(struct arena *a, const struct state *s,
					 const struct task_spec *spec, const struct node *node);
#endif
