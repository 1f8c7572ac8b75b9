/* told_payloads.h - the secrets and configs that a session has got for one task. Pure.
 *
 * A session gets each one's data once, while any of its living tasks uses it. The agent counts in
 * the same way, and deletes data that none of its living tasks uses.
 */
#ifndef SB_APPLETS_MANAGER_DISPATCH_TOLD_PAYLOADS_H
#define SB_APPLETS_MANAGER_DISPATCH_TOLD_PAYLOADS_H
#include "applets/manager/dispatch/recipient.h"

struct told_payloads {
	struct strings ids; /* in the order of the task's spec */
};

/* Lets the task use the versions of its spec, in place of any earlier ones, and sends the data that
 * the session lacks. Returns its bytes. a: gets the ids. */
size_t told_payloads_send(struct told_payloads *told, struct arena *a, struct recipient *session,
			  const struct state *state, const struct task *t, struct effects *fx);
/* Returns 1 if a living task has got other versions since (services/payload_renewal.h). */
int told_payloads_are_outdated(const struct told_payloads *told, const struct state *state,
			       const struct task *t);
/* Ends the task's uses. */
void told_payloads_drop(struct told_payloads *told, struct recipient *session);
#endif
