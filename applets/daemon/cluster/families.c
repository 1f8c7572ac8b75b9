/* Implements families.h. */
#include <stdio.h>
#include "applets/daemon/host/address.h"
#include "applets/daemon/host/adverts.h"
#include "applets/daemon/host/in_image.h"
#include "applets/daemon/private.h"
#include "io/log.h"
#include "io/sock.h"

static enum ip_family own_family(const struct daemon *d)
{
	return ip_family(address_ip(d->config->node.advertise_addr));
}

/* As in lb, only a port that should be open to IPv6 clients is a problem. */
static void note_failed_twin(struct daemon *d, const struct loop_watch *first,
			     enum ipv6_reach reach, const char *why, bool is_retry)
{
	const union sock_address at = sock_own_end(first->fd);
	const bool is_ipv6 = ip_family(sock_address_ip(&at.any)) == IP_V4;
	char name[sizeof("65535/tcp")];

	(void)snprintf(name, sizeof(name), "%u/tcp", sock_address_port(&at)); /* it fits */
	if (is_ipv6 && reach == IPV6_OPEN)
		problems_set(&d->problems, PROBLEM_IPV6_PORT, name, why);
	if (!is_retry)
		log_printf(LOG_WARNING, "cannot open port %s for %s: %s", name,
			   is_ipv6 ? "IPv6" : "IPv4", why);
}

static void open_twins(struct daemon *d, bool is_retry)
{
	const bool is_open = d->families.is_open;
	/* The setting must not cut off the nodes that need IPv6. */
	const bool is_needed = own_family(d) == IP_V6 || d->families.has_ipv6_peers;
	const enum ipv6_reach nodes = is_open || is_needed ? IPV6_OPEN : IPV6_CLOSED;
	const enum ipv6_reach clients = is_open ? IPV6_OPEN : IPV6_LOOPBACK;
	struct errmsg why = { "" };

	problems_clear(&d->problems, PROBLEM_IPV6_PORT, NULL);
	if (cluster_port_reach(&d->port, nodes, &why) < 0)
		note_failed_twin(d, &d->port.listener, nodes, why.text, is_retry);
	if (tls_port_reach(&d->page.port, clients, &why) < 0)
		note_failed_twin(d, &d->page.port.listener, clients, why.text, is_retry);
	if (tls_port_reach(&d->api_tls, clients, &why) < 0)
		note_failed_twin(d, &d->api_tls.listener, clients, why.text, is_retry);
}

void families_open_ports(struct daemon *d)
{
	open_twins(d, false);
}

void families_retry_ports(struct daemon *d)
{
	if (problems_find(&d->problems, PROBLEM_IPV6_PORT, NULL))
		open_twins(d, true);
}

/* ---- managers ---- */

static bool is_in_other_family(const struct daemon *d, const struct manager_address *manager,
			       uint16_t *port)
{
	struct ip address;

	return ip_parse_port(manager->address, &address, port) == 0 &&
	       ip_family(address) != own_family(d);
}

struct slice families_contact(const struct daemon *d, struct arena *a,
			      const struct manager_address *manager)
{
	const struct netmap *nodes = d->worker ? &worker_plane(d->worker)->nodes : NULL;
	const struct netmap_node *own, *other;
	uint16_t port = 0;

	if (!is_in_other_family(d, manager, &port))
		return manager->address;
	own = nodes ? netmap_find_node(nodes, nodes->node) : NULL;
	other = nodes ? netmap_find_node(nodes, arena_str(a, manager->node_id)) : NULL;
	if (!own || !other || !own->address || !ip_is_set(netmap_path(own, other)))
		return SLICE("");
	return slice_of(ip_format_port(netmap_path(own, other), port, arena_new(a, IP_TEXT_MAX)));
}

void families_keep_managers(struct daemon *d, const struct manager_address *managers,
			    uint32_t count)
{
	struct families *f = &d->families;
	bool is_mixed = false;

	for (uint32_t i = 0; i < count; i++)
		is_mixed |= is_in_other_family(d, &managers[i], &(uint16_t){ 0 });
	families_done(f);
	f->manager_count = is_mixed ? count : 0;
	f->managers = is_mixed ? arena_array(&f->arena, count, sizeof(*managers)) : NULL;
	for (uint32_t i = 0; i < f->manager_count; i++)
		f->managers[i] =
			(struct manager_address){ managers[i].raft_id,
						  arena_copy(&f->arena, managers[i].node_id),
						  arena_copy(&f->arena, managers[i].address) };
}

void families_done(struct families *f)
{
	arena_done(&f->arena);
	f->manager_count = 0;
}

/* ---- the host's routes, and the netmap ---- */

void families_restore_routes(const struct daemon *d)
{
	adverts_restore(in_image_net_settings(), d->config->data_dir);
}

void families_follow(struct daemon *d)
{
	const struct data_plane *plane = worker_plane(d->worker);
	struct families *f = &d->families;

	if (plane->nodes.node && (f->is_open != plane->nodes.is_ipv6_open ||
				  f->has_ipv6_peers != plane->has_ipv6_peers)) {
		f->is_open = plane->nodes.is_ipv6_open;
		f->has_ipv6_peers = plane->has_ipv6_peers;
		families_open_ports(d);
	}
	if (!f->keeps_routes && data_plane_has_ipv6_network(plane, 0)) {
		f->keeps_routes = true;
		adverts_keep(in_image_net_settings(), d->config->data_dir);
	}
	if (f->manager_count)
		agent_session_take_managers(d, f->managers, f->manager_count);
}
