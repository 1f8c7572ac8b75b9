/* applets.h - the table of all applets. I/O.
 *
 * To add an applet, write applets/NAME/ and add a row to applets.c. No other folder includes box.
 */
#ifndef SB_APPLETS_BOX_APPLETS_H
#define SB_APPLETS_BOX_APPLETS_H
#include "applets/lib/cli/applet.h"

/* Sorted by name, ended by name = NULL. */
extern const struct applet applets[];
/* Runs `compose`, and returns its exit status. overriding: as for compose_main. */
[[nodiscard]] int applets_run_compose(const char *overriding, int argc, char **argv);
#endif
