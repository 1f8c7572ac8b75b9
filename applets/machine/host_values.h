/* host_values.h - one `create` for several hosts that exist: pairs values with names. Pure. */
#ifndef SB_MACHINE_HOST_VALUES_H
#define SB_MACHINE_HOST_VALUES_H
#include "applets/machine/driver.h"

/* A machine's place among the names of one command. */
struct host_values_place {
	uint32_t index, count;
};

/*
 * Stores m's value of a setting with SETTING_EACH. given: the flag's values; if it is empty, the
 * setting's environment variable is used. There must be one value for all machine names, or one for
 * each. Commas also separate values, except in a key's path. Returns ERR_INVALID with msg for a
 * wrong number of values, an empty value among several, or an invalid port.
 */
[[nodiscard]] int host_values_take(struct machine *m, const struct setting *s, struct strings given,
				   struct host_values_place place, struct errmsg *msg);
/* ERR_INVALID with msg: two machines have the same name, or the same address and SSH port. */
[[nodiscard]] int host_values_check(const struct machine *all, uint32_t count, struct errmsg *msg);
#endif
