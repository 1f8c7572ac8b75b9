/* spec.h - applies the options of create and update to a service's spec. Pure. */
#ifndef SB_APPLETS_SERVICE_SPEC_H
#define SB_APPLETS_SERVICE_SPEC_H
#include "applets/swarm/service/flags.h"
#include "applets/lib/model/service.h"

/* The spec of `service create` without options, with the empty parts that docker's client sends. */
void service_spec_init(struct arena *a, struct service_spec *spec);
/*
 * Applies the flags to *spec: that of service_spec_init for create, the current spec for update
 * (which is not modified itself; only the pointers in *spec are replaced). The caller first
 * resolves --env-file, --rollback, and --env without a value. New parts live in the arena and point
 * to the flags' values. 0, or ERR_INVALID with a msg that names the option.
 */
int service_spec_apply(struct arena *a, const struct service_flags *f, struct service_spec *spec,
		       struct errmsg *msg);

/* The part of service_spec_apply in lists.c. */
int service_lists_apply(struct arena *a, const struct service_flags *f, struct service_spec *spec,
			struct errmsg *msg);
#endif
