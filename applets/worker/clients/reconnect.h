/* reconnect.h - decides what a stopped container keeps when it rejoins a swarm network. Pure.
 *
 * A client may connect a container to a network that it is already in. The container keeps its own
 * MAC address. It also keeps its IP address if the client asks for that address, or if the MAC
 * address requires it. attach.c acts on the decision. */
#ifndef SB_APPLETS_WORKER_CLIENTS_RECONNECT_H
#define SB_APPLETS_WORKER_CLIENTS_RECONNECT_H
#include "applets/worker/bridges/bridges.h"
#include "codec/json.h"
#include "applets/lib/engine/container.h"

struct reconnect {
	const char *address; /* the address to keep, or NULL to get a new one */
	const char *task; /* the id of the task that owns `address` */
	uint64_t mac; /* the MAC address that the user set in that network, or 0 */
	const char *stays_in; /* the network's name, if leaving it would lose `mac`; else NULL */
	uint64_t fixed_mac; /* the MAC address that the engine cannot change, or 0 */
	const char *first_network; /* the network to which fixed_mac applies */
};

/* Returns true if the engine obeys the MAC address in a request to connect. */
bool reconnect_can_set_mac(const struct bridges *bridges);
/* Fills in a zeroed `out`, with texts in a. network: its name or id in the swarm; asked: the
 * client's EndpointConfig, or NULL. Returns why the request is refused, or NULL. */
[[nodiscard]] const char *reconnect_decide(struct reconnect *out, struct arena *a,
					   const struct bridges *bridges, const struct container *c,
					   const char *network, const struct json *asked);
/* Returns why the container with that name cannot have n's address, or NULL. */
[[nodiscard]] const char *reconnect_find_conflict(const struct reconnect *place, struct arena *a,
						  const char *name,
						  const struct network_attachment *n);
#endif
