/* saved_settings.h - compares services' secrets and variables with those of a backup. Pure.
 *
 * Restoring data leaves the settings alone, but a database's files contain the former password. So
 * each backup and each archive records a digest of each value. No result contains a value.
 *
 * Results are in `a`, or borrowed from the arguments. `services` is a list of const struct service
 * *.
 */
#ifndef SB_APPLETS_MANAGER_BACKUPS_SAVED_SETTINGS_H
#define SB_APPLETS_MANAGER_BACKUPS_SAVED_SETTINGS_H
#include "applets/manager/state/state.h"
#include "applets/lib/model/offsite.h"
#include "applets/lib/model/sequence_answer.h"

/* Returns the present settings of these services. project may be NULL. */
struct data_origin saved_settings_describe(struct arena *a, const struct state *state,
					   const struct list *services, const char *project,
					   int64_t now_ns);
/* Fills `secrets` and `variables` of a run that r does not list yet. */
void saved_settings_record(struct arena *a, const struct state *state, const struct repository *r,
			   struct offsite_run *run);
/* Returns the settings that one of r's runs has recorded. */
struct data_origin saved_settings_of_run(const struct repository *r, const struct offsite_run *run);

/* Saved data that is about to be restored, with the settings that it was saved under (`origin`). */
struct settings_comparison {
	struct arena *arena;
	const struct state *state;
	struct data_origin origin;
	const char *project; /* the project that gets the data, or NULL */
	struct list services; /* the project's services that use the data */
	/* struct restore_request: the parts. Only saved_settings_explain reads them. */
	struct list requests;
};

/* Returns a sentence for each secret that differs, and for each service whose variables differ.
 * Without services, it compares the origin's secrets that still exist. Without a record of the
 * secrets, it reports each secret that is newer than the data. */
struct strings saved_settings_explain(const struct settings_comparison *x);
/* Returns a sentence for each known database whose files would bring another project's passwords,
 * unless its secrets and variables are known to be the same there. volumes: the volumes that
 * get files. */
struct strings saved_settings_find_risks(const struct settings_comparison *x,
					 const struct strings *volumes);
#endif
