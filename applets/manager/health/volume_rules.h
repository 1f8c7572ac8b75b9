/* volume_rules.h - the rules of `health` about volumes and their copies. Pure.
 *
 * docs/reference/health.md has the rules that users see.
 */
#ifndef SB_APPLETS_MANAGER_HEALTH_VOLUME_RULES_H
#define SB_APPLETS_MANAGER_HEALTH_VOLUME_RULES_H
#include "applets/manager/health/private.h"

struct volume_rules {
	const struct api_context *api_context;
	/* Is called for each problem; the text is in the API context's arena. */
	void (*found)(void *context, enum severity severity, enum health_rule rule,
		      const char *text);
	void *context;
	struct strings stacks; /* the stacks that the caller may see (api/scope.h) */
	/* Set by a rule: ids of further objects, whose services its next problem affects. */
	struct strings *also;
	struct pass *view; /* see placement_view */
};

/* Reports the service's tasks that wait for their data, and their overdue copies. Returns the
 * number of waiting tasks, which no other rule needs to report. `running` is the number of running
 * tasks. is_overdue says that the service has lacked replicas for too long, however new the waiting
 * tasks are. */
uint64_t volume_rules_service(const struct volume_rules *r, const struct service *s,
			      uint64_t running, int is_overdue);
/* Reports a service that runs on another host than its project. For the project's first service,
 * also reports an overdue copy, what would prevent a failover, and what a failover would leave
 * behind. */
void volume_rules_project(const struct volume_rules *r, const struct service *s);
/* Reports conflicts that the user must resolve, lost data, failed moves, and missing final
 * copies. */
void volume_rules_volume(const struct volume_rules *r, const struct volume *v);
/* Reports the volumes that the leader leaves unchanged because an internal assertion has failed
 * (volumes/set_faults.h). Sets *object to each volume's id, which the state may lack. */
void volume_rules_faults(const struct volume_rules *r, const char **object);
#endif
