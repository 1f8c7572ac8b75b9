/* Implements ports.h. */
#include <stdio.h>
#include "applets/daemon/host/address.h"
#include "applets/daemon/ports/ports.h"
#include "io/log.h"
#include "io/sock.h"

/* Logs that a port's listener for the other IP family has failed, unless this is a retry. As in lb,
 * a problem is reported only if the port should be open to IPv6 clients. */
static void note_failed_listener(struct ports *p, const struct loop_watch *first,
				 enum ipv6_reach reach, const char *why, bool is_retry)
{
	const union sock_address at = sock_own_end(first->fd);
	const bool is_ipv6 = ip_family(sock_address_ip(&at.any)) == IP_V4;
	char name[sizeof("65535/tcp")];

	(void)snprintf(name, sizeof(name), "%u/tcp", sock_address_port(&at)); /* it fits */
	if (is_ipv6 && reach == IPV6_OPEN)
		problems_set(p->problems, PROBLEM_IPV6_PORT, name, why);
	if (!is_retry)
		log_printf(LOG_WARNING, "cannot open port %s for %s: %s", name,
			   is_ipv6 ? "IPv6" : "IPv4", why);
}

static void open_second_listeners(struct ports *p, bool is_retry)
{
	const bool is_open = p->is_open;
	/* Keep the cluster port open for IPv6 if any node needs it, even if the swarm is closed to
	 * IPv6 clients. */
	const bool is_needed =
		ip_family(address_ip(p->config->node.advertise_addr)) == IP_V6 || p->has_ipv6_peers;
	const enum ipv6_reach nodes = is_open || is_needed ? IPV6_OPEN : IPV6_CLOSED;
	const enum ipv6_reach clients = is_open ? IPV6_OPEN : IPV6_LOOPBACK;
	struct errmsg why = { "" };

	problems_clear(p->problems, PROBLEM_IPV6_PORT, NULL);
	if (cluster_port_reach(&p->cluster, nodes, &why) < 0)
		note_failed_listener(p, &p->cluster.listener, nodes, why.text, is_retry);
	if (tls_port_reach(&p->page, clients, &why) < 0)
		note_failed_listener(p, &p->page.listener, clients, why.text, is_retry);
	if (tls_port_reach(&p->api, clients, &why) < 0)
		note_failed_listener(p, &p->api.listener, clients, why.text, is_retry);
}

void ports_open_dual_stack(struct ports *p)
{
	open_second_listeners(p, false);
}

void ports_retry_dual_stack(struct ports *p)
{
	if (problems_find(p->problems, PROBLEM_IPV6_PORT, NULL))
		open_second_listeners(p, true);
}

void ports_set_ipv6(struct ports *p, bool is_open, bool has_ipv6_peers)
{
	if (p->is_open == is_open && p->has_ipv6_peers == has_ipv6_peers)
		return;
	p->is_open = is_open;
	p->has_ipv6_peers = has_ipv6_peers;
	ports_open_dual_stack(p);
}
