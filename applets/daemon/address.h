/* address.h - the node's own address, and its changes. I/O. */
#ifndef SB_APPLETS_DAEMON_ADDRESS_H
#define SB_APPLETS_DAEMON_ADDRESS_H
#include "applets/manager/manager.h"
#include "base/arena.h"
#include "base/err.h"

enum { CLUSTER_PORT = 2377 };

/* Completes "HOST", "HOST:PORT" or NULL (then uses the fallback) to "ADDRESS:PORT" in a. HOST is an
 * address or the name of an interface. ERR_INVALID with a msg that names the option. */
int address_full(struct arena *a, const char *option, const char *given, const char *fallback,
		 const char **out, struct errmsg *msg);
/* The same for --advertise-addr, to which other nodes connect: refuses 0.0.0.0, multicast and
 * broadcast addresses. */
int address_advertised(struct arena *a, const char *given, const char *fallback, const char **out,
		       struct errmsg *msg);
/* Splits "ADDRESS:PORT", which address_full made. */
void address_split(const char *text, uint32_t *address, uint16_t *port);
/* Returns 1 if the address belongs to this host now. */
int address_is_local(const char *text);
/*
 * Follows a change of the host's addresses: if advertise_addr belonged to this host and no longer
 * does, replaces it by the address that this host now uses for packets to the first other manager;
 * the same in listen_addr if both were equal. Returns 1 after a change; 0: nothing to change, or no
 * route. Strings are in a.
 */
int address_follow(struct arena *a, struct manager_config *node);
/* Resolves --data-path-addr, an address or an interface; NULL stays NULL. 0, or ERR_INVALID with
 * msg. */
int address_data_path(struct arena *a, const char *given, const char **out, struct errmsg *msg);
/* Returns the line "search ..." of /etc/resolv.conf, in a; NULL: it has no such line. */
const char *address_search_line(struct arena *a);
/* Returns the address pool for a new swarm if docker's default would hide a network of this host;
 * else NULL. Unlike docker's overlays, our bridges have their routes on the host. */
const char *address_other_pool(void);
#endif
