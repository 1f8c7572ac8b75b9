/* restore_test_spec.h - the stand-in that a restore test starts for a service. Pure.
 *
 * The problem. A second instance of a service could write to live data, or affect other systems.
 *
 * The design. The stand-in has no network, and no rights that reach beyond its container. It gets
 * scratch volumes for volumes and for whole saved folders, and a copy of each other bind. What it
 * lacks as a result is recorded, because that may be why it does not start.
 *
 * Results are in the pass's arena, or borrowed from the arguments.
 */
#ifndef SB_APPLETS_MANAGER_BACKUPS_RESTORE_TEST_SPEC_H
#define SB_APPLETS_MANAGER_BACKUPS_RESTORE_TEST_SPEC_H
#include "applets/manager/backups/private.h"

/* A bind's file or folder, of which the restore test needs its own copy. */
struct restore_test_bind {
	const char *source;
	/* the backup's folder or file that contains `source`, or NULL */
	const struct offsite_run_part *part;
	int is_written;
	int is_for_dump; /* it may receive the dump's data, so a folder begins empty */
};

struct restore_test_spec {
	struct service service;
	struct labels volumes; /* the name of a volume or folder -> that of its scratch volume */
	struct list binds; /* struct restore_test_bind */
	/* What the real service has and the test lacks, as in "service db"; or NULL. A failed start
	 * is excused only if this is set. */
	const char *lacks;
	const char *gap; /* data of the service that the backup cannot give the test, or NULL */
	int takes_dump; /* the test loads the dump, instead of starting on the volumes */
	struct strings emptied; /* the volumes that begin empty for the dump */
	int has_second; /* a test with its dump follows */
};

/* Returns the isolated service that tests s on the backup `run`. The running verification `v`
 * supplies the id of the test's service, and the copies of binds that have been made so far. */
struct restore_test_spec restore_test_spec_build(const struct backup_pass *backups,
						 const struct service *s,
						 const struct offsite_run *run,
						 const struct offsite_verification *v);
/* Returns the id of the node on which the test should run, or NULL for any. */
const char *restore_test_spec_node(const struct backup_pass *backups, const struct service *s);
/* Returns the name of the test's scratch volume or service into which `part` is restored, or
 * NULL. */
const char *restore_test_spec_target(const struct restore_test_spec *t, const struct service *s,
				     const struct offsite_run_part *part);
/* Returns true for a folder outside the project that backups read while it is in use. Such a folder
 * may be larger than the node's disk, so a verification does not fetch it. */
bool restore_test_spec_is_too_large(const struct backup_pass *backups,
				    const struct offsite_run_part *part);
/* Returns the verification's copy of a bind's source, or NULL. */
struct offsite_copy *restore_test_spec_find_copy(const struct offsite_verification *v,
						 const char *source);
/* Returns a digest of all settings that may decide whether the test starts. */
const char *restore_test_spec_digest(struct arena *a, const struct service *s,
				     const struct restore_test_spec *t);

/* Gives `to` those capabilities, kernel settings and confinements of the task that affect only its
 * container. Returns a right that was withheld, or NULL. */
const char *restore_test_rights_copy(struct arena *a, const struct task_spec *task,
				     struct container_spec *to);
#endif
