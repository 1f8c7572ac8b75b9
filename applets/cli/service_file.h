/* service_file.h - the files with which init systems run the daemon. Pure.
 *
 * tools/units has their texts, which packages and `make install` install, too.
 */
#ifndef SB_APPLETS_CLI_SERVICE_FILE_H
#define SB_APPLETS_CLI_SERVICE_FILE_H
#include "base/arena.h"

enum init_system { INIT_SYSTEMD, INIT_OPENRC, INIT_PROCD, INIT_SYSTEMS };

/* Returns the file's text without comments, in a. folder: of the binary; it must need no quotes. */
const char *service_file_text(struct arena *a, enum init_system system, const char *folder);
#endif
