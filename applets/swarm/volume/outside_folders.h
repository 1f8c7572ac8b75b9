/* outside_folders.h - lists the backed-up folders that are outside their projects. Pure.
 *
 * Such a folder may be huge, so the command that adds it to the backups prints its size. That
 * command has already succeeded, so these functions ignore errors, and omit what the managers do
 * not report.
 */
#ifndef SB_APPLETS_VOLUME_OUTSIDE_FOLDERS_H
#define SB_APPLETS_VOLUME_OUTSIDE_FOLDERS_H
#include "applets/lib/cli/cli.h"

/* Returns the paths of the backed-up folders outside their projects, in the command's arena. The
 * list is empty while backups are off. stack: NULL for all. */
struct strings outside_folders_list(struct cli *cli, const char *stack);
/* Prints a line on stderr for each backed-up folder outside its project that is not in `known`.
 * Waits a while for the sizes. */
void outside_folders_tell(struct cli *cli, const char *stack, const struct strings *known);
#endif
