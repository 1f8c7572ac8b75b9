/* offsite_restore.h - the commands that bring data back into a running swarm, or to this computer.
 * Pure. */
#ifndef SB_APPLETS_BACKUP_OFFSITE_OFFSITE_RESTORE_H
#define SB_APPLETS_BACKUP_OFFSITE_OFFSITE_RESTORE_H
#include "applets/backup/offsite/commands.h"

struct offsite_restore_answer;

/* Parses --at into *at_ns, which is INT64_MAX without the option. Returns 0, or ERR_INVALID with
 * msg. */
[[nodiscard]] int offsite_restore_read_time(struct cli *cli, int64_t *at_ns, struct errmsg *msg);
/* `offsite restore` and `offsite get`. Each returns its exit status. */
[[nodiscard]] int offsite_restore_run(struct cli *cli);
[[nodiscard]] int offsite_restore_get(struct cli *cli);
/* Waits until the services run, and then prints that the data is back. Returns the exit status.
 * preview: the restore's preview, or NULL after a recovery, to wait for all services. */
[[nodiscard]] int offsite_restore_judge(struct cli *cli,
					const struct offsite_restore_answer *preview);
#endif
