/* backup_rules.h - the backups off site for people, `health` and the metrics. Pure. */
#ifndef SB_APPLETS_MANAGER_HEALTH_BACKUP_RULES_H
#define SB_APPLETS_MANAGER_HEALTH_BACKUP_RULES_H
#include "applets/manager/health/volume_rules.h"

struct metrics;

/* GET /swarm/offsite: {"Plan": struct offsite_plan, "NextRun", "Parts": [backup_parts.h],
 * "Repositories": [{"Name", "Doing", "Progress", "Restoring", "RestoreErr", "Err"}]}.
 * A repository has "Reverting" while a failed restore brings the former data back.
 * No answer has a key or credentials. */
enum api_outcome backup_status_read(struct call *c);
/* GET /swarm/offsite/repositories: [struct repository] */
enum api_outcome backup_status_list(struct call *c);
/* Sets *object to what each problem is about, before it reports that problem. */
void backup_rules_judge(const struct volume_rules *rules, const char **object);
void backup_rules_metrics(const struct state *s, struct metrics *out);
#endif
