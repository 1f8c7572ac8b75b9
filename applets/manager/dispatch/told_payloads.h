/* told_payloads.h - tracks the secrets and configs that were sent to a node for one task. Pure.
 *
 * The leader sends the data of each secret or config once per session, and counts the live tasks
 * that use it. The agent keeps the same count, and deletes data that no live task uses.
 */
#ifndef SB_APPLETS_MANAGER_DISPATCH_TOLD_PAYLOADS_H
#define SB_APPLETS_MANAGER_DISPATCH_TOLD_PAYLOADS_H
#include "applets/manager/dispatch/recipient.h"

struct told_payloads {
	struct strings ids; /* in the order of the task's spec */
};

/* Records that the task uses the secrets and configs in its spec, instead of any earlier versions,
 * and sends the data that the session lacks. Returns the number of bytes sent. The ids are
 * allocated in `a`. */
size_t told_payloads_send(struct told_payloads *told, struct arena *a, struct recipient *session,
			  const struct state *state, const struct task *t, struct effects *fx);
/* Returns true if a live task now refers to other versions of its secrets or configs than those
 * that were sent to its node (services/payload_renewal.h). */
bool told_payloads_are_outdated(const struct told_payloads *told, const struct state *state,
				const struct task *t);
/* Releases the task's references to its secrets and configs. */
void told_payloads_drop(struct told_payloads *told, struct recipient *session);
#endif
