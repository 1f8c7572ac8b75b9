/* volume_rules.h - the rules of `health` about volumes and their copies. Pure.
 *
 * docs/reference/health.md has the rules that users see.
 */
#ifndef SB_APPLETS_MANAGER_HEALTH_VOLUME_RULES_H
#define SB_APPLETS_MANAGER_HEALTH_VOLUME_RULES_H
#include "applets/manager/health/private.h"

struct volume_rules {
	const struct api_context *turn;
	/* Gets each problem; the text is in the turn's arena. */
	void (*found)(void *context, enum severity severity, enum health_rule rule,
		      const char *text);
	void *context;
	struct strings stacks; /* of the reader, see api/scope.h */
	/* Set by a rule: ids of further objects, whose services its next problem affects. */
	struct strings *also;
	struct pass *view; /* see placement_view */
};

/* Finds the service's tasks that wait for their data, and their late copies. Returns how many such
 * tasks wait: no other rule needs to name them. running: its tasks that run. is_overdue: it has
 * lacked replicas for too long, whatever the age of the tasks that wait now. */
uint64_t volume_rules_service(const struct volume_rules *r, const struct service *s,
			      uint64_t running, int is_overdue);
/* Finds a service that runs apart from its project. For the project's first service, also finds a
 * late copy, what would prevent a failover, and what that would leave behind. */
void volume_rules_project(const struct volume_rules *r, const struct service *s);
/* Finds open questions, losses, failed moves, and missing last copies. */
void volume_rules_volume(const struct volume_rules *r, const struct volume *v);
/* Finds the sets that have failed a check. Sets *object to each volume's id, which the state may
 * lack. */
void volume_rules_faults(const struct volume_rules *r, const char **object);
#endif
