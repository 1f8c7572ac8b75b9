/* older_orders.h - makes the leader's orders to a node look like those of an older swarm. Pure. */
#ifndef SB_TESTS_SIM_OLDER_ORDERS_H
#define SB_TESTS_SIM_OLDER_ORDERS_H
#include "scenario.h"

/* The step "the orders for HOST show level N". */
void older_orders_step(struct scenario *s, char *const *args);
/* Returns the order as the host's worker gets it; a changed one is in the arena. */
struct slice older_orders_rewrite(const struct host *host, struct arena *a, struct slice order);
#endif
