/* identities.h - the rules of `health` about hosts that cannot be their nodes. Pure. */
#ifndef SB_APPLETS_MANAGER_MONITOR_IDENTITIES_H
#define SB_APPLETS_MANAGER_MONITOR_IDENTITIES_H
#include "applets/manager/monitor/private.h"

/* Returns the words after "node NAME is down": what keeps it from returning, or else the message
 * of its status, and the next step. In the turn's arena. */
const char *identities_absence(const struct api_context *turn, const struct node *n);
/* Passes on each clone, and each node whose host has joined again, as node_problems_judge does. */
void identities_judge(const struct api_context *turn,
		      void (*found)(void *context, const struct node_finding *f), void *context);
#endif
