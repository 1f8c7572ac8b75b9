/* wording.h - chooses Compose's or a stack's terms, in code that serves both. Pure.
 *
 * The choice depends on the command that the user has typed. Texts are borrowed, or in the
 * command's arena.
 */
#ifndef SB_APPLETS_CLI_WORDING_H
#define SB_APPLETS_CLI_WORDING_H

struct cli;

/* Returns true in a command of `swarmbox compose`. */
bool wording_is_compose(const struct cli *cli);
/* Returns "swarmbox stack history shop", or "swarmbox compose -p shop history", which is right in
 * any folder. */
const char *wording_command(const struct cli *cli, const char *stack, const char *verb);
/* Returns "web" for "shop_web". project: NULL leaves the name as it is. */
const char *wording_key(const char *project, const char *service);
#endif
