/* stored_command.h - after `swarmbox upgrade`, lets the new version run the commands. I/O. */
#ifndef SB_BOX_STORED_COMMAND_H
#define SB_BOX_STORED_COMMAND_H
#include "base/slice.h"

/* Replaces this process by the node's stored binary, if there is one and the command does not mean
 * the installed file. command: an applet's name, or what stands in its place. words: the part of
 * argv that follows it. */
void stored_command_run(struct slice command, char **words, char **argv);
#endif
