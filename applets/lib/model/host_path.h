/* host_path.h - classifies a path on a host by its text alone. Pure.
 *
 * Paths are absolute and clean.
 */
#ifndef SB_APPLETS_LIB_MODEL_HOST_PATH_H
#define SB_APPLETS_LIB_MODEL_HOST_PATH_H

/* Returns true if the path equals the folder, or is below it. */
bool host_path_is_within(const char *path, const char *folder);
/* Returns true for a system path that is separate on each host, such as /dev or /var/log. */
bool host_path_is_of_system(const char *path);
/* Returns true for a path whose content may not survive a reboot, such as one in /run or /tmp. */
bool host_path_is_volatile(const char *path);
/* Returns true if the name at the path's end is that of a socket. */
bool host_path_is_socket(const char *path);
/* Returns true for the name of a file that exists only to make Git store an otherwise empty
 * folder. */
bool host_path_is_placeholder(const char *name);
#endif
