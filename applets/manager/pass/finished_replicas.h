/* finished_replicas.h - finds replicas that should run, but stay down until a user acts. Pure.
 *
 * Their restart policy is obeyed, so no other rule sees a failure: a program that never repeats
 * was interrupted (model/in_place.h), or a server has exited with 0.
 */
#ifndef SB_APPLETS_MANAGER_PASS_FINISHED_REPLICAS_H
#define SB_APPLETS_MANAGER_PASS_FINISHED_REPLICAS_H
#include "applets/manager/pass/service_pass.h"
#include "applets/lib/model/condition.h"

struct finished_replicas {
	uint64_t count; /* the number of such replicas; if 0, the other members are not set */
	uint64_t missing; /* how many of these replicas service_counts.due includes */
	const struct task *first;
	int is_interrupted; /* they were interrupted, rather than having exited */
};

/* Finds the replicas that stay down among `all`, the replicas of the service's current run. An
 * interruption takes precedence over an exit. */
struct finished_replicas finished_replicas_find(const struct pass *pass, const struct service *s,
						const struct conditions *all);
#endif
