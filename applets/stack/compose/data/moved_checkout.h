/* moved_checkout.h - finds that the user has moved a checkout's folder on its host. Pure. */
#ifndef SB_APPLETS_STACK_COMPOSE_DATA_MOVED_CHECKOUT_H
#define SB_APPLETS_STACK_COMPOSE_DATA_MOVED_CHECKOUT_H
#include "applets/stack/compose/data/release_plan.h"

/* Returns 1 if the key's recorded folder is on this host, has left a disk that is still there, and
 * has come to this checkout. May wait for the node's next report. */
int moved_checkout_is_here(const struct release_plan *r, const char *key);
#endif
