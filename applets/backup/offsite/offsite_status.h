/* offsite_status.h - shows and follows the backups off site. Pure. */
#ifndef SB_APPLETS_BACKUP_OFFSITE_OFFSITE_STATUS_H
#define SB_APPLETS_BACKUP_OFFSITE_OFFSITE_STATUS_H
#include "applets/backup/offsite/commands.h"

enum offsite_goal { GOAL_SETTINGS, GOAL_RUN, GOAL_RESTORE, GOAL_VERIFY };

/* Returns the swarm's name for the volume that the user has typed, which may be a bind's path such
 * as "./data". */
const char *offsite_status_volume_name(struct cli *cli, const char *typed);
/* Sends GET /swarm/offsite. Errors as cli_get. */
[[nodiscard]] int offsite_status_fetch(struct cli *cli, struct arena *a, struct offsite_status *out,
				       struct errmsg *msg);
/* Shows the progress until the work for the goal has ended, and then prints its failures.
 * repository: the one being restored or verified, or NULL for all. Returns the exit status, like
 * the functions below. */
[[nodiscard]] int offsite_status_follow(struct cli *cli, enum offsite_goal goal,
					const char *repository);
/* Calls offsite_status_follow, unless --detach is given. */
[[nodiscard]] int offsite_status_await(struct cli *cli, enum offsite_goal goal,
				       const char *repository);
[[nodiscard]] int offsite_status_show(struct cli *cli);
[[nodiscard]] int offsite_status_list(struct cli *cli);
#endif
