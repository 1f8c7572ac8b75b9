/* identity_rules.h - the rules of `health` about cloned hosts and nodes that cannot rejoin.
 * Pure. */
#ifndef SB_APPLETS_MANAGER_HEALTH_IDENTITY_RULES_H
#define SB_APPLETS_MANAGER_HEALTH_IDENTITY_RULES_H
#include "applets/manager/health/private.h"

/* Returns the text that follows "node NAME is down", in the API context's arena. It says why the
 * node cannot return, or else repeats its status message, and gives the next step. */
const char *identity_rules_absence(const struct api_context *context, const struct node *n);
/* Calls `found` for each cloned host, and for each node whose host has joined again as a new
 * node. */
void identity_rules_judge(const struct api_context *api_context,
			  void (*found)(void *context, const struct node_finding *f),
			  void *context);
#endif
