/* command_hints.h - leads from what people want to the command that does it. Pure.
 *
 * The same word can mean another thing here: `backup` saves no volume, and `logs` shows no service.
 * So these tables go before any guess by spelling. All texts are static.
 */
#ifndef SB_APPLETS_LIB_CLI_COMMAND_HINTS_H
#define SB_APPLETS_LIB_CLI_COMMAND_HINTS_H

/* The help for a terminal. With the next prompt, it fits 24 lines of 80 columns. */
extern const char command_hints_help[];

/* Returns the quoted commands for a word that is no command, or NULL. parent: the applet before
 * that word, or "". */
const char *command_hints_of_word(const char *parent, const char *word);
/* Returns a remark for a command whose arguments are wrong, with its leading blank; or "".
 * path: as in struct cli. */
const char *command_hints_of_misuse(const char *path);
#endif
