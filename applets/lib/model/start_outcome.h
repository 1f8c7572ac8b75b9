/* start_outcome.h - the result of a request to start or restart containers (in_place.h). Pure.
 *
 * A node reports such a request as carried out even if its engine has refused the start. So
 * commands and the audit log use this module to learn whether the container has started. What its
 * program does afterwards does not matter here.
 *
 * `serial` identifies the request (struct desired_container). Later requests to start count too,
 * because they replace it.
 */
#ifndef SB_MODEL_START_OUTCOME_H
#define SB_MODEL_START_OUTCOME_H
#include <stdbool.h>
#include "applets/lib/model/condition.h"

struct start_outcome {
	bool is_open; /* the task has yet to carry out the request */
	const struct task *task; /* the pending or the failed task; NULL if all have started */
	const char *failure; /* the error, borrowed from the task; NULL if none has failed */
};

/* Returns true if the engine has refused the container's last start, and the node tries again. */
bool start_outcome_is_refused(const struct task *t);
/* Returns why the task's container could not start for the request with this serial, or NULL. The
 * text is borrowed. */
const char *start_outcome_failure(const struct task *t, uint64_t serial);
/* Returns the combined outcome of the service's replicas in `all`. If one has failed, the outcome
 * is a failure. */
struct start_outcome start_outcome_of(const struct service *s, const struct conditions *all,
				      uint64_t serial);
#endif
