/* verify_report.h - shows what `offsite verify` has found. Pure. */
#ifndef SB_APPLETS_BACKUP_OFFSITE_VERIFY_REPORT_H
#define SB_APPLETS_BACKUP_OFFSITE_VERIFY_REPORT_H
#include "applets/lib/cli/cli.h"
#include "applets/lib/model/offsite.h"

/* Prints the results of the verification that has just ended: for that repository, or with NULL for
 * all. Returns the exit status. */
[[nodiscard]] int verify_report_tell(struct cli *cli, const struct offsite_plan *plan,
				     const char *repository);
/* Prints to stderr what has failed or was not tried, with the tests' last lines. word: begins each
 * line about the latter. */
void verify_report_explain(struct cli *cli, const struct offsite_test_result *v, const char *word);
/* Returns when the repository has last passed, and what has happened since; in the cli's arena. */
const char *verify_report_age(struct cli *cli, const struct offsite_plan *plan,
			      const char *repository);
#endif
