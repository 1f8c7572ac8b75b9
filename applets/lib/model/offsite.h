/* offsite.h - what the managers store about the off-site backups. Pure.
 *
 * A run is one backup of the swarm or of a stack. A part is what it saves as a unit: a volume or
 * folder, a database dump, an image, or the managers' state. Each stack, each service outside a
 * stack, and the state has its own restic repository.
 *
 * There is one object for each repository. The swarm uses only the snapshots that this object
 * lists. The object of the state's repository also holds the plan: the settings and progress that
 * apply to all repositories.
 */
#ifndef SB_MODEL_OFFSITE_H
#define SB_MODEL_OFFSITE_H
#include "applets/lib/model/restic.h"
#include "applets/lib/model/service.h"

/* the repository of the managers' state; the others are stack-NAME and service-NAME */
#define OFFSITE_STATE	 "state"
#define OFFSITE_SWARM	 "swarm" /* the name of the saved state within OFFSITE_STATE */
#define OFFSITE_SECRET	 "offsite-credentials"
#define OFFSITE_SCHEDULE "0 3 * * *"
#define OFFSITE_KEEP	 "within=48h,last=3,daily=7,weekly=4,monthly=6"

/* The service of a restore test, which `verify` starts. The names of its volumes begin with this
 * name and a dot. */
#define RESTORE_TEST_SERVICE "swarmbox-trial"
/* holds the test's restore requests */
#define RESTORE_TEST_REPOSITORY "service-" RESTORE_TEST_SERVICE
#define OFFSITE_UNVERIFIED	"the backup is not verified, as no service has started on its data"
/* The format takes a volume's title. */
#define OFFSITE_EMPTIED "%s had files, and was now saved without any"
/* `offsite get --stack` writes this file beside a project's compose files. Its lines are the
 * files that the release had in folders; `compose up` reads it. */
#define OFFSITE_FETCHED_FILE ".swarmbox-fetched"
#define OFFSITE_SEALED \
	"this drill is sealed: its containers reach nothing outside the swarm, and schedules, " \
	"alerts and ACME are off. To lift the seal, run 'swarmbox offsite unseal'"

enum { OFFSITE_DEADLINE_S = 12 * 3600 };

/* The source from which a database with a dump is restored. */
enum offsite_from {
	OFFSITE_FROM_BEST, /* its volumes, or its dump if the backup lacks the volumes */
	OFFSITE_FROM_VOLUMES,
	OFFSITE_FROM_DUMP,
	OFFSITE_FROM_EITHER, /* its volumes, or its dump if the database does not start on them */
};

struct offsite_settings {
	const char *destination, *image; /* as in struct restic_order */
	const char *secret; /* the name of the credentials; may be NULL */
	const char *credentials; /* base64, until they are stored as OFFSITE_SECRET */
	const char *schedule, *zone; /* base/cron.h */
	const char *keep; /* like OFFSITE_KEEP */
	int64_t deadline_ns; /* the time limit of each job */
	int *is_append_only; /* the swarm deletes nothing at the destination */
	int takes_over; /* only in pending settings: the swarm accepts all backups that it finds */
	int wants_new_key; /* only in pending settings: the destination gets a new key */
	const char *new_key; /* the key that wants_new_key asks for */
	uint64_t *upload_rate; /* each job's limit in bytes a second; unlimited if NULL or 0 */
	/* the share of the data that a run checks, as "5%"; if NULL, all data in 30 days */
	const char *read_share;
	const char *verify_schedule; /* like `schedule`; NULL: only on request */
};

/* A node of the lost swarm that is being recovered. */
struct offsite_host {
	const char *id, *name;
	struct labels labels;
	const char *heir; /* id of the node that takes its place */
};

/* The progress of a swarm that is being recovered on blank hosts. */
struct offsite_recovery {
	struct list hosts; /* struct offsite_host */
	uint64_t nodes; /* the restore waits until this many nodes have joined */
	int64_t until; /* the latest time until which the restore waits for `nodes` */
	int is_placed; /* the replacement nodes are chosen, so the data can be restored */
};

enum offsite_outcome { OFFSITE_UNTRIED, OFFSITE_PASSED, OFFSITE_FAILED };

/* What `verify` has found for one service with data. */
struct offsite_service_result {
	const char *service;
	int outcome; /* enum offsite_outcome */
	const char *reason; /* a sentence; NULL if it has passed */
	struct strings lines; /* the last output of a test that has not passed */
};

