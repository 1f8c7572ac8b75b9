/* own_mount.h - finds the data folder on the host, if the node runs in a container. I/O. */
#ifndef SB_APPLETS_TRANSFER_OWN_MOUNT_H
#define SB_APPLETS_TRANSFER_OWN_MOUNT_H

struct job;

/* Returns the host's path of something in the data folder. */
const char *own_mount_path(struct job *job, const char *path);
/* Returns the name of the volume in which the node's container has the data folder, or "". */
const char *own_mount_volume(struct job *job);
#endif
