/* ownership.h - whether this swarm may write to its destination, and prune there. Pure.
 *
 * The problem. A recovered or copied swarm has the original's key and destination, and the original
 * may still run. Each would prune the snapshots that the other needs, and they cannot talk.
 *
 * The design. Each snapshot of the state records its writer, and the backups of other writers that
 * this writer has accepted as its own past (model/backup_origin.h). A run lists these snapshots
 * after it has saved its own. A backup that the swarm has not accepted belongs to a foreign writer.
 * The swarm then still saves, but prunes nothing until the operator takes the destination over. So
 * of two swarms that run at the same time, at least one sees the other before it prunes. A recovery
 * accepts only the backups that exist at that moment; a drill accepts none, and only reads.
 *
 * `r` is always the state's repository, and `origins` are its struct restic_origin.
 *
 * docs/reference/backups.md has the rules that users see.
 */
#ifndef SB_APPLETS_MANAGER_BACKUPS_OWNERSHIP_H
#define SB_APPLETS_MANAGER_BACKUPS_OWNERSHIP_H
#include "applets/manager/backups/repository.h"

enum ownership {
	OWNERSHIP_DRILL, /* the swarm may only read */
	OWNERSHIP_UNPROVEN, /* it may save; the run has found a foreign writer, or not checked */
	OWNERSHIP_PROVEN, /* the current run may also prune, in all repositories */
};

/* The message that explains a drill's limits, and how to lift them. */
extern const char ownership_drill_text[];

/* Returns the swarm's rights. r may be NULL. */
enum ownership ownership_judge(const struct repository *r);
/* Accepts all backups in `origins` as made by this swarm, so that they no longer prevent pruning.
 * New texts are in a. */
void ownership_take_over(struct arena *a, struct repository *r, const struct list *origins);
/* Discards the name with which this swarm tags its backups, because a copy of the swarm may have
 * the same name. */
void ownership_drop_name(struct arena *a, struct offsite_plan *plan);
/* Accepts the last backup run's snapshot of the state as this swarm's own, because even a failed
 * job may have saved it. Call it before the next run. */
void ownership_close_run(struct repository *r);

struct backup_pass;
/* Returns the tags for a snapshot of the state. First picks a random writer name if there is
 * none. */
struct strings ownership_sign(const struct backup_pass *backups, struct repository *r);
/* Processes the result of a successful check of the state's repository. Sets r->err if another
 * swarm has saved backups at the destination. */
void ownership_checked(const struct backup_pass *backups, struct repository *r,
		       const struct list *origins);
/* Checks the backups found at the destination of plan->pending. Returns why those settings are
 * refused, or NULL. */
[[nodiscard]] const char *ownership_check_pending(const struct backup_pass *backups,
						  struct repository *r, const struct list *origins);
#endif
