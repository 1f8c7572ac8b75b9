/* restore_plan.h - what a user's restore replaces, and where. Pure.
 *
 * The problem. A user names a stack or a part (one volume, folder or database dump), and a time.
 * The stack may have changed since: it has other volumes, shares some with other stacks, or has a
 * newer release. And a database has both volumes and a dump, of which only one may be restored.
 *
 * The design. This module turns the query into one request for each part, with its target, and into
 * notes for the user; restore_steps.h carries the requests out. A stack gets exactly the parts of
 * one backup run (runs.h). Each part is restored, or stays as it is with a note. If neither is
 * right, the whole restore is refused before anything changes. Three functions have the rules:
 *
 *	classify_name      whether a name means a volume or a dump
 *	classify_database  whether a database is restored from its volumes or from its dump
 *	classify_part      whether a part of a stack's run is restored
 *
 * Results are in `a`, or borrowed from the state.
 */
#ifndef SB_APPLETS_MANAGER_BACKUPS_RESTORE_PLAN_H
#define SB_APPLETS_MANAGER_BACKUPS_RESTORE_PLAN_H
#include "applets/manager/backups/repository.h"

/* A text that is not given is "". */
struct restore_query {
	const char *name; /* a volume, folder or dump, optionally after "volume:" or "dump:" */
	const char *stack; /* a whole stack, instead of `name` */
	const char *as; /* the volume, service or stack that gets the data */
	int64_t at_ns; /* the last backup up to this time is used */
	int brings_services; /* the client will create a removed stack's services */
	int is_exact; /* only the run that began at at_ns may be used */
	int wants_file; /* a fetch names a path within the part */
	enum offsite_from from;
	int is_forced; /* restore a stack even if a service would not run on the restored data */
	int skips_shared; /* restore a stack without the data that others may use */
	int is_dry_run; /* the repository gets no requests, so no other restore is in the way */
};

struct restore_plan {
	struct repository *repository; /* a copy of the target repository, with the new requests */
	struct strings notes; /* for the user */
	const char *state; /* id of the snapshot with the services to create, or NULL */
	const struct repository *source; /* the repository that has the backup */
	const struct offsite_run *run; /* the run that the data comes from, or NULL */
	struct list requests; /* struct restore_request: only the ones of this plan */
	struct strings named; /* the volumes that get no request, and that a note explains */
	/* The notes that the user must confirm: who else may use the data that is replaced
	 * (manager/backups/restore_sharers.h), and what a dump may lose. */
	struct strings shared, risks;
};

/* Both functions return 0, or an error with msg: ERR_NOT_FOUND if there is no such backup, else
 * ERR_INVALID. */
[[nodiscard]] int restore_plan_build(struct arena *a, const struct state *s,
				     const struct restore_query *q, struct restore_plan *out,
				     struct errmsg *msg);
/* Builds the description of the restic job that fetches one volume, folder or dump for a client.
 * For a stack, the job fetches the saved state that has the stack's services. A folder's name may
 * continue with a path inside it. out->run_at is the time of the backup. */
[[nodiscard]] int restore_plan_fetch(struct arena *a, const struct state *s,
				     const struct restore_query *q, struct restic_order *out,
				     struct errmsg *msg);
#endif
