/* offsite.h - what the managers know of the backups off site. Pure.
 *
 * There is one object for each of restic's repositories. A snapshot counts only if that object
 * lists it. The state's repository also has the plan, which is for all of them.
 */
#ifndef SB_MODEL_OFFSITE_H
#define SB_MODEL_OFFSITE_H
#include "model/restic.h"
#include "model/service.h"

#define OFFSITE_STATE	 "state" /* a repository; the others are stack-NAME and service-NAME */
#define OFFSITE_SWARM	 "swarm" /* its only part */
#define OFFSITE_SECRET	 "offsite-credentials"
#define OFFSITE_SCHEDULE "0 3 * * *"
#define OFFSITE_KEEP	 "last=3,daily=7,weekly=4,monthly=6"

enum { OFFSITE_LEVEL = 3, OFFSITE_DEADLINE_S = 12 * 3600 };

struct offsite_settings {
	const char *destination, *image; /* as in struct restic_order */
	const char *secret; /* the name of the credentials; may be NULL */
	const char *credentials; /* base64, until they are stored as OFFSITE_SECRET */
	const char *schedule, *zone; /* base/cron.h */
	const char *keep; /* like OFFSITE_KEEP */
	int64_t deadline_ns; /* of each job */
	int *is_append_only; /* the swarm deletes nothing there */
	int takes_over; /* only in a trial: the swarm accepts all backups that it finds */
};

/* A node of the swarm that was lost. */
struct offsite_host {
	const char *id, *name;
	struct labels labels;
	const char *heir; /* id of the node that takes its place */
};

/* The swarm is returning on blank hosts. */
struct offsite_recovery {
	struct list hosts; /* struct offsite_host */
	uint64_t nodes; /* the data waits for so many, */
	int64_t until; /* or until then */
	int is_placed; /* the heirs have taken over, so the data may come */
};

/* All times are Unix ns. */
struct offsite_plan {
	int is_on;
	struct offsite_settings settings;
	struct offsite_settings *trial; /* they replace the settings if their destination works */
	const char *trial_err;
	const char *key; /* the recovery key, SWMKEY-1-... */
	uint64_t era; /* see struct node; the jobs and wishes of another era are void */
	int64_t since; /* older snapshots may have gone to another destination */
	int64_t run_at, ended_at; /* of the last run; ended_at 0: it goes on */
	int is_retry; /* that run saves only what has failed */
	int is_wanted, wants_all_read, reads_all; /* a user asks for a run, or to read all data */
	struct offsite_recovery *recovery;
	int is_recovered; /* the swarm has come from a backup, and has had no run since */
	const char *writer; /* the swarm's name at the destination (model/origin.h), or NULL */
	struct labels accepted; /* as in struct restic_origin */
	const char *rival; /* a writer with a backup that is not accepted; NULL: none was found */
};

/* How the last run has gone for a volume, a dump, an image or the state. */
struct offsite_part {
	int kind; /* enum restic_kind */
	const char *name;
	int64_t run_at;
	const char *err;
	int is_needless; /* a registry has the image, or the volume has had no task yet */
	struct strings asked; /* ids of the nodes that lack the image, in this run */
};

struct offsite_snapshot {
	const char *id;
	int kind; /* enum restic_kind */
	struct strings names;
	int64_t run_at;
	const char *node_id; /* that has made it */
	uint64_t bytes, added_bytes;
	int is_partial; /* of the state: some part of its run has failed */
};

struct offsite_job {
	const char *id, *node_id;
	int64_t began_at;
	struct restic_order order; /* without what the plan says */
};

enum offsite_stage { OFFSITE_WANTED, OFFSITE_STAGED, OFFSITE_IMPORTING, OFFSITE_RESTORED };

/* A part that must come back. A volume's part has a target. */
struct offsite_wish {
	struct restic_part part;
	const char *snapshot;
	int stage; /* enum offsite_stage */
	const char *node_id; /* where the data was; once it is staged, where it is */
	const char *folder; /* in that node's DATA/copies */
	uint64_t generation; /* the volume's before the import */
};

struct repository {
	struct meta meta; /* the id is volume_id(name) */
	const char *name;
	struct offsite_plan *plan;
	struct list parts; /* struct offsite_part */
	struct list snapshots; /* struct offsite_snapshot, the oldest first */
	struct strings expired; /* ids of snapshots that are yet to be deleted */
	struct offsite_job *job;
	/* run_at of the last attempts. The state's checked_at counts only a check that has found
	 * no rival: the backups up to then are the swarm's own, or were taken over. */
	int64_t checked_at, pruned_at;
	uint64_t checks; /* that have succeeded */
	int reads_all; /* until a check succeeds */
	const char *err; /* of that check or pruning */
	struct list wishes; /* struct offsite_wish */
	const char *restore_err;
	int64_t restore_at; /* of the last step of a restore, or of its failure */
};

extern const struct table repository_table, offsite_settings_table, offsite_plan_table;

/* Returns a repository's password, in a. The state's is the key; no other reveals the key. */
const char *offsite_password(struct arena *a, const char *key, const char *repository);
#endif
