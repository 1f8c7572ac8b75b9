/* recovery.h - restores a whole swarm on blank hosts. Pure.
 *
 * The problem. The saved state lists nodes that no longer exist, and tasks that would start on
 * empty volumes.
 *
 * The design. Before any manager starts from that state, recovery_begin marks all hosts as lost. It
 * adds a restore request for each part of each project's last complete run, and these requests keep
 * the tasks from starting. The leader then chooses a replacement, the heir, for each lost host
 * among the new nodes. restore_steps.h brings the data there, unless the heir has data of that name
 * (present_data.h).
 */
#ifndef SB_APPLETS_MANAGER_BACKUPS_RECOVERY_H
#define SB_APPLETS_MANAGER_BACKUPS_RECOVERY_H
#include "applets/manager/backups/repository.h"

struct backup_pass;

struct recovery_request {
	struct offsite_settings settings; /* the destination, credentials and image from now on */
	const char *node_id; /* the manager that has saved the state */
	const char *snapshot; /* the snapshot from which the state was read */
	int is_drill; /* backups stay off, and the swarm is sealed (drill_seal.h) */
	uint64_t nodes; /* how many nodes to wait for, or 0 for as many as before */
	int64_t wall_ns;
	struct list origins; /* struct restic_origin, of all states at the destination */
	enum offsite_from from;
	/* Output: whether the original swarm may still be running, which is assumed until its
	 * schedule has missed two runs since the destination's last backup. May be NULL. */
	int *original_may_run;
	struct buf *notes; /* receives a line about each database with a dump; may be NULL */
};

/* Changes a saved state, after the migrations and before a manager starts from it. Returns 0, or
 * ERR_INVALID with msg. */
[[nodiscard]] int recovery_begin(struct state *s, const struct recovery_request *request,
				 struct errmsg *msg);
/* Waits for the new hosts, and lets them take the places of the lost ones. Call it until all
 * data is back: a service's constraints may fit a node only later. */
void recovery_place(struct backup_pass *backups, struct offsite_recovery *recovery);
/* Returns the id of the node that gets the data of the lost node `former`, or NULL if none fits. s:
 * the service that uses the data, or NULL. */
const char *recovery_choose_node(const struct backup_pass *backups, const char *former,
				 const struct service *s);
/* Returns the name of a service that would be empty if the recovery ended now, or NULL. */
const char *recovery_awaited_dump(struct arena *a, const struct state *state);
#endif
