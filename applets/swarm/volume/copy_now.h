/* copy_now.h - brings a volume's copy up to date. Pure. */
#ifndef SB_APPLETS_VOLUME_COPY_NOW_H
#define SB_APPLETS_VOLUME_COPY_NOW_H
#include "applets/lib/cli/cli.h"

enum { COPY_NOW_MS = 60000 };

/* Asks for the volume's set to be copied to the copy's node, and waits at most COPY_NOW_MS. Returns
 * 0, or an error with msg. */
[[nodiscard]] int copy_now_await(struct cli *cli, const char *name, struct errmsg *msg);
#endif
