/* commands.h - `swarmbox web`, `health`, `events` and `top`. Pure. */
#ifndef SB_APPLETS_WEB_COMMANDS_H
#define SB_APPLETS_WEB_COMMANDS_H
#include "applets/cli/cli.h"

extern const struct command web_commands[], health_commands[], events_commands[], top_commands[];

/* What `web` and `health` need as cli->edge. */
struct web_edge {
	void (*random)(void *out, size_t n);
	/* Posts JSON. 0 for a status of 2xx, else an error with msg. */
	int (*post)(const char *url, struct slice body, struct errmsg *msg);
};

/* main.c: run these two commands with such an edge. */
int web_main(int argc, char **argv);
int health_main(int argc, char **argv);
#endif
