/* hooks.h - commands that run when a user starts or stops a container: Compose's pre_start,
 * post_start and pre_stop. Pure.
 *
 * HOOKS_LABEL has them as JSON, for tasks that restart in place. As in Compose, no hook runs when
 * the node restarts a container by itself.
 *
 * A hook's output is not stored. A client that follows the container gets up to 32 KiB from
 * post_start and pre_stop. Of a failed pre_start step, it gets only the last line and the last
 * error.
 *
 * docs/reference/projects.md has the rules that users see.
 */
#ifndef SB_MODEL_HOOKS_H
#define SB_MODEL_HOOKS_H
#include "applets/lib/model/task.h"

enum hook_stage {
	HOOK_PRE_START, /* in a container of its own: see pre_start.h */
	HOOK_POST_START, /* in the task's container, as is HOOK_PRE_STOP */
	HOOK_PRE_STOP,
	HOOK_STAGES,
};

enum hook_pull { HOOK_PULL_MISSING, HOOK_PULL_ALWAYS, HOOK_PULL_NEVER };

/* If HOOKS_LABEL has this JSON member, the swarm needs the feature level HOOK_OVERRIDES_LEVEL,
 * because an older node would ignore the step's restrictions. */
#define HOOK_OVERRIDES "Overrides"
enum { HOOK_OVERRIDES_LEVEL = 8 };

struct hook {
	struct strings cmd, env;
	const char *user, *working_dir;
	int privileged;
	/* Only for HOOK_PRE_START: */
	const char *image; /* the step's image, or NULL for the task's */
	/* if 0, the step runs only for replica 1, or for each task of a global service */
	int per_replica;
	/* A patch (merge_patch.h) for all other settings of a TaskSpec. It is at least "{}" if the
	 * step has mounts, secrets or configs, or sets `network` or `pull`. */
	struct slice overrides;
	/* a network of the engine, or NULL for the task's network and addresses */
	const char *network;
	int pull; /* enum hook_pull, for `image` */
};

struct hooks {
	struct list at[HOOK_STAGES]; /* struct hook, in their order */
};

/* hook_table has the keys of the engine's POST /containers/{id}/exec. */
extern const struct table hook_table, hooks_table;
extern const char *const hooks_stage_names[HOOK_STAGES];

/* Returns the spec's hooks, in a; none for an invalid label. */
struct hooks hooks_of_spec(struct arena *a, const struct task_spec *spec);
/* Checks the spec's label. 0, or ERR_INVALID with msg. */
[[nodiscard]] int hooks_check(struct arena *a, const struct task_spec *spec, struct errmsg *msg);
#endif
