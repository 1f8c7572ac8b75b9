/* service_file.h - the files with which init systems run the daemon. Pure.
 *
 * The texts of these files are in tools/units. Packages and `make install` install the same
 * texts.
 */
#ifndef SB_APPLETS_CLI_SERVICE_FILE_H
#define SB_APPLETS_CLI_SERVICE_FILE_H
#include "base/arena.h"

enum init_system { INIT_SYSTEMD, INIT_OPENRC, INIT_PROCD, INIT_SYSTEMS };

#define SERVICE_FILE_DEFAULTS "/etc/default/swarmbox" /* has the service's options */
#define SERVICE_FILE_SCRIPT   "/etc/init.d/swarmbox" /* the init script of OpenRC and procd */

/* the largest service or options file; ours are far smaller */
enum { SERVICE_FILE_MAX = 64 << 10 };

/* Returns the places of the service's file by precedence, and then NULL. */
const char *const *service_file_paths(enum init_system system);
/* Returns the text of the init system's service file without comments, in a. folder: the folder
 * that contains the swarmbox binary; its path must need no shell quoting. */
const char *service_file_text(struct arena *a, enum init_system system, const char *folder);
#endif
