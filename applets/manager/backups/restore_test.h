/* trying.h - tries one service on its backup, for verifying.c. Pure.
 *
 *	TRIAL_COPIES ---> TRIAL_RUNS ---> TRIAL_TELLS, unless it has passed
 *
 * Each way ends with the service's result in the verdict, and with VERIFY_CLEAN.
 */
#ifndef SB_APPLETS_MANAGER_OFFSITE_TRYING_H
#define SB_APPLETS_MANAGER_OFFSITE_TRYING_H
#include "applets/manager/offsite/private.h"

struct verifier {
	struct offsite_pass *k;
	struct offsite_plan *plan; /* a copy, like the next two */
	/* Until its verdict has ended, any succeeded_at there says that a service has passed. */
	struct offsite_verification *v;
	struct repository *wishes; /* OFFSITE_TRIAL_REPOSITORY */
	const struct repository *source; /* that is being verified; may be NULL */
	const struct offsite_run *run; /* likewise */
};

/* Enters VERIFY_SERVICE for the verification's first service. */
void trying_begin(struct verifier *x);
/* Takes the next step within VERIFY_SERVICE. */
void trying_run(struct verifier *x);

/* Empties the wishes, for a restore from the source. is_blank: as in struct offsite_restore. */
void trying_begin_wishes(struct verifier *x, int is_blank);
/* Adds a sentence about something that was not tried to the verdict. */
void trying_note(struct verifier *x, const char *text);
/* Enters VERIFY_CLEAN. err: a failure for the verdict, or NULL. */
void trying_end_step(struct verifier *x, const char *err);
#endif
