/* command_hints.h - suggests the right command for a word that a user has tried. Pure.
 *
 * A familiar word can have another meaning here: `backup` saves no volume, and `logs` shows no
 * service's log. So these tables are searched before any guess by spelling. All texts are
 * static.
 */
#ifndef SB_APPLETS_LIB_CLI_COMMAND_HINTS_H
#define SB_APPLETS_LIB_CLI_COMMAND_HINTS_H

/* The help for a terminal. With the next prompt, it fits 24 lines of 80 columns. */
extern const char command_hints_help[];

/* Returns the quoted commands to suggest for an unknown command word, or NULL. parent: the applet
 * that precedes the word, or "". */
const char *command_hints_of_word(const char *parent, const char *word);
/* Returns a remark for a command whose arguments are wrong, with its leading blank; or "".
 * path: as in struct cli. */
const char *command_hints_of_misuse(const char *path);
#endif
