/* group_rules.h - what a new or changed service means for its group (state/group.h). Pure. */
#ifndef SB_APPLETS_MANAGER_API_GROUP_RULES_H
#define SB_APPLETS_MANAGER_API_GROUP_RULES_H
#include "applets/manager/api/private.h"

#define GROUP_NOT_REBALANCED "service %s runs in a group, which cannot be rebalanced"

/*
 * Checks the group of a service that a request creates or changes, and adds warnings to the call.
 * The members have one number of replicas: if the request changes that of s, the others are put
 * into txn with it; otherwise s gets theirs, in a new spec.mode. after: has the request's other
 * changes; it is the call's state, or a batch's draft. Returns 0, or -1 after replying with an
 * error.
 */
int group_rules_apply(struct call *c, const struct state *after, struct txn *txn,
		      struct service *s);
#endif
