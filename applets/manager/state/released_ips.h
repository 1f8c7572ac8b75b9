/* released_ips.h - the last virtual IPs of projects' services that were removed. Pure.
 *
 * `compose up` removes a service and creates it again when one of its networks has new settings.
 * Clients in its other networks keep running, and may have resolved its name only once. So the
 * service gets its addresses back, and other services avoid them while the network has room.
 *
 * The list is built while applying the log, and is not stored in snapshots.
 */
#ifndef SB_APPLETS_MANAGER_STATE_RELEASED_IPS_H
#define SB_APPLETS_MANAGER_STATE_RELEASED_IPS_H
#include <stdint.h>
#include "base/id.h"

struct service;

enum { RELEASED_IPS_MAX = 256 }; /* enough for a large project in several networks */

/* Zeroed at first. All members are private. */
struct released_ips {
	struct released_ip {
		uint32_t address; /* 0: unused */
		uint64_t owner; /* the hash of the service's name */
		char network_id[ID_LEN + 1];
	} items[RELEASED_IPS_MAX];
	uint32_t next; /* the index of the oldest item, which is overwritten next */
};

/* Notes the virtual IPs of a removed service, if it belongs to a project. */
void released_ips_add(struct released_ips *all, const struct service *removed);
/* Returns the address that the last service of this name had in the network, or 0. */
uint32_t released_ips_find(const struct released_ips *all, const char *network_id,
			   const char *name);
/* Returns true if a removed service had this address in the network. */
bool released_ips_has(const struct released_ips *all, const char *network_id, uint32_t address);
#endif
