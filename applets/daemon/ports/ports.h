/* ports.h - the daemon's three TCP ports, and who reaches them by IPv6. I/O.
 *
 * This folder accepts connections and speaks TLS; other parts answer. It calls only host/.
 *
 * docs/reference/nodes.md has the rules that users see.
 */
#ifndef SB_APPLETS_DAEMON_PORTS_PORTS_H
#define SB_APPLETS_DAEMON_PORTS_PORTS_H
#include "applets/daemon/host/config.h"
#include "applets/daemon/ports/cluster_port.h"
#include "applets/daemon/ports/tls_port.h"
#include "applets/lib/model/problem.h"

struct ports {
	struct daemon_config *config;
	struct problems *problems;
	struct cluster_port cluster; /* served by cluster/links.c */
	struct tls_port page; /* managing/page.c; site.cert is NULL while the page is off */
	struct tls_port api; /* api/api_tls.c */
	bool is_open, has_ipv6_peers; /* the arguments of ports_set_ipv6 */
};

/* Gives the cluster port, the page and the API's port their second listeners (dual_stack.h). Call
 * it after one of them was opened. A failure is logged, and may set PROBLEM_IPV6_PORT. */
void ports_open_dual_stack(struct ports *p);
/* Repeats ports_open_dual_stack without logging, while PROBLEM_IPV6_PORT exists. Call it every
 * SESSION_LOAD_MS. */
void ports_retry_dual_stack(struct ports *p);
/* Sets whether the swarm is open to IPv6 clients, and whether any node is reached over IPv6. */
void ports_set_ipv6(struct ports *p, bool is_open, bool has_ipv6_peers);
#endif
