/* ports.h - published ports as text, for --publish and compose files. Pure.
 *
 *	80	8080:80		8000-8002:80-82/udp	8000-8002:80
 *	127.0.0.1:8080:80	[::]:80:80
 *
 * As Docker reads them (go-connections/nat, docker/cli opts/port.go): a range of published ports
 * before a single target publishes that target on each of them; a range of targets without
 * published ports leaves those to be chosen.
 */
#ifndef SB_APPLETS_SPEC_PORTS_H
#define SB_APPLETS_SPEC_PORTS_H
#include "base/arena.h"
#include "base/err.h"
#include "base/ip.h"
#include "applets/lib/model/service.h"

/* By enum protocol and enum publish_mode; ended by NULL. */
extern const char *const ports_protocols[], *const ports_modes[];

/*
 * The short form: *out becomes one struct port_config or, for ranges, up to MODEL_LIST_MAX.
 * 0, ERR_INVALID or ERR_LIMIT, with msg.
 */
int ports_parse(struct arena *a, struct slice text, struct list *out, struct errmsg *msg);
/* --publish: the short form, or "published=,target=,protocol=,mode=,host_ip=". As ports_parse,
 * but without a host_family. */
int ports_parse_flag(struct arena *a, const char *text, struct list *out, struct errmsg *msg);
/* Reads an address of IPv4, or of IPv6 with or without brackets. Sets out->host_ip to its usual
 * text in a, or to NULL for "", 0.0.0.0 and ::. The last two set out->host_family, which only a
 * project keeps. 0, or ERR_INVALID with msg. */
int ports_parse_address(struct arena *a, struct slice text, struct port_config *out,
			struct errmsg *msg);
/* Returns the port's address, "0.0.0.0" or "::" if it has only a family, or else NULL. */
const char *ports_limit(const struct port_config *p);
/* Returns 1 if both ports have the same number and protocol, and an address in common. */
int ports_collide(const struct port_config *a, const struct port_config *b);

/*
 * Docker's clients drop host_ip and host_family when they update a service. So in an update, a port
 * without both keeps what it has in the stored spec, which may be NULL. The API calls
 * ports_keep_addresses for that. A client that means all addresses calls ports_open_addresses,
 * which says "0.0.0.0" for those ports. Both replace *spec by a copy in a, if anything changes.
 */
void ports_keep_addresses(struct arena *a, const struct endpoint_spec *stored,
			  struct endpoint_spec **spec);
void ports_open_addresses(struct arena *a, const struct endpoint_spec *stored,
			  struct endpoint_spec **spec);
#endif
