/* verify_report.h - shows what `offsite verify` has found. Pure. */
#ifndef SB_APPLETS_BACKUP_OFFSITE_VERIFY_REPORT_H
#define SB_APPLETS_BACKUP_OFFSITE_VERIFY_REPORT_H
#include "applets/lib/cli/cli.h"
#include "applets/lib/model/offsite.h"

/* Prints the results of the verification that has just ended: for that repository, or with NULL for
 * all. Returns the exit status. */
[[nodiscard]] int verify_report_tell(struct cli *cli, const struct offsite_plan *plan,
				     const char *repository);
/* Prints to stderr what failed or was not tested, with the tests' last log lines. word: the prefix
 * of each line about something untested. */
void verify_report_explain(struct cli *cli, const struct offsite_test_result *result,
			   const char *word);
/* Returns a text, in cli's arena, that says when the repository last passed `offsite verify` and
 * what has happened since. */
const char *verify_report_age(struct cli *cli, const struct offsite_plan *plan,
			      const char *repository);
#endif
