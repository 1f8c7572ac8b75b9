/* terminal_input.h - passes standard input on while a command receives a stream. I/O. */
#ifndef SB_APPLETS_CLI_TERMINAL_INPUT_H
#define SB_APPLETS_CLI_TERMINAL_INPUT_H
#include "applets/lib/cli/cli.h"

/* `window` and `pass_input` of struct cli. */
int terminal_input_window(struct cli *cli, uint64_t *height, uint64_t *width);
int terminal_input_pass(struct cli *cli, const struct cli_input *input, struct errmsg *msg);
int terminal_input_key(struct cli *cli, uint64_t ms);
/* `ask` of struct cli. */
int terminal_input_ask(struct cli *cli, const char *question, enum cli_answerer from);
#endif
