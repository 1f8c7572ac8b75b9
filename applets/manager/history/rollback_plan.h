/* rollback_plan.h - decides whether a stack can return to a revision, and by which requests. Pure.
 *
 * The problem: a revision has only the specs of its time. Its secrets may have been rotated since,
 * its networks removed, its images pruned, and its migrations cannot be undone.
 *
 * So the plan checks all of that before anything changes, and either refuses as a whole or returns
 * one batch of ordinary requests. The specs, configs and files are rolled back. The data
 * (rollback_mounts.h), rotated secrets, the networks' settings, replicas that were only scaled, and
 * services that run once stay as they are.
 *
 * The call's path has the stack, and its query describes the rollback:
 *
 *	to=N		the revision; default: the last success before the newest revision
 *	from=N		refuses unless N is still the newest revision
 *	only=images	refuses to change more than tags and digests
 *	check=1		changes nothing, and answers what would happen:
 *
 *	{"Pulls": the images that a registry must supply, "From": the newest revision,
 *	 "To": the target, "Changes": [{"Service", "What", "Image", "NewImage"}], "Warnings"}
 *
 * "What" lists settings, never their values. A service that is absent has the image "". A change
 * also has "Replicas" and "NewReplicas", if these differ. "Networks" lists the networks that would
 * be restored. With check=specs, a change has the service as "Wanted", except for the web page.
 *
 * The leader's own rollback restores only what the newest revision has changed
 * (release_scope.h).
 */
#ifndef SB_APPLETS_MANAGER_HISTORY_ROLLBACK_PLAN_H
#define SB_APPLETS_MANAGER_HISTORY_ROLLBACK_PLAN_H
#include "applets/manager/api/api.h"

struct call;
struct draft;

/* Returns the API requests that carry out the rollback, in the API context's arena, and sets the
 * API context's `rollback`. The caller must run them as one batch against `draft`, after
 * draft_begin. Returns NULL if the call has been answered, with a refusal or with the result of
 * ?check. */
const struct json *rollback_plan_make(struct call *c, struct draft *draft);
/* Returns true if the stack could be rolled back now to the default revision. Changes nothing. */
bool rollback_plan_exists(struct api *api, const struct api_context *context, const char *stack);
#endif
