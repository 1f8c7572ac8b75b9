/* address.h - the node's own address, and its changes. I/O. */
#ifndef SB_APPLETS_DAEMON_ADDRESS_H
#define SB_APPLETS_DAEMON_ADDRESS_H
#include "applets/manager/manager.h"
#include "base/arena.h"
#include "base/err.h"

enum { CLUSTER_PORT = 2377, ADDRESS_INTERFACES_MAX = 32, ADDRESS_WAIT_MS = 10 * 60 * 1000 };

/* Completes "HOST", "HOST:PORT" or NULL (then uses the fallback) to "ADDRESS:PORT" in a. HOST is an
 * address or the name of an interface. ERR_INVALID with a msg that names the option. */
int address_full(struct arena *a, const char *option, const char *given, const char *fallback,
		 const char **out, struct errmsg *msg);
/* Sets node's advertise_addr, advertise_fixed and advertise_named. given: --advertise-addr, which
 * must not be 0.0.0.0, a multicast or a broadcast address. Without it, a listen_addr other than
 * 0.0.0.0 counts, and else the fallback. The port defaults to that of listen_addr. */
int address_advertise(struct arena *a, const char *given, const char *fallback,
		      struct manager_config *node, struct errmsg *msg);
/* Splits "ADDRESS:PORT", which address_full made. */
void address_split(const char *text, uint32_t *address, uint16_t *port);
/*
 * Follows a change of the host's addresses. If advertise_addr belonged to this host and no longer
 * does, replaces it: a named address never, that of a named interface by the interface's new one,
 * any other by the address that this host now uses for packets to the first other manager. The same
 * in listen_addr if both were equal. Returns 1 after a change; 0: nothing to change, or no such
 * address. Strings are in a. While advertise_named is NULL, address_may_replace has to agree.
 */
int address_follow(struct arena *a, struct manager_config *node, int has_waited);
/*
 * The first release did not store whether an address was named. Returns 1 if such an address, which
 * the host lacks, is no VPN's, and `own` with that subnet mask may replace it: in the same subnet,
 * or if it was public. Another LAN's address may do so after ADDRESS_WAIT_MS (has_waited). Pure.
 */
int address_may_replace(uint32_t old, uint32_t own, uint32_t mask, int has_waited);
/* Decides advertise_named if it is NULL, once the host has the address and a default route: an
 * address beside that route, such as a VPN's, keeps to its interface. Returns 1 after a change. */
int address_settle(struct arena *a, struct manager_config *node);
/* Returns the address or interface without which the node waits, possibly in `text`; or "". */
const char *address_awaited(const struct manager_config *node, char text[16]);
/* Writes the interfaces of the node's address and of its data path, with a blank between. */
void address_interfaces(const struct manager_config *node, char out[ADDRESS_INTERFACES_MAX]);
/* Returns 1 if the host lacks the address or interface. named: may be NULL or "". */
int address_is_missing(const char *named);
/* Returns the address from which the node's networks send, if it was named; else 0. */
uint32_t address_named(const struct manager_config *node);
/* Sets node's data_path_addr and data_path_named from --data-path-addr, an address or an interface;
 * NULL stays NULL. 0, or ERR_INVALID with msg. */
int address_data_path(struct arena *a, const char *given, struct manager_config *node,
		      struct errmsg *msg);
/* Returns the address pool for a new swarm if docker's default would hide a route of this host;
 * else NULL. Unlike docker's overlays, our bridges have their routes on the host. */
const char *address_other_pool(void);
#endif
