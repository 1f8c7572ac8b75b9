/* start_outcome.h - what has become of a request to start or restart (in_place.h). Pure.
 *
 * A node carries out a desired state also if its engine refuses the start. Commands and the audit
 * log ask here whether the container has started. What its program does afterwards is no part of
 * that.
 *
 * `serial` is that of the desired state. Later requests to start count too, because they replace
 * it.
 */
#ifndef SB_MODEL_START_OUTCOME_H
#define SB_MODEL_START_OUTCOME_H
#include <stdbool.h>
#include "applets/lib/model/condition.h"

struct start_outcome {
	bool is_open; /* the task has yet to carry out the desired state */
	const struct task *task; /* that one, or the task that has failed; NULL: all have started */
	const char *failure; /* borrowed from the task; NULL: none has failed */
};

/* Returns true if the engine has refused the container's last start, and the node tries again. */
bool start_outcome_is_refused(const struct task *t);
/* Returns why the task's container could not start for the desired state, or NULL. Borrowed. */
const char *start_outcome_failure(const struct task *t, uint64_t serial);
/* Returns the outcome for all these slots of the service. One failure decides. */
struct start_outcome start_outcome_of(const struct service *s, const struct conditions *all,
				      uint64_t serial);
#endif
