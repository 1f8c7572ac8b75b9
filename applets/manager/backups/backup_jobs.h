/* backup_jobs.h - gives restic jobs to the nodes, and keeps their reports. Pure.
 *
 * Each backup repository has at most one job at a time, such as a save or a check. The repository's
 * object in the state stores that job, so a new leader sends the same job again. Reports are only
 * in the leader's memory; a node repeats its last one in each session.
 *
 * The node of a job learns the repository's password. So that node must be a manager, or must
 * already have received the stack's data or a task of the stack from the managers.
 */
#ifndef SB_APPLETS_MANAGER_BACKUPS_BACKUP_JOBS_H
#define SB_APPLETS_MANAGER_BACKUPS_BACKUP_JOBS_H
#include "applets/manager/backups/backup_loop.h"

struct backup_pass;
struct transfer_plan;

/* Returns why the node can run no job, or NULL. */
[[nodiscard]] const char *backup_jobs_obstacle(const struct backup_pass *backups,
					       const char *node_id);
/* Returns why the volume's home node must not learn the password of repository r, or NULL. v may be
 * NULL. */
[[nodiscard]] const char *backup_jobs_distrust(const struct backup_pass *backups,
					       const struct repository *r, const struct volume *v);
/* Records in `backups` that the job's node is busy, so that this pass gives the node no second
 * job. */
void backup_jobs_count(struct backup_pass *backups, const struct offsite_job *job);
/* Starts a restic job for repository r on that node, unless r or the node already has one. A
 * restore does not wait for the node's dump or load jobs, because these may hang. `order` describes
 * the job, and is copied. */
void backup_jobs_begin(struct backup_pass *backups, struct repository *r, const char *node_id,
		       struct restic_order order);
/* Works like backup_jobs_begin, but does not wait for the node's other jobs. r must have no job. */
void backup_jobs_begin_now(struct backup_pass *backups, struct repository *r, const char *node_id,
			   struct restic_order order);
/* Returns the result of r's job, also if its node is lost; NULL while the job goes on. */
const struct restic_report *backup_jobs_result(const struct backup_pass *backups,
					       const struct repository *r);

/* Adds each repository's job to the transfer instructions that the leader sends to the job's node.
 * No other code gives a node a repository's password. */
void backup_jobs_plan(struct transfer_plan *p, const struct state *s);
/* Adds the backup destination, and the password of order->repository, to a job's description. New
 * texts are in a. */
void backup_jobs_complete(struct arena *a, const struct state *s, struct restic_order *order);

/* Copies the report of a node's job. Returns false if that node does not have the job. */
[[nodiscard]] bool backup_jobs_keep_report(struct backup_loop *c, const struct state *s,
					   const char *node_id, const struct restic_report *in);
/* Returns the last report of the repository's job, or NULL. c may be NULL. */
const struct restic_report *backup_jobs_last_report(const struct backup_loop *c,
						    const struct repository *r);
/* These functions free the report of the repository with this id, if any, or all reports. */
void backup_jobs_drop_report(struct backup_loop *c, const char *repository_id);
void backup_jobs_drop_reports(struct backup_loop *c);
#endif
