/* stored_binary.h - whether the data folder's binary runs in place of the installed one. I/O.
 *
 * `swarmbox upgrade` stores that binary. The daemon and the commands make the choice from the same
 * files, which program.h describes.
 */
#ifndef SB_APPLETS_DAEMON_PROCESSES_STORED_BINARY_H
#define SB_APPLETS_DAEMON_PROCESSES_STORED_BINARY_H
#include <stdbool.h>

/* Returns true if the data folder contains a binary that replaces this installed version. */
bool stored_binary_replaces(const char *data_dir, const char *installed_version);
/* Returns true if only this user can write to the file or folder. */
bool stored_binary_is_ours(const char *path);
/* Records whether the stored binary has failed, so that commands stop using it too. */
void stored_binary_set_failed(const char *data_dir, bool has_failed);
/* Replaces this process, which runs a command, by the stored binary. Returns instead if the folder
 * has no binary for our version, or if that binary has failed, is the running program, cannot run,
 * or could have been written by another user. */
void stored_binary_run(const char *data_dir, char **argv);
#endif
