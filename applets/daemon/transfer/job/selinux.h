/* selinux.h - gives new files the SELinux labels that containers and engines need. I/O.
 *
 * An engine labels a volume when it creates it. A folder that a job builds beside the volume
 * inherits another label, with which no container could use it. The label is the attribute
 * security.selinux (xattr(7)). Without SELinux no file has it, and nothing changes.
 */
#ifndef SB_APPLETS_TRANSFER_SELINUX_H
#define SB_APPLETS_TRANSFER_SELINUX_H

/* Returns true if this host labels its files. */
bool selinux_is_on(void);
/* Lets all containers use the path, and what is later created in it. Returns 0, also without
 * SELinux, or -1 with errno. */
[[nodiscard]] int selinux_share(const char *path);
/* Lets the engine mount what this process will create in the folder. */
void selinux_open_to_engine(const char *folder);
/* For a job, which an error ends: gives the path the label of `model`, which may be missing. New
 * files in a folder inherit that label's type. */
void selinux_copy(const char *model, const char *path);
/* Works like selinux_copy, but durably, and also for everything below the path. Does nothing if the
 * path already has that label. */
void selinux_relabel(const char *model, const char *path);
#endif
