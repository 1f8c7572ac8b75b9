/* operator.h - seeds that play the operator of a compose project, with the real commands. Pure.
 *
 * The operator releases good and bad versions of shop.h from two laptops, rolls back, restarts,
 * scales and writes data. Some commands meet a mishap: their client dies at a request, a host
 * fails, the leader changes, or a node is drained. Such a command may fail, but must not report a
 * false success, and must work when it is repeated afterwards. verdicts.h judges after each act.
 */
#ifndef SB_TESTS_SIM_COMPOSE_OPERATOR_H
#define SB_TESTS_SIM_COMPOSE_OPERATOR_H
#include "console.h"

/* Plays a run at the console of a new scenario. */
void operator_play(struct console *c, uint64_t seed);
#endif
