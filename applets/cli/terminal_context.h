/* terminal_context.h - directs this process's commands to one of docker's contexts. I/O. */
#ifndef SB_APPLETS_CLI_TERMINAL_CONTEXT_H
#define SB_APPLETS_CLI_TERMINAL_CONTEXT_H
#include <stdbool.h>

/* Sets $SWARMBOX_HOST and $SWARMBOX_CERT_PATH from the context; "default" stands for $DOCKER_HOST,
 * or this host's socket. only_remote: ignores a context of a local socket, which usually is the
 * bare engine. 0, or an exit status after printing why not. */
int terminal_context_use(const char *name, bool only_remote);
#endif
