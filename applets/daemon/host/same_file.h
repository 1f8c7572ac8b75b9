/* same_file.h - compares two paths by the file that they lead to. I/O. */
#ifndef SB_APPLETS_DAEMON_HOST_SAME_FILE_H
#define SB_APPLETS_DAEMON_HOST_SAME_FILE_H

/* Returns true if both paths exist, and lead to one file. Follows symbolic links. */
bool same_file(const char *a, const char *b);
#endif
