/* service_rules.h - the rules of `health` about a service. Pure.
 *
 * The rules look for evidence that all is well: each replica works and stays up, and its node says
 * so; the rollout advances; a job has run when it was due, and has completed. Wherever that
 * evidence is missing, they report a problem. A known cause only improves the text, or raises the
 * alert sooner.
 *
 * docs/reference/health.md has the rules that users see.
 */
#ifndef SB_APPLETS_MANAGER_HEALTH_SERVICE_RULES_H
#define SB_APPLETS_MANAGER_HEALTH_SERVICE_RULES_H
#include "applets/manager/health/volume_rules.h"

/* Passes the service's problems to out->found, also those of volume_rules_service. */
void service_rules_judge(const struct volume_rules *out, struct api *api, const struct service *s);
#endif
