/* bind_device.h - brings back a volume that binds a folder of its host. I/O; an error ends the job.
 *
 * A new host has neither the volume nor its folder. So the job that fetches a backup leaves the
 * volume driver's options in its staging folder, and the job that unpacks the staged data creates
 * both. marks.h then replaces the folder's content.
 */
#ifndef SB_APPLETS_DAEMON_TRANSFER_RESTORE_BIND_DEVICE_H
#define SB_APPLETS_DAEMON_TRANSFER_RESTORE_BIND_DEVICE_H
#include "applets/lib/model/table.h"

struct job;
struct job_volumes;

/* Returns the folder that the options bind, in the job's arena. Fails if they bind none. */
const char *bind_device_of_options(struct job *job, const struct labels *options);
/* Stores a volume's driver options durably in the transfer's staging folder, which is the working
 * directory. */
void bind_device_stage_options(struct job *job, const char *volume, const struct labels *options);
/* Returns the options that bind_device_stage_options stored for the volume, in the job's arena. The
 * list is empty if the staging folder has no such options. */
struct labels bind_device_read_options(struct job *job, const char *volume);
/* Creates the folder that the order's one volume binds, if it is missing and gets new content.
 * Call job_volumes_find first. */
void bind_device_create_folder(struct job_volumes *volumes);
#endif
