/* data_disks.h - faults of the disk that has a machine's volumes. Pure.
 *
 * No container may run on a disk while it is changed. If the engine is down at that time, it loses
 * its containers that have volumes. */
#ifndef SB_TESTS_SIM_DATA_DISKS_H
#define SB_TESTS_SIM_DATA_DISKS_H
#include "contents.h"

/* Takes a snapshot of the volumes and copies. */
void data_disks_save(struct host *host);
/* Returns the disk to the snapshot of data_disks_save, if there is one. */
void data_disks_set_back(struct host *host);
/* Unmounts the disk, so that the engine has no volumes; or mounts it again, over the new ones. */
void data_disks_toggle(struct host *host);
#endif
