/* image_rules.h - the rule `image` of health: a built image that the swarm keeps is on no node.
 * Pure.
 *
 * A rollback to such an image is refused.
 *
 * docs/reference/health.md has the rules that users see.
 */
#ifndef SB_APPLETS_MANAGER_MONITOR_IMAGE_RULES_H
#define SB_APPLETS_MANAGER_MONITOR_IMAGE_RULES_H
#include "applets/manager/monitor/volume_rules.h"

/* Names each such image once: with a warning if a service cannot start without it, and with a
 * notice if only a rollback needs it. Sets *object to the service's id before each finding. */
void image_rules_judge(const struct volume_rules *out, const char **object);
#endif
