/* release_scope.h - decides which services a release is responsible for. Pure.
 *
 * A release's outcome depends on the services that it changes, and its automatic rollback restores
 * only these. Any other service may have converted its data since an earlier revision, and its
 * failure says nothing about this release.
 *
 * docs/reference/revisions.md has the rules that users see.
 */
#ifndef SB_APPLETS_MANAGER_HISTORY_RELEASE_SCOPE_H
#define SB_APPLETS_MANAGER_HISTORY_RELEASE_SCOPE_H
#include "applets/manager/history/history.h"

/* Returns true if the transaction changes no service of r, except by restarts. last: the revision
 * before r. */
bool release_scope_is_repetition(const struct api_context *context, const struct revision *last,
				 const struct revision *r);
/* For a deploy that changes nothing: adds the services that it includes, and that do not work, to
 * r's changes. The deploy's outcome then depends on them. */
void release_scope_add_repeated(const struct api_context *context, const struct revision *last,
				struct revision *r);
/* Sets two fields of r, the revision after `last`: `base`, the revision that an automatic rollback
 * restores, and `excused`, the services on which r's outcome does not depend. If r repeats or
 * corrects a release that the leader would still roll back, r becomes responsible for that
 * release's changes, too. */
void release_scope_set(const struct api_context *context, const struct revision *last,
		       bool is_repetition, struct revision *r);
/* Returns true if a rollback from r to the revision `base` has nothing to undo. a: scratch
 * memory. */
bool release_scope_is_empty(struct arena *a, const struct revision *base, const struct revision *r);
/* Returns the revision that has the version in which a service ran before r. That is the base,
 * unless the service had rolled itself back, or its update had paused and left the older containers
 * running. now: the stored service, or NULL. */
const struct revision *release_scope_find_origin(const struct state *s, const struct revision *base,
						 const struct revision *r,
						 const struct service *now);
#endif
