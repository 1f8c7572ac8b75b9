/* identity_rules.h - the rules of `health` about hosts that cannot be their nodes. Pure. */
#ifndef SB_APPLETS_MANAGER_HEALTH_IDENTITY_RULES_H
#define SB_APPLETS_MANAGER_HEALTH_IDENTITY_RULES_H
#include "applets/manager/health/private.h"

/* Returns the words after "node NAME is down": what keeps it from returning, or else the message
 * of its status, and the next step. In the turn's arena. */
const char *identity_rules_absence(const struct api_context *turn, const struct node *n);
/* Passes on each clone, and each node whose host has joined again, as node_problems_judge does. */
void identity_rules_judge(const struct api_context *turn,
			  void (*found)(void *context, const struct node_finding *f),
			  void *context);
#endif
