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

/* Returns all services with their placement, ready to print, in the command's arena. Returns none
 * if the managers do not answer: the command's own request then has the error. */
struct objects placement_notes_read(struct cli *cli);
/* Returns "Hold; WayOut" of a service, in a; "" without the member. */
const char *placement_notes_hold(struct arena *a, const struct json *service);
/* Returns 1 if a neighbour of other services needs that node. */
int placement_notes_is_needed(const struct objects *all, const char *node_id);
/* Warns of each need that a node meets and that a service now loses. all: from before the change.
 * node_id NULL: any node. names: the services that leave; NULL: all. */
void placement_notes_warn_lifted(struct cli *cli, const struct objects *all, const char *node_id,
				 const struct strings *names);
/* Warns of each need whose service has left its node since `all` was read, and of each service that
 * could not follow its neighbour. told: the names of the services that have had their warning. */
void placement_notes_warn_left(struct cli *cli, const struct objects *all,
			       const struct strings *told);
#endif
