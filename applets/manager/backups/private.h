/* private.h - shared by the files of this folder (backup_loop.h has the list). Pure. */
#ifndef SB_APPLETS_MANAGER_BACKUPS_PRIVATE_H
#define SB_APPLETS_MANAGER_BACKUPS_PRIVATE_H
#include "applets/manager/backups/coverage.h"
#include "applets/manager/backups/backup_loop.h"
#include "applets/manager/backups/ownership.h"
#include "applets/manager/mounts/pinned.h"

#define MINUTE_NS (60 * SECOND_NS)
/* For a task to stop or to become healthy, or for a volume to settle. */
#define PATIENCE_NS (10 * MINUTE_NS)
/* How long a program must keep running after its health check has passed, and without a check. */
#define SETTLE_NS	    (5 * SECOND_NS)
#define UNCHECKED_SETTLE_NS (20 * SECOND_NS)

/* The functions below change a copy of one repository; backup_loop.c writes it. */
struct backup_pass {
	const struct backup_loop *control;
	struct pass *turn;
	const struct state *state;
	struct arena *arena;
	const struct offsite_plan *plan; /* as stored */
	struct list covered;
	struct map busy; /* ids of the nodes that have a job */
	struct map crowded; /* likewise, but without the jobs that only run a task's command */
	struct map deployed; /* names of the repositories that have services */
	/* Of the repositories that the pass has seen; the state's is the last: */
	int is_saving, is_running, is_restoring, is_partial;
	int is_advancing; /* a recovery's restore goes on, and has not failed */
};

/* Returns why the node can run no job, or NULL. */
const char *backup_jobs_obstacle(const struct backup_pass *k, const char *node_id);
/* Returns why the volume's home must not learn r's password, or NULL. v may be NULL. */
const char *backup_jobs_distrust(const struct backup_pass *k, const struct repository *r,
				 const struct volume *v);
/* Notes that the job's node is busy. */
void backup_jobs_count(struct backup_pass *k, const struct offsite_job *job);
/* Gives r a job, unless r or the node has one. A restore waits for no dump or load, which may hang.
 * Copies the order. */
void backup_jobs_begin(struct backup_pass *k, struct repository *r, const char *node_id,
		       struct restic_order order);
/* Likewise for a job that must not wait for the node's others. */
void backup_jobs_begin_now(struct backup_pass *k, struct repository *r, const char *node_id,
			   struct restic_order order);
/* Returns the result of r's job, also if its node is lost; NULL while the job goes on. */
const struct restic_report *backup_jobs_result(const struct backup_pass *k,
					       const struct repository *r);

/* Takes the present run's next step. */
void backup_run_step(struct backup_pass *k, struct repository *r);
/* Takes the result of r's job: a capture, a save or a probe. */
void backup_run_take_result(struct backup_pass *k, struct repository *r,
			    const struct restic_report *in);

/* A part that the run has yet to save. */
struct pending {
	const struct covered *covered;
	const char *node_id;
	int is_captured;
	/* NULL, or the database or outside folder that shares no job with other parts. */
	const char *apart;
};

/* Begins the next job for a repository's volumes and dumps. list: struct pending, not empty. */
void capture_order_begin_next(struct backup_pass *k, struct repository *r, const struct list *list);
/* Returns an order of the present run, without parts. */
struct restic_order capture_order_new(const struct backup_pass *k, enum restic_verb verb);

/* Checks and prunes, once the run has saved the state. state: its repository, or r itself. */
void maintenance_step(struct backup_pass *k, struct repository *r, const struct repository *state);
void maintenance_take_result(struct backup_pass *k, struct repository *r,
			     const struct restic_report *in);

/* The same for r's wishes. */
void restore_steps_next(struct backup_pass *k, struct repository *r);
void restore_steps_take_result(struct backup_pass *k, struct repository *r,
			       const struct restic_report *in);
/* Ends the restore, although nothing is known of its volumes. If it may have changed them, their
 * services stay held. */
void restore_steps_abandon(struct repository *r);

/* What a step with volumes has come to. */
struct import_outcome {
	struct restore_request *wish; /* that has failed, or must wait; NULL: none */
	const char *why;
	int may_pass; /* waiting may help */
};

/* Follows the imports of r's volumes, and begins those that are staged if none goes on. */
struct import_outcome restore_volumes_import(struct backup_pass *k, struct repository *r);
/* Brings the former content of r's volumes back. Returns 1 when that is done. */
int restore_volumes_revert(struct backup_pass *k, struct repository *r);
/* Returns 1 if that waits for a node that is down. */
int restore_volumes_is_blocked(const struct state *s, const struct repository *r);

/* Returns a task that r's restore holds, and that has yet to end; or NULL. */
const struct task *restore_holds_find_running(const struct pass *turn, const struct repository *r);

/* Returns when the next scheduled verification begins; INT64_MAX: never. */
int64_t verification_next(const struct backup_pass *k);
/* Takes the verification's next step, or begins it by its schedule. Returns 1 if that has changed
 * the state's repository or the trial's. */
int verification_step(struct backup_pass *k);

/* Waits for the new hosts, and lets them take the places of the lost ones. Call it until all
 * data is back: a service's constraints may fit a node only later. */
void recovery_place(struct backup_pass *k, struct offsite_recovery *recovery);
/* Returns the id of the node for data that was on `former`; NULL: none fits. s may be NULL. */
const char *recovery_choose_node(const struct backup_pass *k, const char *former,
				 const struct service *s);
#endif
