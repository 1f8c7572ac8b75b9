/* host.h - follows the host's interfaces, routes and listening ports. Pure. */
#ifndef SB_APPLETS_WORKER_HOST_H
#define SB_APPLETS_WORKER_HOST_H
#include "applets/worker/network/private.h"

/* ---- repair.c: these get the kernel's news ---- */

void repair_link(struct data_plane *d, const struct link *before, const struct link *now);
void repair_link_gone(struct data_plane *d, const struct link *link);
void repair_address(struct data_plane *d, const struct link_address *removed);
void repair_message(struct data_plane *d, const struct netlink_message *message);
/* Appends the messages that repair the network's bridge. Call it before the network's desired
 * settings are computed. */
void repair_network(struct data_plane *d, struct plane_network *n, struct buf *out);
void repair_done(struct data_plane *d);

/* ---- host_routes.c ---- */

void host_routes_message(struct data_plane *d, const struct netlink_message *message);
/* Forgets an interface's routes. The kernel removes them without a notification when the interface
 * goes down, is removed, or loses its last address. */
void host_routes_forget_link(struct data_plane *d, int index);
void host_routes_address_gone(struct data_plane *d, int index);
/* Returns our bridge interfaces that have a route, with its subnet. The texts are in a. */
struct labels host_routes_of_bridges(const struct data_plane *d, struct arena *a);
/* Returns false for the loopback, and for interfaces that come and go with containers and
 * networks. */
bool may_be_parent(const struct link *link);

/* ---- closed_ports.c ---- */

/* Returns true if a service is Traefik. */
bool has_traefik_record(const struct data_plane *d);
/* Returns true if this host has the address. */
bool has_host_address(const struct data_plane *d, struct ip address);
/* Records the addresses and ports at which a service's routes and published ports listen. r and map
 * are the service's netmap record. */
void closed_ports_record(struct data_plane *d, struct plane_record *r, const struct netmap *map);
#endif
