/* resolve.h - replaces images' tags by their digests, and time zones by their rules. Pure. */
#ifndef SB_APPLETS_CLI_RESOLVE_H
#define SB_APPLETS_CLI_RESOLVE_H
#include "applets/lib/cli/cli.h"
#include "applets/lib/model/service.h"

enum {
	RESOLVE_TIMEOUT_MS = 15000,	/* for one image */
	RESOLVE_LOCAL_MS = 5000,	/* if the engine has it, and not from a registry */
	RESOLVE_SLOW_MS = 3000,		/* after a failure that took so long, ask for no more */
};

enum resolve_option {
	RESOLVE_WITH_LOGIN = 1,	/* send the user's login for the registry */
	/* Keep the stored digests here already. A deploy shows its changes beforehand, and asks no
	 * more after a slow failure, so the manager cannot know what it would have asked. */
	RESOLVE_KEEPS = 2,
};

/*
 * Resolves the images of n tasks, like docker's client: "nginx:latest" becomes
 * "nginx:latest@sha256:...", so that all nodes run the same version, and the placement names the
 * image's platforms. Asks the engine behind the API (GET /distribution/NAME/json), once for each
 * image. An image without an answer remains as it is; cli->warning names it, but with
 * cli->is_quiet not an image that was made on that host. 0, or an error of registry_auth_query
 * with msg.
 *
 * stored: what each task's service has now, for the warning; it and its elements may be NULL. The
 * manager decides whether a tag without an answer keeps its digest from there. how: enum
 * resolve_option.
 */
int resolve_images(struct cli *cli, struct task_spec *const *tasks,
		   const struct task_spec *const *stored, uint32_t n, int how, struct errmsg *msg);
/* Tags the engine's image with this id as pushed (engine/own_tags.h), so that the next build cannot
 * take it. Call it before a service gets the id. Errors as cli_call. */
int resolve_hold(struct cli *cli, const char *id, struct errmsg *msg);
/* Replaces each name such as "Europe/Paris" in SCHEDULE_ZONE_LABEL by the zone's rules from
 * this host's /usr/share/zoneinfo: managers may have no such files. Leaves any other text, which
 * the manager checks. */
void resolve_zone(struct cli *cli, struct labels *labels);
/* Returns the current rule of this computer's zone (base/cron.h), by TZ or else /etc/localtime; ""
 * if it is unknown. In the command's arena. */
const char *resolve_local_zone(struct cli *cli);
#endif
