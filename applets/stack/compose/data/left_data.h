/* left_data.h - names the data that an `up` leaves behind, before it changes anything. Pure. */
#ifndef SB_APPLETS_STACK_COMPOSE_DATA_LEFT_DATA_H
#define SB_APPLETS_STACK_COMPOSE_DATA_LEFT_DATA_H
#include "applets/stack/compose/data/release_plan.h"

/* prunes: the command removes the services that the files lack. */
void left_data_warn(const struct release_plan *r, int prunes);
/* Names the writable files that the chosen services lose, and their data on different hosts. */
void left_data_warn_of_mounts(const struct release_plan *r);
#endif
