/* commands.h - the table of `swarmbox stack`, without the types of stack.h. Pure. */
#ifndef SB_STACK_COMMANDS_H
#define SB_STACK_COMMANDS_H
#include "applets/lib/cli/option.h"

extern const struct command stack_commands[];
#endif
