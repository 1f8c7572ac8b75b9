/* outside_folders.h - names the folders outside their projects that the backups save. Pure.
 *
 * Such a folder may be huge, so the command that adds it to the backups tells its size. That
 * command has succeeded anyway, so these functions omit what the managers do not tell.
 */
#ifndef SB_APPLETS_VOLUME_OUTSIDE_FOLDERS_H
#define SB_APPLETS_VOLUME_OUTSIDE_FOLDERS_H
#include "applets/lib/cli/cli.h"

/* Returns their paths, in the command's arena; none while backups are off. stack: NULL for all. */
struct strings outside_folders_list(struct cli *cli, const char *stack);
/* Prints a line on stderr for each of them that `known` lacks. Waits a while for their sizes. */
void outside_folders_tell(struct cli *cli, const char *stack, const struct strings *known);
#endif
