/* engine_limits.h - the restricting settings that an older engine silently ignores. Pure.
 *
 * The commands refuse these settings, and the API warns of them (key_class.h).
 */
#ifndef SB_APPLETS_SPEC_ENGINE_LIMITS_H
#define SB_APPLETS_SPEC_ENGINE_LIMITS_H
#include "applets/lib/cli/cli.h"
#include "applets/lib/model/service.h"

/* The runtimes that confine a container no more than the default does. */
#define ENGINE_LIMITS_PLAIN_RUNTIMES "crun nvidia runc"

struct engine_description;

struct engine_limit {
	const char *key; /* the setting's key in a compose file */
	const char *path; /* the setting's path in the API */
	uint64_t docker; /* the first version that applies it, as for engine_is_older */
	uint64_t minor; /* the minor number of that Docker version */
	bool steers; /* the managers place the task only on a node that applies it */
};

enum { ENGINE_LIMITS_UMASK_API = 156 }; /* the first version of the engine's API with Umask */

/* Returns true if the engine would drop the setting. */
bool engine_limits_is_dropped(const struct engine_limit *limit,
			      const struct engine_description *engine);

/* Returns a list of struct engine_limit, in a: one for each setting of the spec or of its pre_start
 * steps that an older engine would ignore. */
struct list engine_limits_find(struct arena *a, const struct task_spec *spec);
/* Returns the required engine in words, such as "Docker 26 or later", in a. */
const char *engine_limits_name(struct arena *a, uint64_t docker, uint64_t minor);
/* Refuses a restricting setting that is new in `spec` and that a node would ignore. If the spec has
 * constraints, one node that applies the setting is enough, because only the managers evaluate
 * constraints. One node is also enough for a limit with `steers`. before: the previous spec, or
 * NULL. Returns 0, ERR_UNSUPPORTED or an error of cli_get, with msg. */
[[nodiscard]] int engine_limits_check(struct cli *cli, const struct task_spec *spec,
				      const struct task_spec *before, struct errmsg *msg);
#endif
