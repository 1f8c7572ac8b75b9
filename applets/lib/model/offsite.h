/* offsite.h - what the managers know of the backups off site. Pure.
 *
 * There is one object for each of restic's repositories. A snapshot counts only if that object
 * lists it. The state's repository also has the plan, which is for all of them.
 */
#ifndef SB_MODEL_OFFSITE_H
#define SB_MODEL_OFFSITE_H
#include "applets/lib/model/restic.h"
#include "applets/lib/model/service.h"

#define OFFSITE_STATE	 "state" /* a repository; the others are stack-NAME and service-NAME */
#define OFFSITE_SWARM	 "swarm" /* its only part */
#define OFFSITE_SECRET	 "offsite-credentials"
#define OFFSITE_SCHEDULE "0 3 * * *"
#define OFFSITE_KEEP	 "within=48h,last=3,daily=7,weekly=4,monthly=6"

/* The service of a restore test, which `verify` starts. The names of its volumes begin with that
 * and a dot. */
#define RESTORE_TEST_SERVICE	"swarmbox-trial"
#define RESTORE_TEST_REPOSITORY "service-" RESTORE_TEST_SERVICE /* has its requests */
#define OFFSITE_UNVERIFIED	"the backup is not verified, as no service has started on its data"
/* With a volume's title. */
#define OFFSITE_EMPTIED "%s had files, and was now saved without any"
/* `offsite get --stack` writes this file beside a project's compose files. Its lines are the
 * files that the release had in folders; `compose up` reads it. */
#define OFFSITE_FETCHED_FILE ".swarmbox-fetched"
#define OFFSITE_SEALED \
	"this drill is sealed: its containers reach nothing outside the swarm, and schedules, " \
	"alerts and ACME are off. To lift the seal, run 'swarmbox offsite unseal'"

enum { OFFSITE_DEADLINE_S = 12 * 3600 };

/* What a database with a dump returns from. */
enum offsite_from {
	OFFSITE_FROM_BEST, /* its volumes; its dump if the backup lacks them */
	OFFSITE_FROM_VOLUMES,
	OFFSITE_FROM_DUMP,
	OFFSITE_FROM_EITHER, /* also its dump if it does not start on its volumes */
};

