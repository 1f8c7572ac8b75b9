/* backup_rules.h - the rules of `health` and the metrics for off-site backups. Pure. */
#ifndef SB_APPLETS_MANAGER_HEALTH_BACKUP_RULES_H
#define SB_APPLETS_MANAGER_HEALTH_BACKUP_RULES_H
#include "applets/manager/health/volume_rules.h"

struct metrics;

/* Reports the problems of the backups. Before it reports a problem, it sets *object to what that
 * problem is about. */
void backup_rules_judge(const struct volume_rules *rules, const char **object);
void backup_rules_metrics(const struct state *s, struct metrics *out);
#endif
