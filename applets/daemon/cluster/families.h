/* families.h - what the daemon does for IPv6, by the netmap's record of the nodes. I/O. */
#ifndef SB_APPLETS_DAEMON_CLUSTER_FAMILIES_H
#define SB_APPLETS_DAEMON_CLUSTER_FAMILIES_H
#include <stdbool.h>
#include "step/step.h"

struct daemon;

/* Zeroed at first. All private. */
struct families {
	bool is_open; /* the swarm's setting, as last seen */
	bool has_ipv6_peers; /* likewise: some node is reached by IPv6 */
	bool keeps_routes; /* the kernel takes router advertisements although it forwards */
	struct arena arena; /* of managers */
	struct manager_address *managers; /* the last list, if it has both families */
	uint32_t manager_count;
};

void families_done(struct families *f);
/* Call it when the netmap has changed. */
void families_follow(struct daemon *d);
/* Calls adverts_restore for this host (adverts.h). */
void families_restore_routes(const struct daemon *d);
/* Gives the cluster port, the page and the API's port their twins (twin.h). Call it after one of
 * them was opened. A failure is logged, and may set PROBLEM_IPV6_PORT. */
void families_open_ports(struct daemon *d);
/* Does that again, without the log, while that problem exists. Call it every SESSION_LOAD_MS. */
void families_retry_ports(struct daemon *d);
/* Returns the address at which this node connects to the manager, in a or borrowed. Empty: it is in
 * the other family, and the netmap has no path to it. */
struct slice families_contact(const struct daemon *d, struct arena *a,
			      const struct manager_address *manager);
/* Keeps the list, for the time when the netmap has more paths. */
void families_keep_managers(struct daemon *d, const struct manager_address *managers,
			    uint32_t count);
#endif
