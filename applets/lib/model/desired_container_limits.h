/* desired_container_limits.h - limits of a request that stops or starts several services. Pure. */
#ifndef SB_APPLETS_LIB_MODEL_DESIRED_CONTAINER_LIMITS_H
#define SB_APPLETS_LIB_MODEL_DESIRED_CONTAINER_LIMITS_H

enum {
	/* services per request; leaves room for their audit records in the transaction */
	DESIRED_STATES_AT_ONCE_MAX = 400,
	DESIRED_STATES_TOO_LARGE =
		413, /* the status if these services do not fit into a transaction */
};
#endif
