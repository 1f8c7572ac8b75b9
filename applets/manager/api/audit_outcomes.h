/* audit_outcomes.h - adds to the audit log how each start and restart has ended. Pure.
 *
 * The nodes carry out a start or restart after the client has received its answer, so the request's
 * entry only says "accepted". The leader later repeats the entry with "done", or with "failed" and
 * the reason. The leader finds the open requests in the audit log itself, so no client has to stay
 * connected, and a new leader can continue.
 *
 * A request gets no outcome if its service is stopped or removed first, or if it is still open
 * after an hour.
 */
#ifndef SB_APPLETS_MANAGER_API_AUDIT_OUTCOMES_H
#define SB_APPLETS_MANAGER_API_AUDIT_OUTCOMES_H
#include <stdbool.h>
#include "applets/manager/pass/pass.h"

/* The detail of an update that changes no setting, but is forced. */
#define AUDIT_OUTCOMES_FORCED "all tasks are replaced"

/* The fields are private. */
struct audit_outcomes {
	uint64_t seen; /* the number of the last audit entry that has been read */
	struct map open; /* "SERVICE NUMBER" of a request's entry -> that uint64_t number */
};

void audit_outcomes_init(struct audit_outcomes *all);
void audit_outcomes_done(struct audit_outcomes *all);
/* Returns true if the leader later logs "done" or "failed" for an audit event with this action and
 * detail. detail may be NULL. */
bool audit_outcomes_follow(const char *action, const char *detail);
/* Adds outcome entries for finished requests to the pass's transaction, a limited number at a
 * time. */
void audit_outcomes_run(struct audit_outcomes *all, struct pass *pass);
#endif
