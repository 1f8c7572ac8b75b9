/* vanished_variables.h - stops a release whose variables have lost their values. Pure.
 *
 * The problem. A clone without the server's .env loads without an error, and
 * `${PASSWORD:-changeme}` then gives the default.
 *
 * The design. The project's record has the names of the variables that each service used in its
 * recent releases, and whether they had a value (struct project_variables). The configuration hash
 * shows which of these releases runs, for example after a rollback; in doubt, the last `up` is
 * assumed. A variable has vanished if the service uses it without a value now, and it had a value
 * then. If the service did not use it then, the other services and the saved .env file are
 * consulted. No value is stored or printed.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_UP_VANISHED_VARIABLES_H
#define SB_APPLETS_STACK_COMPOSE_UP_VANISHED_VARIABLES_H
#include "applets/stack/compose/up/up.h"

/* Lists the vanished variables of the services that the command deploys or runs, and asks for
 * confirmation. A dry run only lists them. 0, or ERR_DENIED with u->msg. */
[[nodiscard]] int vanished_variables_confirm(struct up *u);
/* Once the services have their hashes: puts their variables into the next record. */
void vanished_variables_note(struct up *u);
#endif
