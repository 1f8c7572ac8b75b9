/* repository.h - queries on the repositories' objects, and changes of a copy. Pure.
 *
 * Results are borrowed from the arguments, or in `a`. A repository that is only read may be
 * NULL.
 */
#ifndef SB_APPLETS_MANAGER_BACKUPS_REPOSITORY_H
#define SB_APPLETS_MANAGER_BACKUPS_REPOSITORY_H
#include "applets/manager/state/state.h"
#include "applets/lib/model/offsite.h"

/* These return NULL if they find nothing. */
const struct repository *repository_find(const struct state *s, const char *name);
const struct offsite_plan *repository_plan(const struct state *s);
struct offsite_part *repository_part(const struct repository *r, int kind, const char *name);
/* Returns the stack whose repository has that name, or NULL. */
const char *repository_stack(const char *repository);
/* Returns the service whose dump has newer data of the volume than the volume's backup, or NULL. */
const char *repository_dump_for(const struct repository *r, const char *volume);
/* Returns the last snapshot of that volume, dump or image from a backup run that began at or before
 * at_ns, or NULL. */
const struct offsite_snapshot *repository_newest(const struct repository *r, int kind,
						 const char *name, int64_t at_ns);
/* Works like repository_newest, but searches all repositories. Sets *in to the snapshot's
 * repository. */
const struct offsite_snapshot *repository_search(const struct state *s,
						 const struct restic_part *part, int64_t at_ns,
						 const struct repository **in);
/* Returns the full name of the first volume or dump that its stack calls `name`, and that has a
 * backup up to at_ns; in a. Returns NULL if there is no such part. */
const char *repository_whole_name(struct arena *a, const struct state *s, const char *name,
				  int64_t at_ns);

/* Returns the last result of `verify` for the repository of that name, or NULL. */
struct offsite_test_result *repository_test_result(const struct offsite_plan *plan,
						   const char *name);

/* Returns a copy to change, which is new if the state lacks that repository. */
struct repository *repository_edit(struct arena *a, const struct state *s, const char *name);
/* Moves the list to `a`, and returns a new, zeroed last element. */
void *repository_append(struct arena *a, struct list *list, size_t size);
/* Adds a request to restore `part` from that snapshot, replacing any earlier request for the same
 * target. Returns the new request. */
struct restore_request *repository_request(struct arena *a, struct repository *r,
					   const struct restic_part *part,
					   const struct offsite_snapshot *from);
/* Removes the restore request for that volume, service or image, if there is one. */
void repository_drop_request(struct repository *r, int kind, const char *target);
/* Returns the restore request for that volume, service or image, or NULL. */
struct restore_request *repository_find_request(const struct repository *r, int kind,
						const char *target);
/* Returns true if the repository is already working on all of these struct restore_request. */
bool repository_has_requests(const struct repository *r, const struct list *requests);
/* Removes the requests for data that are not in `requests`: an earlier attempt may have chosen
 * another run. A recovery keeps its requests for volumes, or a task would wait for data that
 * nothing restores. */
void repository_drop_other_requests(const struct offsite_plan *plan, struct repository *r,
				    const struct list *requests);
/* Returns true while a restore of the repository is running, or is stuck. */
bool repository_has_restore(const struct repository *r);
/* Returns true if the repository's requests are those of a recovery. plan may be NULL. */
bool repository_is_recovering(const struct offsite_plan *plan, const struct repository *r);
/* Returns true if the repository's requests are those of a recovery, and have not failed so far. */
bool repository_is_advancing(const struct offsite_plan *plan, const struct repository *r);
/* Returns true if repository_is_advancing holds for any repository, or the recovery has yet to
 * choose its nodes. */
bool repository_is_any_advancing(const struct state *s);
/* Returns true if a snapshot has a part of that name, or a folder that contains that path. */
bool repository_has_name(const struct repository *r, const char *name);
/* Returns true if a part has failed in the run of that time. */
bool repository_has_failure(const struct repository *r, int64_t run_at);
/* These functions return the schedule's first time after after_ns, or INT64_MAX if there is
 * none. */
int64_t repository_next_verification(const struct offsite_settings *set, int64_t after_ns);
int64_t repository_next_run(const struct offsite_settings *set, int64_t after_ns);
/* Returns the credentials in base64, or NULL. */
const char *repository_credentials(const struct state *s, const struct offsite_settings *set);
/* Moves set->credentials, if there are any, into the secret OFFSITE_SECRET. */
void repository_store_credentials(const struct state *s, struct txn *txn,
				  struct offsite_settings *set);
#endif
