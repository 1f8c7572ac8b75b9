/* backups.h - a backup of the managers and its restore, and machines that join again. Pure. */
#ifndef SB_TESTS_SIM_BACKUPS_H
#define SB_TESTS_SIM_BACKUPS_H
#include "sim.h"

struct backup {
	struct host *host;
	struct disk_image disk;
	uint64_t entries, at_us;
	uint32_t level;
};

void backups_done(struct sim *sim);
/* Replaces the backup with one of the leader. Returns false if that is not possible now. */
[[nodiscard]] bool backups_take(struct sim *sim);
/* Restores the backup as the manual describes: all managers stop, and the backup's manager starts a
 * new cluster from it. The other managers, and the nodes that the backup lacks, leave. The checks'
 * state is rewound to the backup's last entry. Returns false if a restore is not possible now. */
[[nodiscard]] bool backups_restore(struct sim *sim);
/* Lets a machine that has left join as a new worker, with its name, address and volumes. Returns
 * the new host, or NULL if no unused host is left. */
struct host *backups_rejoin(struct host *old);
#endif
