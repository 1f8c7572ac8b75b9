/* fetched.h - `up` in a folder that `offsite get --stack` has written. Pure. */
#ifndef SB_COMPOSE_STEPS_FETCHED_H
#define SB_COMPOSE_STEPS_FETCHED_H
#include "applets/stack/compose/private.h"

/* Returns ERR_NOT_FOUND with msg if such a folder lacks a release's files that a chosen member
 * binds, and prints each of them; else 0. Call it before any bind is changed. */
int fetched_check(const struct project *p, struct errmsg *msg);
#endif
