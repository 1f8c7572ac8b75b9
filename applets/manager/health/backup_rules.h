/* backup_rules.h - the rules of `health` and the metrics for off-site backups. Pure. */
#ifndef SB_APPLETS_MANAGER_HEALTH_BACKUP_RULES_H
#define SB_APPLETS_MANAGER_HEALTH_BACKUP_RULES_H
#include "applets/manager/health/volume_rules.h"

struct metrics;

/* Sets *object to what each problem is about, before it reports that problem. */
void backup_rules_judge(const struct volume_rules *rules, const char **object);
void backup_rules_metrics(const struct state *s, struct metrics *out);
#endif
