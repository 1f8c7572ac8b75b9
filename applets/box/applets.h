/* applets.h - the table of all applets. I/O.
 *
 * To add an applet, write applets/NAME/ and add a row to applets.c. No other folder includes box.
 */
#ifndef SB_APPLETS_BOX_APPLETS_H
#define SB_APPLETS_BOX_APPLETS_H
#include "applets/lib/cli/applet.h"

/* Sorted by name, ended by name = NULL. */
extern const struct applet applets[];
#endif
