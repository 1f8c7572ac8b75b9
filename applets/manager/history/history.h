/* history.h - makes the revisions of stacks (state/revisions.h), and decides their outcomes. Pure.
 *
 * The problem: Docker keeps one previous spec for each service. That cannot undo a deploy, which
 * adds, changes and removes several services, and it does not tell whether the deploy has worked.
 *
 * So a request that changes a service of a stack makes a revision, in the same transaction, for all
 * clients. The leader finds its outcome from the state alone, so no client has to stay connected.
 *
 *	revision_log.c     makes, lists and removes revisions; chooses a rollback's target
 *	release_scope.c    decides which services a release is responsible for
 *	down_history.c     keeps the history of a project that is down
 *	difference.c       compares two versions of a service
 *	rollout_status.c   decides whether a revision has succeeded or failed
 *	blame.c            tells a version's own failures from those of its environment
 *	rollback_plan.c    decides whether and how a revision can be restored
 *	rollback_mounts.c  keeps the services' data through a rollback
 *
 * This folder calls api/ and the folders below it. router/rollback.c carries a plan out.
 *
 * In a stack's history, the newest revision may have two more members. `Skips` comes from
 * revision_log_list_skips. `EndedRoute` describes a broken route, for which the revision fails once
 * its services are ready.
 *
 * docs/reference/revisions.md has the rules that users see, and api.md the requests.
 */
#ifndef SB_APPLETS_MANAGER_HISTORY_HISTORY_H
#define SB_APPLETS_MANAGER_HISTORY_HISTORY_H
#include "applets/manager/api/api.h"
#include "applets/manager/pass/pass.h"
#include "applets/manager/state/revisions.h"

struct call;

/* Adds revisions to the call's finished transaction, and "Revision" to a batch's answer. Reads
 * ?by=NAME, ?rollback-on-failure and a batch's origin (model/provenance.h). ?interim marks a step
 * before a deploy, such as `compose down`: it makes no revision, and removes no history. With
 * ?routes=keep, a batch's revision fails if it breaks a working route of its stack. ?routes=end
 * accepts such a change, also for the previous revision. */
void revision_log_record(struct call *c);
/* Checks the git commit and the message in a deploy's query. Returns 0, or -1 after replying with
 * an error. */
[[nodiscard]] int revision_log_check_origin(struct call *c);
/* Returns the newest revision of the stack in the path; NULL after replying with an error. */
const struct revision *revision_log_find_newest(struct call *c);
/* Returns the revision to which a rollback without a number goes, or NULL. */
const struct revision *revision_log_find_target(const struct state *s,
						const struct revision *newest);
/* Returns a sentence for each revision that a rollback without a number skips, with the reason; in
 * a. */
struct strings revision_log_list_skips(struct arena *a, const struct state *s,
				       const struct revision *newest);
/* GET /swarm/stacks/NAME/history: the revisions, oldest first, each with "Images". */
[[nodiscard]] enum api_outcome revision_log_list(struct call *c);

/* Returns true if the specs differ in more than their replicas and forced updates. */
bool difference_is_release(const struct service_spec *a, const struct service_spec *b);
/* Returns true if a deploy has changed the service's own settings. Another checkout, a restart, and
 * a change of a service with which it restarts are not such changes. a: scratch memory.
 */
bool difference_is_change(struct arena *a, const struct service *old, const struct service *now);
/* Returns the names of what differs, as "replicas, image, env MODE", or "". Replicas come first.
 * One of the services may be NULL. In a, or static. */
const char *difference_describe(struct arena *a, const struct service *old,
				const struct service *now);
/* Returns the service's image with its digest or id, if it has one. Borrowed. */
const char *difference_image(const struct service *s);

/* When the leader must evaluate the revisions again. Zeroed at first; private. */
struct rollout_watch {
	int is_current; /* nothing has changed since the last scan began */
	int64_t baking_seen_ns; /* the last scan of successful revisions that are still monitored */
	int64_t at_ns; /* the time of the next scan, or 0 for only after a change */
	/* A scan of many services takes several passes. */
	char next[ID_LEN + 1]; /* the revision at which the scan continues, or "" if done */
	int64_t baking_due_ns; /* the scan skips those monitored revisions until this time */
};

void rollout_status_note(struct rollout_watch *w, const struct change *change);
/* Evaluates the revisions, and stores whether they have succeeded or failed. Returns a failed
 * revision that the leader must roll back now, or NULL. */
const struct revision *rollout_status_run(struct rollout_watch *w, struct pass *pass);
/* Returns a shallow copy of the newest revision, in the final form that it gets when the next one
 * is made. */
struct revision rollout_status_close(const struct api_context *context, const struct revision *r);
/* Returns the names of r's services that do not work now, or have yet to start; in the API
 * context's arena. */
struct strings rollout_status_list_unready(const struct api_context *context,
					   const struct revision *r);
/* Returns what a revision that is being deployed waits for, or NULL. In the API context's arena. */
const char *rollout_status_wait(const struct api_context *context, const struct revision *r);
#endif
