/* wishes.h - the limits of one request that stops, starts or restarts several services. Pure. */
#ifndef SB_MODEL_WISHES_H
#define SB_MODEL_WISHES_H

enum {
	WISHES_AT_ONCE_LEVEL = 7,
	WISHES_AT_ONCE_MAX = 400, /* leaves a transaction room for their audit records */
	WISHES_TOO_LARGE = 413, /* the status if these services do not fit into a transaction */
};
#endif
