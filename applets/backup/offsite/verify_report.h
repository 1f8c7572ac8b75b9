/* verdicts.h - shows what `offsite verify` has found. Pure. */
#ifndef SB_APPLETS_OFFSITE_VERDICTS_H
#define SB_APPLETS_OFFSITE_VERDICTS_H
#include "applets/lib/cli/cli.h"
#include "applets/lib/model/offsite.h"

/* Prints the results of the verification that has just ended: for that repository, or with NULL for
 * all. Returns the exit status. */
int verdicts_tell(struct cli *cli, const struct offsite_plan *plan, const char *repository);
/* Prints to stderr what has failed or was not tried, with the trials' last lines. word: begins each
 * line about the latter. */
void verdicts_explain(struct cli *cli, const struct offsite_verdict *v, const char *word);
/* Returns when the repository has last passed, and what has happened since; in the cli's arena. */
const char *verdicts_age(struct cli *cli, const struct offsite_plan *plan, const char *repository);
#endif
