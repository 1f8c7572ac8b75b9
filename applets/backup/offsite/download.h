/* download.h - brings a file or folder from the backups to this computer. Pure.
 *
 * The leader's node fetches it, and sends it as an archive. Nothing on this computer is replaced.
 */
#ifndef SB_APPLETS_OFFSITE_DOWNLOAD_H
#define SB_APPLETS_OFFSITE_DOWNLOAD_H
#include "applets/backup/offsite/commands.h"

/* query: of POST /swarm/offsite/get. to: a new path, an existing folder, or "-" for standard
 * output. 0, or an error with msg. */
[[nodiscard]] int download_part(struct cli *cli, const char *title, const char *query,
				const char *to, struct errmsg *msg);
/* Writes the compose and env files of the project into the folder, which may be missing. The same
 * results. */
[[nodiscard]] int download_sources(struct cli *cli, const struct offsite_stack *stack,
				   const char *folder, struct errmsg *msg);
#endif
