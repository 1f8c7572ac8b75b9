/* networks.h - a service's networks and host names as text, for flags and compose files. Pure. */
#ifndef SB_APPLETS_SPEC_NETWORKS_H
#define SB_APPLETS_SPEC_NETWORKS_H
#include "base/arena.h"
#include "base/err.h"
#include "applets/lib/model/service.h"

/* --network: "name", or "name=,alias=,driver-opt=". 0, ERR_INVALID or ERR_LIMIT, with msg. */
int networks_parse_flag(struct arena *a, const char *text, struct network_target *out,
			struct errmsg *msg);
/* --host and extra_hosts: "name:address" or "name=address", an IPv6 address in brackets or without,
 * becomes "address name" in a. The address may be host-gateway. NULL: invalid. */
const char *networks_parse_host(struct arena *a, struct slice text);
#endif