struct offsite_settings {
	const char *destination, *image; /* as in struct restic_order */
	const char *secret; /* the name of the credentials; may be NULL */
	const char *credentials; /* base64, until they are stored as OFFSITE_SECRET */
	const char *schedule, *zone; /* base/cron.h */
	const char *keep; /* like OFFSITE_KEEP */
	int64_t deadline_ns; /* of each job */
	int *is_append_only; /* the swarm deletes nothing there */
	int takes_over; /* only in pending settings: the swarm accepts all backups that it finds */
	int wants_new_key; /* likewise: the destination gets a key of its own, */
	const char *new_key; /* which is this one */
	uint64_t *upload_rate; /* of each job, in bytes a second; NULL or 0: unlimited */
	const char *read_share; /* of the data that a run reads, as "5%"; NULL: all in 30 days */
	const char *verify_schedule; /* like `schedule`; NULL: only on request */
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
	int64_t ended_at, run_at; /* the second: of the backup that it has tried */
	const char *err; /* the first failure, or NULL */
	struct strings untried; /* sentences: what it could not try, and why */
	int64_t succeeded_at; /* the last time; 0: never */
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

/* Within VERIFY_SERVICE. */
enum restore_test_stage {
	RESTORE_TEST_RUNS,
	RESTORE_TEST_COPIES, /* before that: its node copies what the service binds */
	RESTORE_TEST_READS_OUTPUT, /* after that: its node reads its last lines */
};

/* What a test gets in the place of a bind. */
struct offsite_copy {
	const char *source; /* of the bind */
	const char *path; /* on the test's host; NULL: there is no copy */
	const char *flaw; /* why it is missing or empty, or NULL */
	int is_from_backup;
};

/* `verify` tries one service at a time. */
struct offsite_verification {
	struct strings repositories, services; /* names; the first of each is the present one */
	int step; /* enum verify_step */
	int64_t step_at;
	const char *service_id; /* of RESTORE_TEST_SERVICE, or NULL */
	struct offsite_test_result test_result; /* of the present repository, so far */
	/* Of the present service: */
	int stage; /* enum restore_test_stage */
	const char *node_id; /* that has the copies, or NULL */
	struct list copies; /* struct offsite_copy */
	const char *digest; /* of the settings with which its test has begun */
	int is_second; /* it was tried on its volumes, and now gets its dump */
	int is_dry_run; /* VERIFY_PARTS begins with a dry run of the restore */
};

/* All times are Unix ns. */
struct offsite_plan {
	int is_on;
	struct offsite_settings settings;
	struct offsite_settings *pending; /* the next settings, if their destination works */
	const char *pending_err; /* why the last pending settings were refused, or NULL */
	const char *key; /* the recovery key, SWMKEY-1-... */
	uint64_t era; /* see struct node; the jobs and requests of another era are void */
	int64_t since; /* older snapshots may have gone to another destination */
	int64_t run_at, ended_at; /* of the last run; ended_at 0: it goes on */
	uint64_t serial; /* of that run, from 1; 0: none has had a number yet */
	int is_retry; /* that run follows a failure, so no further one does */
	int is_probed; /* after a failure, that run has asked whether the destination works */
	const char *outage; /* why it does not; the run then tries no other part */
	int is_wanted, wants_all_read, reads_all; /* a user asks for a run, or to read all data */
	struct offsite_recovery *recovery;
	int is_recovered; /* the swarm has come from a backup, and has had no run since */
	const char
		*writer; /* the swarm's name at the destination (model/backup_origin.h), or NULL */
	struct labels accepted; /* as in struct restic_origin */
	const char *foreign_writer; /* of a backup there that is not accepted, or NULL */
	struct offsite_verification *verification; /* NULL: none goes on */
	int64_t verify_from; /* when the last one began; the next scheduled one follows that */
	int is_verify_cancelled; /* the last one */
	struct list test_results; /* struct offsite_test_result */
	int64_t sweep_asked_at; /* the next run deletes all expired snapshots */
	/* A user may ask for a run that saves only one stack, and then the state. Such a run checks
	 * and prunes nothing, and the schedule and retries follow the last whole run. */
	struct strings wanted_only; /* the repositories whose runs have yet to begin */
	const char *only; /* the repository of the last run; NULL: it is of the whole swarm */
	int64_t swarm_run_at, swarm_ended_at; /* with `only`: see offsite_last_swarm_run */
};

struct offsite_span {
	int64_t run_at, ended_at;
};

/* How the last run has gone for a volume, a dump, an image or the state. */
struct offsite_part {
	int kind; /* enum restic_kind */
	const char *name;
	int64_t run_at;
	const char *err;
	int is_needless; /* a registry has the image, or the volume has had no task yet */
	struct strings asked; /* ids of the nodes that lack the image, in this run */
	const char *captured_on; /* id of the node that has it for this run's upload, or NULL */
	const char *doubt; /* why no restore could replace the folder, or NULL */
	struct strings replaces; /* of a dump: the volumes whose newest data only it has */
	int64_t captured_at; /* with captured_on */
	const char *excused; /* in the place of `err`: the run has a dump of this volume's data */
	int is_empty; /* the volume had no files */
	int had_files; /* with is_empty: its backup before had some */
};

struct offsite_snapshot {
	const char *id;
	int kind; /* enum restic_kind */
	struct strings names;
	int64_t run_at;
	const char *node_id; /* that has made it */
	uint64_t bytes, added_bytes;
	int is_partial; /* of the state: some part of its run has failed */
	uint64_t serial; /* of its run; 0: 0.4 has made it */
	int64_t captured_at; /* it has no later data; 0: not known */
	const char *only; /* of the state: as in struct offsite_plan */
};

struct offsite_run_part {
	int kind; /* RESTIC_VOLUME or RESTIC_DUMP */
	const char *name;
	const char *key; /* as in struct volume */
	/* Of a volume: */
	const char *dump; /* the service for whose dump it would begin empty, or NULL */
	int is_empty; /* it had no files */
	struct labels options; /* of its local driver, if it binds a folder of its host */
	/* Of a dump: */
	int has_volumes; /* the run also has all of its database's volumes */
	const char *pgdata; /* that variable of its service, or NULL */
};

/* What belongs to one run in one repository. The run is whole if each part has a snapshot with its
 * time. The run's snapshot of the state brings this record to the destination. */
struct offsite_run {
	uint64_t serial;
	int64_t run_at;
	struct list parts; /* struct offsite_run_part */
	int has_services; /* 0: they were removed, and have left volumes */
	struct labels mounts; /* "SERVICE:TARGET" -> the volume that was written there */
	struct labels secrets; /* the name of each secret of its services -> a digest */
	/* As in struct data_origin. Empty: they are those of the run before. */
	struct labels variables;
};

struct offsite_job {
	const char *id, *node_id;
	int64_t began_at;
	struct restic_order order; /* without what the plan says */
};

enum offsite_stage {
	OFFSITE_WANTED,
	OFFSITE_STAGED,
	OFFSITE_IMPORTING,
	OFFSITE_RESTORED,
	OFFSITE_REVERTING,
	OFFSITE_REVERTED,
};

/* A part that must come back. A volume's part has a target. */
struct restore_request {
	struct restic_part part;
	const char *snapshot;
	int stage; /* enum offsite_stage */
	const char *node_id; /* where the data was; once it is staged, where it is */
	const char *folder; /* in that node's DATA/copies */
	uint64_t generation; /* the volume's before the import */
	int is_emptied; /* the volume begins empty, for the dump in that folder */
	int had_data; /* on that node, before the import; or a dump goes into the present data */
	const char *lost_home; /* id of the node that had the data instead, or NULL */
	const char *err; /* of an image, which holds up no data */
	int is_spare; /* a dump that is loaded only if its database does not start on its volumes */
	int is_fallback; /* that has happened: the dump, and each restored volume that it empties */
	uint64_t first_generation; /* of such a volume, before its first import */
};

enum restore_phase {
	RESTORE_FETCHING, /* nothing has changed yet */
	RESTORE_SWITCHING, /* services are held, volumes replaced, and dumps loaded */
	RESTORE_REVERTING, /* that has failed, and the former content returns */
	RESTORE_STUCK, /* there was none, so the services stay held */
};

/* What a repository's requests share. */
struct offsite_restore {
	int phase; /* enum restore_phase */
	const char *source; /* the repository that has the snapshots; NULL: this one */
	int is_requested; /* by a user or a verification, and so no part of a recovery */
	int is_blank; /* the services have no data yet, so they are held from the start */
	int64_t awaits_services; /* run_at of the backup whose services the client creates; or 0 */
	uint64_t failures; /* in a recovery, which tries again */
	int is_staged; /* a client has staged all parts, so they come from no backup */
	uint64_t era; /* with is_staged: as in struct offsite_plan, which the swarm may lack */
};

struct repository {
	struct meta meta; /* the id is volume_id(name) */
	const char *name;
	struct offsite_plan *plan;
	struct list parts; /* struct offsite_part */
	struct list snapshots; /* struct offsite_snapshot, the oldest first */
	struct list runs; /* struct offsite_run, likewise */
	struct list elsewhere; /* snapshots of an earlier destination, which may count again */
	struct strings expired; /* ids of snapshots that are yet to be deleted */
	struct offsite_job *job;
	/* run_at of the last attempts. The state's checked_at counts only a check that has found
	 * no foreign writer: the backups up to then are the swarm's own, or were taken over. */
	int64_t checked_at, pruned_at;
	uint64_t checks; /* that have succeeded */
	int reads_all; /* until a check succeeds */
	const char *err; /* of that check or pruning */
	struct list requests; /* struct restore_request */
	struct offsite_restore restore;
	const char *restore_err;
	int64_t restore_at; /* of the last step of a restore, or of its failure */
	struct strings restore_warnings; /* of the last restore */
	int64_t swept_at; /* run_at of the last run that has deleted the expired snapshots */
	struct labels image_volumes; /* a service -> its VOLUMEs at its last dump, as lines */
	/* The log index of `offsite forget`. Only later tasks count as writers. */
	uint64_t forgotten;
	/* In a sealed drill: the volumes and folders that it has filled, and those in which it has
	 * found data. */
	struct strings filled, kept;
};

/* What a saved state has of one stack. */
struct offsite_stack {
	struct list services, networks; /* struct service, struct network */
	struct list secrets, configs; /* struct payload */
	struct project_record *project; /* may be NULL */
	int is_rolled_back; /* since the last `up` */
};

extern const struct table repository_table, offsite_settings_table, offsite_plan_table;
extern const char *const offsite_outcome_names[];

/* Reads "volumes", "dump", "either", or an empty text, which may be NULL. 0, or ERR_INVALID with
 * msg. */
[[nodiscard]] int offsite_parse_from(const char *text, enum offsite_from *out, struct errmsg *msg);
/* Returns OFFSITE_UNTRIED if nothing has failed, but no service has started on its data. */
enum offsite_outcome offsite_outcome_of(const struct offsite_test_result *v);
/* Returns the times of the last run of the whole swarm. */
struct offsite_span offsite_last_swarm_run(const struct offsite_plan *plan);
/* Returns the volume or the service that a request is for. */
const char *offsite_target(const struct restore_request *w);
/* Returns 1 for the name of RESTORE_TEST_SERVICE, of one of its volumes, or of its repository. */
int offsite_is_restore_test(const char *name);
/* Returns a repository's password, in a. The state's is the key; no other reveals the key. */
const char *offsite_password(struct arena *a, const char *key, const char *repository);
#endif
