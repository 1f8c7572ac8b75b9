/* leftovers.h - names the data that an `up` leaves behind, before it changes anything. Pure. */
#ifndef SB_APPLETS_COMPOSE_RECORD_LEFTOVERS_H
#define SB_APPLETS_COMPOSE_RECORD_LEFTOVERS_H
#include "applets/stack/compose/record/record.h"

/* prunes: the command removes the services that the files lack. */
void leftovers_warn(const struct record *r, int prunes);
#endif
