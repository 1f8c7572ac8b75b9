/* download.h - brings a file or folder from the backups to this computer. Pure.
 *
 * The leader's node fetches it, and sends it as an archive. Nothing on this computer is replaced.
 */
#ifndef SB_APPLETS_OFFSITE_DOWNLOAD_H
#define SB_APPLETS_OFFSITE_DOWNLOAD_H
#include "applets/backup/offsite/commands.h"

/* Downloads what the query of POST /swarm/offsite/get selects. to: a new path, an existing folder,
 * or "-" for standard output. Returns 0, or an error with msg. */
[[nodiscard]] int download_part(struct cli *cli, const char *title, const char *query,
				const char *to, struct errmsg *msg);
/* Writes the project's compose and env files into the folder, which need not exist yet. Returns 0,
 * or an error with msg. */
[[nodiscard]] int download_sources(struct cli *cli, const struct offsite_stack *stack,
				   const char *folder, struct errmsg *msg);
#endif
