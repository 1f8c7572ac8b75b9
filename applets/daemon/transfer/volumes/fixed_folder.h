/* fixed_folder.h - exchanges the entries of a folder that cannot be renamed. I/O; an error ends the
 * job.
 *
 * A mount point cannot be renamed, and a folder such as /data only with the right to change every
 * file. Nothing outside such a folder is sure to be on its disk. So it keeps the next and the
 * former contents in its subfolder OLD_DATA_FOLDER, and marks.c exchanges them entry by entry.
 *
 * Containers can write to that subfolder, so nothing here follows a link below the folder.
 */
#ifndef SB_APPLETS_DAEMON_TRANSFER_VOLUMES_FIXED_FOLDER_H
#define SB_APPLETS_DAEMON_TRANSFER_VOLUMES_FIXED_FOLDER_H

struct job;

/* Returns true for a folder that is a mount point, or lies directly in the root directory. A
 * container's own mount does not count. It also works in a confined job. */
bool fixed_folder_is(struct job *job, const char *path);
/* Returns true if this absolute path, which need not exist, is directly in the root directory, as
 * /data is. */
bool fixed_folder_is_at_top(struct job *job, const char *path);
/* Moves the entries of one folder into another, durably; a repeated call continues. It leaves
 * those for which measure_is_no_data holds, and those whose name is taken. */
void fixed_folder_move_entries(const char *from, const char *to);
/* Gives a folder the owner, mode and ACLs of another, as far as the job may. */
void fixed_folder_copy_metadata(const char *from, const char *to);
#endif
