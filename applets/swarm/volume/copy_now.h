/* copy_now.h - brings a volume's copy up to date. Pure. */
#ifndef SB_APPLETS_VOLUME_COPY_NOW_H
#define SB_APPLETS_VOLUME_COPY_NOW_H
#include "applets/lib/cli/cli.h"

enum { COPY_NOW_MS = 60000 };

/* Asks the managers to update the copy of the volume, and of the volumes that are copied together
 * with it. Waits at most COPY_NOW_MS. Returns 0, or an error with msg. */
[[nodiscard]] int copy_now_await(struct cli *cli, const char *name, struct errmsg *msg);
#endif
