/* web.h - `swarmbox web`: the logins and tokens of the web page. Pure. */
#ifndef SB_APPLETS_WEB_WEB_H
#define SB_APPLETS_WEB_WEB_H
#include "applets/lib/cli/cli.h"

extern const struct command web_commands[];

/* What the commands need as cli->edge. */
struct web_edge {
	void (*random)(void *out, size_t n);
};

/* web_main.c: runs them with such an edge. */
int web_main(int argc, char **argv);
#endif
