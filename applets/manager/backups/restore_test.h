/* restore_test.h - starts one service on its backup, for verification.c. Pure.
 *
 * The problem. Only the service's own program can tell whether its data is sound. But in a test it
 * lacks its network and the other services, so it may fail on good data, too.
 *
 * The design. An isolated stand-in (restore_test_spec.h) gets the backup by a real restore. If the
 * stand-in runs, the service has passed. If not, the service has failed, with one exception: it is
 * "untried" if the stand-in lacks something, and has never passed without it.
 *
 *	RESTORE_TEST_COPIES ---> RESTORE_TEST_RUNS ---> RESTORE_TEST_READS_OUTPUT, unless it passes
 *
 * Each test ends with the service's entry in the test result, and with VERIFY_CLEAN.
 */
#ifndef SB_APPLETS_MANAGER_BACKUPS_RESTORE_TEST_H
#define SB_APPLETS_MANAGER_BACKUPS_RESTORE_TEST_H
#include "applets/manager/backups/private.h"

struct verifier {
	struct backup_pass *k;
	/* a copy of the stored plan; `v` and `requests` are copies, too */
	struct offsite_plan *plan;
	/* The verification's progress. While its test result is unfinished, a nonzero succeeded_at
	 * there means that a service has passed. */
	struct offsite_verification *v;
	struct repository *requests; /* RESTORE_TEST_REPOSITORY */
	const struct repository *source; /* the repository being verified, or NULL */
	const struct offsite_run *run; /* the run being verified, or NULL */
};

/* Enters VERIFY_SERVICE for the verification's first service. */
void restore_test_begin(struct verifier *x);
/* Takes the next step within VERIFY_SERVICE. */
void restore_test_step(struct verifier *x);

/* Clears x->requests, so that a new restore from x->source can begin. is_blank: the services have
 * no data to run on, as in struct offsite_restore. */
void restore_test_begin_requests(struct verifier *x, int is_blank);
/* Adds a sentence about something that was not tried to the test result. */
void restore_test_note(struct verifier *x, const char *text);
/* Enters VERIFY_CLEAN. err: a failure for the test result, or NULL. */
void restore_test_end_step(struct verifier *x, const char *err);
#endif