/* How `verify` has last gone for one repository. */
struct offsite_test_result {
	const char *repository;
	int64_t ended_at, run_at; /* run_at identifies the backup that was tested */
	const char *err; /* the first failure, or NULL */
	struct strings untried; /* sentences: what it could not try, and why */
	int64_t succeeded_at; /* the time of the last success, or 0 if there was none */
	struct list results; /* struct offsite_service_result */
	struct labels passed; /* a service -> the digest of its settings when it last passed */
	struct strings empty; /* titles of the volumes whose backup has no files */
};

enum verify_step {
	VERIFY_BEGIN,
	VERIFY_PARTS, /* fetches the images, and the data that no service will get */
	VERIFY_SERVICE, /* runs RESTORE_TEST_SERVICE for one service */
	VERIFY_CLEAN, /* removes that service and its volumes */
};

/* The stages of one service's restore test, during the step VERIFY_SERVICE. */
enum restore_test_stage {
	RESTORE_TEST_RUNS,
	RESTORE_TEST_COPIES, /* before RESTORE_TEST_RUNS: the node copies the service's binds */
	/* after RESTORE_TEST_RUNS: the node reads the service's last lines */
	RESTORE_TEST_READS_OUTPUT,
};

/* The copy that a restore test mounts in place of a bind. */
struct offsite_copy {
	const char *source; /* the bind's source */
	const char *path; /* the copy's path on the test's host, or NULL if there is no copy */
	const char *flaw; /* why it is missing or empty, or NULL */
	int is_from_backup;
};

/* The progress of `verify`, which tests one service at a time. */
struct offsite_verification {
	/* the names of the repositories and services left to test; the first of each is in
	 * progress */
	struct strings repositories, services;
	int step; /* enum verify_step */
	int64_t step_at;
	const char *service_id; /* the id of RESTORE_TEST_SERVICE, or NULL */
	struct offsite_test_result test_result; /* the current repository's result so far */
	/* About the service that is being tested: */
	int stage; /* enum restore_test_stage */
	const char *node_id; /* the node with the copies of its binds, or NULL */
	struct list copies; /* struct offsite_copy */
	const char *digest; /* the digest of the settings with which its test began */
	int is_second; /* the test on its volumes is done, and now its dump is tested */
	int is_dry_run; /* VERIFY_PARTS begins with a dry run of the restore */
};

/* All times are Unix ns. */
struct offsite_plan {
	int is_on;
	struct offsite_settings settings;
	/* new settings, which take effect if their destination works */
	struct offsite_settings *pending;
	const char *pending_err; /* why the last pending settings were refused, or NULL */
	const char *key; /* the recovery key, SWMKEY-1-... */
	uint64_t era; /* changes when the managers are restored; older jobs and requests are void */
	/* when the destination was set or taken over; older snapshots may be at another
	 * destination */
	int64_t since;
	int64_t run_at, ended_at; /* times of the last run; ended_at is 0 while it is running */
	uint64_t serial; /* the last run's number, from 1; 0 if no run has had a number yet */
	int is_retry; /* the last run is a retry after a failure, so it is not retried again */
	int is_probed; /* after a failure, the last run has checked whether the destination works */
	/* why the destination does not work; the backup run then tries to save nothing else */
	const char *outage;
	int is_wanted, wants_all_read, reads_all; /* a user asks for a run, or to read all data */
	struct offsite_recovery *recovery;
	int is_recovered; /* the swarm has come from a backup, and has had no run since */
	const char *writer; /* this swarm's name in its backups (model/backup_origin.h), or NULL */
	struct labels accepted; /* as in struct restic_origin */
	/* the name of another swarm whose backup is at the destination and not accepted, or NULL */
	const char *foreign_writer;
	struct offsite_verification *verification; /* the running verification, or NULL */
	/* when the last verification began; the schedule continues from this time */
	int64_t verify_from;
	int is_verify_cancelled; /* the last verification was cancelled */
	struct list test_results; /* struct offsite_test_result */
	int64_t sweep_asked_at; /* the next run deletes all expired snapshots */
	/* A user may ask for a backup of only one stack, which also saves the managers' state. Such
	 * a run checks and prunes nothing, and the schedule and retries follow the last run of the
	 * whole swarm. */
	/* the repositories that wait for a backup of only their stack */
	struct strings wanted_only;
	/* the only repository of the last run, or NULL if it saved the whole swarm */
	const char *only;
	/* with `only`: the times of the last run that saved the whole swarm */
	int64_t swarm_run_at, swarm_ended_at;
};

