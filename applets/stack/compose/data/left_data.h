/* left_data.h - warns of data that `up` will stop using, before it changes anything. Pure. */
#ifndef SB_APPLETS_STACK_COMPOSE_DATA_LEFT_DATA_H
#define SB_APPLETS_STACK_COMPOSE_DATA_LEFT_DATA_H
#include "applets/stack/compose/data/release_plan.h"

/* Warns of the volumes and folders that the release no longer mounts. `prunes` is true if the
 * command removes the services that the files lack. */
void left_data_warn(const struct release_plan *r, int prunes);
/* Warns of writable single files that the chosen services will no longer mount. */
void left_data_warn_of_mounts(const struct release_plan *r);
#endif
