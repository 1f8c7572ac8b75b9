/* last_good.h - decides to which version of a service a failed update returns. Pure.
 *
 * The problem: Docker returns to the previous spec. After two bad updates in a row, that spec is
 * broken, too. And a version that starts well may begin to crash a few minutes later.
 *
 * So a service remembers two versions:
 *
 * - The *last good* version is the newest one whose task was ready for the update's monitor period.
 *   It is the current spec (service.is_good), or an earlier one (service.good_version). A service
 *   without such a version uses any version whose task has run.
 * - That version *bakes* until a task has run for BAKE_TIME_NS. Meanwhile the service also keeps
 *   the *last known good* version (service.reserve_spec): the newest that has passed its bake time,
 *   or else the previous good version. If a version fails while it bakes, the last known good
 *   version takes its place at the next change of the spec.
 *
 * Both are stored at the end of an update, or with the next change of the spec (last_good_pass_on),
 * because a separate write would make the service's version in clients outdated. Only
 * last_good_review makes such a write, to drop the older version after the bake time.
 *
 * docs/reference/services.md has the rules that users see.
 */
#ifndef SB_APPLETS_MANAGER_ORCHESTRATE_LAST_GOOD_H
#define SB_APPLETS_MANAGER_ORCHESTRATE_LAST_GOOD_H
#include "applets/manager/pass/service_pass.h"
#include "applets/manager/state/retained_specs.h"
#include "applets/lib/model/condition.h"

#define BAKE_TIME_NS (600 * SECOND_NS)
/* after a task's failure, its service's version is not judged for this long */
#define SHAKY_NS (60 * SECOND_NS)

/* How a service's current spec has fared in its bake time: the first BAKE_TIME_NS that it runs,
 * during which it can still lose its status as the last working version. */
struct bake_status {
	int has_stumbled; /* a task has failed, if only once */
	const char *failure; /* why the spec has failed, in the pass's arena; or NULL */
	int is_shaky; /* a replica has just failed, and is down or has failed before */
	int has_passed; /* a task has run stably, and the roll-out is over */
	int is_working; /* a replica is ready, or has done its work */
	int is_idle; /* no replica has to run now */
};

/* Returns the slots with the tasks of the current spec, in the pass's arena. Ignores failures
 * before since_ns or, if that is 0, before the last change of the spec. */
struct conditions last_good_slots(struct pass *pass, const struct service *s, int64_t since_ns);
/* Returns why a slot for which condition_has_failed is true has failed. */
const char *last_good_blame(struct arena *a, const struct condition *c);
/* Judges the current spec by the failures of its tasks since since_ns. */
struct bake_status last_good_bake_status(struct pass *pass, const struct service *s,
					 int64_t since_ns);
/* Stores that the service's spec is stable, once a task that has run for BAKE_TIME_NS has ended.
 * Otherwise a crash loop after months would look like a bad release. */
void last_good_review(struct service_pass *sc);

/* Returns when the task will have served for the whole monitor period, or INT64_MAX while it is not
 * ready. */
int64_t last_good_task_shown_at(const struct service *s, const struct task *t);
/* Returns the earliest time at which a task of the current spec will have served for the whole
 * monitor period, or INT64_MAX. */
int64_t last_good_shown_at(struct service_pass *sc);
/* Marks the current spec of s as its last working version. */
void last_good_mark(struct service *s);
/* Copies the service's last working version and its older fallback version from `before` to
 * `after`, whose spec is unchanged. */
void last_good_keep(const struct service *before, struct service *after);
/* Carries the last working version over from `before` to `after`, whose spec and previous spec are
 * already set. Uses the pass's state, arena and time. */
void last_good_pass_on(struct pass *pass, const struct service *before, struct service *after);
/* Returns the spec to which a failed update of s returns (retained_specs_fallback), or NULL if a
 * secret, config or network of that spec is gone. */
const struct service_spec *last_good_usable(const struct state *state, const struct service *s);
/* Returns the service in its last working version, for creating a task; in the pass's arena.
 * Returns NULL if no usable version precedes the current spec. */
const struct service *last_good_service(const struct service_pass *sc);
#endif
