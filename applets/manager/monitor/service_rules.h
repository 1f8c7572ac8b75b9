/* service_rules.h - the rules of `health` about a service. Pure.
 *
 * They ask for evidence of what should be true: each replica works and stays up, and its node says
 * so; the roll-out advances; the job has run when it was due, and has completed. Whatever lacks
 * that evidence is named. A known cause only improves the words, or brings the alert sooner.
 *
 * A replica keeps failing if it has ended three times, at most an hour apart; for the exit status
 * 0, at most 5 minutes apart. That ends when the replica has run twice as long as before, and 10
 * seconds more. A service that a user has stopped is no fault.
 *
 * For an autonomous node, `absent` replaces `replicas` and `volume`, because the tasks may still
 * run. A roll-out is late only beyond its own delay and monitor period. For a scheduled job, `job`
 * lasts until a run completes, and a replaced run counts as failed.
 *
 * `oom` ends after an hour, with another limit, with an update or removal of the task, or when the
 * daemon restarts. Podman reports it only for a container's main process.
 */
#ifndef SB_APPLETS_MANAGER_MONITOR_SERVICE_RULES_H
#define SB_APPLETS_MANAGER_MONITOR_SERVICE_RULES_H
#include "applets/manager/monitor/volume_rules.h"

/* Passes the service's problems to out->found, also those of volume_rules_service. */
void service_rules_judge(const struct volume_rules *out, const struct monitor *m,
			 const struct service *s);
#endif
