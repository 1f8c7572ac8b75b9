/* disks.h - identifies folders and disks, also across reboots. I/O.
 *
 * The results are identities (model/lineage.h), numbers that change when the folder or disk is
 * replaced. Call the functions before the job is sandboxed.
 *
 * A volume's version counters do not reveal that the folder behind a bind or a symbolic link was
 * replaced. The folder's inode and creation time do.
 */
#ifndef SB_APPLETS_TRANSFER_DISKS_H
#define SB_APPLETS_TRANSFER_DISKS_H
#include <stdint.h>

struct job;

uint64_t disks_identify_folder(struct job *job, const char *folder);
/* Identifies the mount on which the absolute path lies, or would lie if it were created. */
uint64_t disks_identify(struct job *job, const char *path);
bool disks_is_mount_point(struct job *job, const char *path);
/* Returns a mount point below the folder, with the kernel's escapes; or NULL. */
const char *disks_find_inner_mount(struct job *job, const char *folder);
#endif
