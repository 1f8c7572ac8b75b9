/* restore_test.h - tries one service on its backup, for verification.c. Pure.
 *
 *	RESTORE_TEST_COPIES ---> RESTORE_TEST_RUNS ---> RESTORE_TEST_READS_OUTPUT, unless it has passed
 *
 * Each way ends with the service's result in the verdict, and with VERIFY_CLEAN.
 */
#ifndef SB_APPLETS_MANAGER_BACKUPS_RESTORE_TEST_H
#define SB_APPLETS_MANAGER_BACKUPS_RESTORE_TEST_H
#include "applets/manager/backups/private.h"

struct verifier {
	struct backup_pass *k;
	struct offsite_plan *plan; /* a copy, like the next two */
	/* Until its verdict has ended, any succeeded_at there says that a service has passed. */
	struct offsite_verification *v;
	struct repository *requests; /* RESTORE_TEST_REPOSITORY */
	const struct repository *source; /* that is being verified; may be NULL */
	const struct offsite_run *run; /* likewise */
};

/* Enters VERIFY_SERVICE for the verification's first service. */
void restore_test_begin(struct verifier *x);
/* Takes the next step within VERIFY_SERVICE. */
void restore_test_step(struct verifier *x);

/* Empties the wishes, for a restore from the source. is_blank: as in struct offsite_restore. */
void restore_test_begin_requests(struct verifier *x, int is_blank);
/* Adds a sentence about something that was not tried to the verdict. */
void restore_test_note(struct verifier *x, const char *text);
/* Enters VERIFY_CLEAN. err: a failure for the verdict, or NULL. */
void restore_test_end_step(struct verifier *x, const char *err);
#endif
