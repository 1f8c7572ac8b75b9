/* placement_notes.h - prints why the managers keep a project's services where they are. Pure.
 *
 * The source is a service's member "SwarmboxPlacement" (docs/reference/api.md); no client decides a
 * placement. The functions print on stderr, and nothing for a service without that member. `all`
 * comes from placement_notes_read.
 */
#ifndef SB_APPLETS_CLI_PLACEMENT_NOTES_H
#define SB_APPLETS_CLI_PLACEMENT_NOTES_H
#include "applets/lib/cli/cli.h"
#include "applets/lib/cli/objects.h"

#define PLACEMENT_MEMBER "SwarmboxPlacement"

/* Returns all services with their placement, ready to print, in the command's arena. Returns an
 * empty list if the managers do not answer; the command's main request then reports the error. */
struct objects placement_notes_read(struct cli *cli);
/* Returns why the service stays on its node and how to move it: the members Hold and WayOut of its
 * placement, as "Hold; WayOut", in a. Returns "" if the service has no placement. */
const char *placement_notes_hold(struct arena *a, const struct json *service);
/* Returns true if that node is required by a service that must share its host with other
 * services. */
bool placement_notes_is_needed(const struct objects *all, const char *node_id);
/* Warns of each service with a host-dependent setting that is about to leave the node which
 * satisfies that setting. all: read before the change. node_id: the node, or NULL for any. names:
 * the services that leave, or NULL for all. */
void placement_notes_warn_lifted(struct cli *cli, const struct objects *all, const char *node_id,
				 const struct strings *names);
/* Warns of each service with a host-dependent setting that has left its node since `all` was read.
 * Also warns of each service that could not follow a service whose host it must share. told: the
 * names of the services for which a warning was already printed. */
void placement_notes_warn_left(struct cli *cli, const struct objects *all,
			       const struct strings *told);
#endif
