/* private.h - shared by the files of this folder (offsite.h has the list). Pure. */
#ifndef SB_APPLETS_MANAGER_OFFSITE_PRIVATE_H
#define SB_APPLETS_MANAGER_OFFSITE_PRIVATE_H
#include "applets/manager/offsite/cover.h"
#include "applets/manager/offsite/offsite.h"
#include "applets/manager/offsite/ownership.h"
#include "applets/manager/volumes/facts/bound.h"

#define MINUTE_NS (60 * SECOND_NS)
/* For a task to stop or to become healthy, or for a volume to settle. */
#define PATIENCE_NS (10 * MINUTE_NS)
/* How long a program must keep running after its health check has passed, and without a check. */
#define SETTLE_NS	    (5 * SECOND_NS)
#define UNCHECKED_SETTLE_NS (20 * SECOND_NS)

/* The functions below change a copy of one repository; offsite.c writes it. */
struct offsite_pass {
	const struct offsite *control;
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
const char *errands_obstacle(const struct offsite_pass *k, const char *node_id);
/* Returns why the volume's home must not learn r's password, or NULL. v may be NULL. */
const char *errands_distrust(const struct offsite_pass *k, const struct repository *r,
			     const struct volume *v);
/* Notes that the job's node is busy. */
void errands_count(struct offsite_pass *k, const struct offsite_job *job);
/* Gives r a job, unless r or the node has one. A restore waits for no dump or load, which may hang.
 * Copies the order. */
void errands_begin(struct offsite_pass *k, struct repository *r, const char *node_id,
		   struct restic_order order);
/* Likewise for a job that must not wait for the node's others. */
void errands_begin_now(struct offsite_pass *k, struct repository *r, const char *node_id,
		       struct restic_order order);
/* Returns the result of r's job, also if its node is lost; NULL while the job goes on. */
const struct restic_report *errands_result(const struct offsite_pass *k,
					   const struct repository *r);

/* Takes the present run's next step. */
void saving_run(struct offsite_pass *k, struct repository *r);
/* Takes the result of r's job: a capture, a save or a probe. */
void saving_ended(struct offsite_pass *k, struct repository *r, const struct restic_report *in);

/* A part that the run has yet to save. */
struct pending {
	const struct covered *covered;
	const char *node_id;
	int is_captured;
	/* NULL, or the database or outside folder that shares no job with other parts. */
	const char *apart;
};

/* Begins the next job for a repository's volumes and dumps. list: struct pending, not empty. */
void moment_begin_next(struct offsite_pass *k, struct repository *r, const struct list *list);
/* Returns an order of the present run, without parts. */
struct restic_order moment_order(const struct offsite_pass *k, enum restic_verb verb);

/* Checks and prunes, once the run has saved the state. state: its repository, or r itself. */
void tending_run(struct offsite_pass *k, struct repository *r, const struct repository *state);
void tending_ended(struct offsite_pass *k, struct repository *r, const struct restic_report *in);

/* The same for r's wishes. */
void restoring_run(struct offsite_pass *k, struct repository *r);
void restoring_ended(struct offsite_pass *k, struct repository *r, const struct restic_report *in);
/* Ends the restore, although nothing is known of its volumes. If it may have changed them, their
 * services stay held. */
void restoring_abandon(struct repository *r);

/* What a step with volumes has come to. */
struct switched {
	struct offsite_wish *wish; /* that has failed, or must wait; NULL: none */
	const char *why;
	int may_pass; /* waiting may help */
};

/* Follows the imports of r's volumes, and begins those that are staged if none goes on. */
struct switched switching_import(struct offsite_pass *k, struct repository *r);
/* Brings the former content of r's volumes back. Returns 1 when that is done. */
int switching_revert(struct offsite_pass *k, struct repository *r);
/* Returns 1 if that waits for a node that is down. */
int switching_is_blocked(const struct state *s, const struct repository *r);

/* Returns a task that r's restore holds, and that has yet to end; or NULL. */
const struct task *holds_find_running(const struct pass *turn, const struct repository *r);

/* Returns when the next scheduled verification begins; INT64_MAX: never. */
int64_t verifying_next(const struct offsite_pass *k);
/* Takes the verification's next step, or begins it by its schedule. Returns 1 if that has changed
 * the state's repository or the trial's. */
int verifying_run(struct offsite_pass *k);

/* Waits for the new hosts, and lets them take the places of the lost ones. Call it until all
 * data is back: a service's constraints may fit a node only later. */
void recovery_place(struct offsite_pass *k, struct offsite_recovery *recovery);
/* Returns the id of the node for data that was on `former`; NULL: none fits. s may be NULL. */
const char *recovery_choose_node(const struct offsite_pass *k, const char *former,
				 const struct service *s);
#endif
