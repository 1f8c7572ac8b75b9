/* terminal_program.h - lets a command run another program and read its answer. I/O. */
#ifndef SB_APPLETS_CLI_TERMINAL_PROGRAM_H
#define SB_APPLETS_CLI_TERMINAL_PROGRAM_H
#include "applets/lib/cli/cli.h"

/* Implements ask_program of struct cli. */
[[nodiscard]] int terminal_program_ask(struct cli *cli, const char *const *argv, struct slice input,
				       struct buf *out, struct errmsg *msg);
#endif
