/* stored_binary.h - whether the data folder's binary runs in place of the installed one. I/O.
 *
 * The daemon and the commands decide that by the same files; program.h describes them.
 */
#ifndef SB_APPLETS_DAEMON_PROCESSES_STORED_BINARY_H
#define SB_APPLETS_DAEMON_PROCESSES_STORED_BINARY_H
#include <stdbool.h>

/* Returns true if the folder has a binary that has taken the place of this installed version. */
bool stored_binary_replaces(const char *data_dir, const char *installed_version);
/* Returns true if only this user can write to the file or folder. */
bool stored_binary_is_ours(const char *path);
/* Notes whether the daemon has given up the stored binary. */
void stored_binary_set_failed(const char *data_dir, bool has_failed);
/* Replaces this process, a command, by the stored binary. Returns if the folder has no binary for
 * our version, or if the binary has failed, is this very program, cannot run, or could be another
 * user's work. */
void stored_binary_run(const char *data_dir, char **argv);
#endif
