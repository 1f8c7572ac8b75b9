/* health_rules.h - the rules by which `health` finds problems. Pure.
 *
 * Each rule is one row in health_rules.c: its name, and a sentence for each severity that it can
 * have. tools/docs writes the tables of docs/reference/health.md from these rows. To add a rule,
 * add its constant here and its row there, and run tools/docs.
 *
 * The problems that the nodes report to the leader have their own table: see problem.h.
 */
#ifndef SB_MODEL_HEALTH_RULES_H
#define SB_MODEL_HEALTH_RULES_H
#include "applets/lib/model/problem.h"

/* The numbers are neither stored nor sent. */
enum health_rule {
	/* Nodes and managers */
	RULE_QUORUM,
	RULE_SAFE_MODE,
	RULE_NODE,
	RULE_CLONE,
	RULE_NAMESAKE,
	RULE_DISK,
	RULE_MEMORY,
	RULE_CERTIFICATE,
	RULE_VERSION,
	RULE_LEVEL,
	RULE_INSTALLED,
	RULE_UNIT,
	RULE_BEHIND,
	RULE_MOVABLE,
	RULE_DEFAULTS,
	RULE_LABEL,
	RULE_TOKEN,

	/* Services */
	RULE_REPLICAS,
	RULE_RESTARTS,
	RULE_UNHEALTHY,
	RULE_STARTING,
	RULE_STOPPED,
	RULE_UNHEARD,
	RULE_ABSENT,
	RULE_INTERRUPTED,
	RULE_EXITED,
	RULE_PAUSED,
	RULE_LEAVING,
	RULE_PLACEMENT,
	RULE_NEIGHBOURS,
	RULE_PROJECT_SPLIT,
	RULE_WAITING,
	RULE_UPDATE,
	RULE_SECRET,
	RULE_SCHEDULE,
	RULE_JOB,
	RULE_SETTLED,
	RULE_IMAGE,
	RULE_UPDATER,

	/* Volumes and backups */
	RULE_VOLUME,
	RULE_VOLUME_CHOICE,
	RULE_VOLUME_SPLIT,
	RULE_VOLUME_LEFT,
	RULE_VOLUME_MISSING,
	RULE_VOLUME_LOSS,
	RULE_VOLUME_MOVE,
	RULE_VOLUME_OPTIONS,
	RULE_VOLUME_UNUSED,
	RULE_VOLUME_BUG,
	RULE_RELEASE_FILES,
	RULE_CHANGED_FILES,
	RULE_COPY,
	RULE_FAILOVER,
	RULE_PROJECT_COPY,
	RULE_BACKUP,
	RULE_BACKUP_COVER,
	RULE_BACKUP_VERIFY,
	RULE_BACKUP_CHECK,
	RULE_BACKUP_DRILL,
	RULE_SEALED,
	RULE_RESTORE,
	RULE_RECOVERY,

	/* Routes and networks */
	RULE_ROUTE,
	RULE_ROUTE_ERRORS,
	RULE_ROUTE_HOST,
	RULE_ROUTE_PORT,
	RULE_NOT_LISTENING,
	RULE_GUARD,
	RULE_CLEAR_TEXT,
	RULE_TRAEFIK,
	RULE_TRAEFIK_HOST,

	/* Only on a worker */
	RULE_MANAGERS,
	RULE_ENGINE,
	RULE_TASK,
	HEALTH_RULES,
};

struct health_rule_row {
	const char *name; /* in JSON and in alerts; it never changes */
	unsigned severities; /* 1 << severity, for each severity of the rule */
};

extern const struct health_rule_row health_rules[HEALTH_RULES];

/* Returns the rule's name, for a problem of this severity. The tests' builds assert that the rule's
 * row describes the severity. */
const char *health_rules_name(enum health_rule rule, enum severity severity);
#endif
