/* terminal_context.h - directs this process's commands to one of docker's contexts. I/O. */
#ifndef SB_APPLETS_CLI_TERMINAL_CONTEXT_H
#define SB_APPLETS_CLI_TERMINAL_CONTEXT_H
#include <stdbool.h>
#include "applets/lib/cli/terminal.h"

/* Finds a context's endpoint, in a. "default" stands for $DOCKER_HOST, which may be empty. Returns
 * 0, or an error of file_read or docker_context_host with msg. */
[[nodiscard]] int terminal_context_find(struct arena *a, const char *name, struct cli_endpoint *out,
					struct errmsg *msg);
/* Sets $SWARMBOX_HOST and $SWARMBOX_CERT_PATH from the context; "default" stands for $DOCKER_HOST,
 * or this host's socket. only_remote: ignores a context of a local socket, which usually is the
 * bare engine. 0, or an exit status after printing why not. */
[[nodiscard]] int terminal_context_use(const char *name, bool only_remote);
#endif
