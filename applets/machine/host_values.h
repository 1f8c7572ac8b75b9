/* host_values.h - one `create` for several hosts that exist: pairs values with names. Pure. */
#ifndef SB_MACHINE_HOST_VALUES_H
#define SB_MACHINE_HOST_VALUES_H
#include "applets/machine/driver.h"

/* A machine's place among the names of one command. */
struct host_values_place {
	uint32_t index, count;
};

/*
 * Stores m's value of a setting with SETTING_EACH. given: the flag's values; without any, the
 * setting's variable counts. One value serves all names, else there must be one for each. Commas
 * separate values, too, except in a key's path. ERR_INVALID with msg: another number of values, an
 * empty one among several, or a number that is no port.
 */
[[nodiscard]] int host_values_take(struct machine *m, const struct setting *s, struct strings given,
				   struct host_values_place place, struct errmsg *msg);
/* ERR_INVALID with msg: two machines have the same name, or the same address and SSH port. */
[[nodiscard]] int host_values_check(const struct machine *all, uint32_t count, struct errmsg *msg);
#endif
