/* saved_secrets.h - tells which of a stack's secrets have changed since a backup. Pure.
 *
 * A restore leaves the secrets alone, but a database's files have the former password. So each run
 * records a digest of each value. Results are in `a`, or borrowed from the arguments.
 *
 * `services` is a list of const struct service *.
 */
#ifndef SB_APPLETS_MANAGER_BACKUPS_SAVED_SECRETS_H
#define SB_APPLETS_MANAGER_BACKUPS_SAVED_SECRETS_H
#include "applets/manager/state/state.h"
#include "applets/lib/model/offsite.h"

/* Returns `secrets` for the record of a run that began at that time; none below its level. */
struct labels saved_secrets_record(struct arena *a, const struct state *state,
				   const struct list *services, int64_t run_at);
/* Returns a sentence for each secret that has another value than in the run: of these services, or
 * of the run if there are none. Without a record, each secret that is newer than the run counts. */
struct strings saved_secrets_explain(struct arena *a, const struct state *state,
				     const struct list *services, const struct offsite_run *run);
#endif
