/* stored_command.h - after `swarmbox upgrade`, lets the new version run the commands. I/O. */
#ifndef SB_BOX_STORED_COMMAND_H
#define SB_BOX_STORED_COMMAND_H
#include "base/slice.h"

/* Replaces this process with the binary that `swarmbox upgrade` stored in the data folder, if there
 * is one, unless the command needs the installed binary. command: an applet's name, or an option
 * such as --version. words: the rest of argv after the command. */
void stored_command_run(struct slice command, char **words, char **argv);
#endif
