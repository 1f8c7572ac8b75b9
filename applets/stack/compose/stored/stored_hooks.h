/* stored_hooks.h - describes a deployed service's hooks with the keys of a compose file. Pure. */
#ifndef SB_STACK_COMPOSE_STORED_STORED_HOOKS_H
#define SB_STACK_COMPOSE_STORED_STORED_HOOKS_H
#include "applets/lib/cli/tree.h"
#include "applets/lib/model/hooks.h"

struct written_step {
	/* the step's service; its volumes, secrets and configs are named by their keys in the
	 * compose file */
	const struct task_spec *service;
	const struct hook *hook;
	uint32_t index;
};

/* Writes the keys that all hooks have, and a pre_start step's image, network and replicas. */
void stored_hooks_put(struct arena *a, struct tree *to, const struct hook *h);
/* Writes the other keys in which a pre_start step differs from its service. Declares the step's
 * volumes, secrets and configs in `file`. */
void stored_hooks_put_overrides(struct arena *a, struct tree *file, struct tree *to,
				const struct written_step *step);
/* Returns a copy of the spec with only the mounts, secrets and configs of one container, in a.
 * folder: as for pre_start_path_in. */
struct container_spec *stored_hooks_choose_files(struct arena *a, const char *folder,
						 const struct container_spec *all);
#endif
