/* failover.h - the rule about a copy's age, which a forecast needs, too. Pure.
 *
 * The head of failover.c says when tasks may continue from a copy. */
#ifndef SB_APPLETS_MANAGER_VOLUMES_SET_FAILOVER_H
#define SB_APPLETS_MANAGER_VOLUMES_SET_FAILOVER_H
#include "applets/manager/volumes/set/volume_set.h"

/* Returns why a whole copy lacks too many writes to be taken unasked, or nullptr. lost_at: Unix ns
 * when the home was lost. */
[[nodiscard]] const char *failover_judge_age(const struct set_policy *policy,
					     const struct volume_copy *copy, int64_t lost_at);
#endif