struct offsite_span {
	int64_t run_at, ended_at;
};

/* The result of the last backup run for one volume, dump or image, or for the managers' state. */
struct offsite_part {
	int kind; /* enum restic_kind */
	const char *name;
	int64_t run_at;
	const char *err;
	/* it needs no backup: a registry has the image, or the volume has had no task yet */
	int is_needless;
	struct strings asked; /* ids of the nodes that lack the image, in this run */
	/* id of the node that holds a local snapshot of the data for this run's upload, or NULL */
	const char *captured_on;
	const char *doubt; /* why no restore could replace the folder, or NULL */
	/* for a dump: the volumes whose newest data is only in this dump */
	struct strings replaces;
	int64_t captured_at; /* when the snapshot on captured_on was taken */
	/* an error that is not a failure, because the run has a dump of this volume's data */
	const char *excused;
	int is_empty; /* the volume had no files */
	int had_files; /* with is_empty: the previous backup had files */
};

struct offsite_snapshot {
	const char *id;
	int kind; /* enum restic_kind */
	struct strings names;
	int64_t run_at;
	const char *node_id; /* the node that made the snapshot */
	uint64_t bytes, added_bytes;
	int is_partial; /* for a snapshot of the state: its run has failed to save something */
	uint64_t serial; /* its run's number, or 0 if 0.4 made it */
	int64_t captured_at; /* the snapshot has no data from after this time; 0 if unknown */
	/* for a snapshot of the state: the only repository that its run saved, or NULL for the
	 * whole swarm */
	const char *only;
};

struct offsite_run_part {
	int kind; /* RESTIC_VOLUME or RESTIC_DUMP */
	const char *name;
	const char *key; /* as in struct volume */
	/* Of a volume: */
	/* the service whose dump would be loaded into this emptied volume, or NULL */
	const char *dump;
	int is_empty; /* it had no files */
	/* the options of its local driver, if it binds a folder of its host */
	struct labels options;
	/* Of a dump: */
	int has_volumes; /* the run also has all of its database's volumes */
	const char *pgdata; /* the service's variable PGDATA, or NULL */
};

/* The record of one backup run in one repository. The run is complete if each of its volumes and
 * dumps has a snapshot with the run's time. The record is saved at the destination, in the run's
 * snapshot of the managers' state. */
struct offsite_run {
	uint64_t serial;
	int64_t run_at;
	struct list parts; /* struct offsite_run_part */
	int has_services; /* 0 if the services were removed, and only their volumes remain */
	struct labels mounts; /* "SERVICE:TARGET" -> the volume that was written there */
	struct labels secrets; /* the name of each secret of its services -> a digest */
	/* As in struct data_origin. Empty if they equal those of the previous run. */
	struct labels variables;
};

struct offsite_job {
	const char *id, *node_id;
	int64_t began_at;
	/* what restic must do, without the settings from struct offsite_plan */
	struct restic_order order;
};

enum offsite_stage {
	OFFSITE_WANTED,
	OFFSITE_STAGED,
	OFFSITE_IMPORTING,
	OFFSITE_RESTORED,
	OFFSITE_REVERTING,
	OFFSITE_REVERTED,
};

/* A request to restore one volume, dump or image. For a volume, part.target names the volume that
 * gets the data. */
struct restore_request {
	struct restic_part part;
	const char *snapshot;
	int stage; /* enum offsite_stage */
	const char *node_id; /* the node that had the data; after the fetch, the node that has it */
	const char *folder; /* the fetched data's folder in DATA/copies on that node */
	uint64_t generation; /* the volume's version counter before the import */
	/* the volume begins empty, because the dump in `folder` is loaded into it */
	int is_emptied;
	/* node_id had data of the volume before the import, or a dump is loaded into existing
	 * data */
	int had_data;
	const char *lost_home; /* id of the node that had the data instead, or NULL */
	const char *err; /* the error of an image, which does not block the data's restore */
	int is_spare; /* a dump that is loaded only if its database does not start on its volumes */
	/* The database did not start on its restored volumes, so its dump is loaded instead. Set on
	 * the dump's request, and on that of each restored volume which the load empties. */
	int is_fallback;
	/* with is_fallback: the volume's version counter before its first import */
	uint64_t first_generation;
};

enum restore_phase {
	RESTORE_FETCHING, /* nothing has changed yet */
	RESTORE_SWITCHING, /* services are kept stopped, volumes replaced, and dumps loaded */
	RESTORE_REVERTING, /* the switch has failed, and the previous content is put back */
	RESTORE_STUCK, /* failed, with no content to put back: the services stay stopped */
};

/* The state that all restore requests of a repository share. */
struct offsite_restore {
	int phase; /* enum restore_phase */
	const char *source; /* the repository that has the snapshots; NULL: this one */
	/* a user or a verification has asked for it, so it is not part of a recovery */
	int is_requested;
	int is_blank; /* the services have no data yet, so they are kept stopped from the start */
	int64_t awaits_services; /* run_at of the backup whose services the client creates; or 0 */
	uint64_t failures; /* failed attempts in a recovery, which tries again */
	int is_staged; /* a client has uploaded all data, so it does not come from a backup */
	/* with is_staged: a counter like offsite_plan.era, kept here because a swarm without
	 * backups has no plan */
	uint64_t era;
};

struct repository {
	struct meta meta; /* the id is volume_id(name) */
	const char *name;
	struct offsite_plan *plan;
	struct list parts; /* struct offsite_part */
	struct list snapshots; /* struct offsite_snapshot, the oldest first */
	struct list runs; /* struct offsite_run, the oldest first */
	struct list elsewhere; /* snapshots at an earlier destination, which may be used again */
	struct strings expired; /* ids of snapshots that are yet to be deleted */
	struct offsite_job *job;
	/* run_at of the last attempts to check and to prune. In the state's repository, checked_at
	 * is set only by a check that has found no backup of another swarm: the backups up to then
	 * are this swarm's, or were taken over. */
	int64_t checked_at, pruned_at;
	uint64_t checks; /* the number of successful checks */
	int reads_all; /* checks read all data, until one succeeds */
	const char *err; /* the error of the last check or pruning */
	struct list requests; /* struct restore_request */
	struct offsite_restore restore;
	const char *restore_err;
	int64_t restore_at; /* the time of a restore's last step, or of its failure */
	struct strings restore_warnings; /* of the last restore */
	int64_t swept_at; /* run_at of the last run that has deleted the expired snapshots */
	struct labels image_volumes; /* a service -> its VOLUMEs at its last dump, as lines */
	/* The Raft log index of the last `offsite forget`. Only later tasks count as having written
	 * data. */
	uint64_t forgotten;
	/* In a recovery drill that is cut off from the outside (sealed): the volumes and folders
	 * that it has filled, and those in which it has found data. */
	struct strings filled, kept;
};

/* The objects of one stack in a saved state. */
struct offsite_stack {
	struct list services, networks; /* struct service, struct network */
	struct list secrets, configs; /* struct payload */
	struct project_record *project; /* may be NULL */
	int is_rolled_back; /* it was rolled back since the last `up` */
};

extern const struct table repository_table, offsite_settings_table, offsite_plan_table;
extern const char *const offsite_outcome_names[];

/* Reads "volumes", "dump", "either", or an empty text, which may be NULL. 0, or ERR_INVALID with
 * msg. */
[[nodiscard]] int offsite_parse_from(const char *text, enum offsite_from *out, struct errmsg *msg);
/* Returns the outcome of a repository's verification. It is OFFSITE_UNTRIED if nothing has failed,
 * but no service has started on its data. */
enum offsite_outcome offsite_outcome_of(const struct offsite_test_result *result);
/* Returns the times of the last run of the whole swarm. */
struct offsite_span offsite_last_swarm_run(const struct offsite_plan *plan);
/* Returns the volume or the service that a request is for. */
const char *offsite_target(const struct restore_request *request);
/* Returns true for the name of RESTORE_TEST_SERVICE, of one of its volumes, or of its
 * repository. */
bool offsite_is_restore_test(const char *name);
/* Returns a repository's password, in a. The state's repository uses the recovery key itself. The
 * other passwords do not reveal the key. */
const char *offsite_password(struct arena *a, const char *key, const char *repository);
#endif
