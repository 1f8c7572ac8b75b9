/* Reports the ports that this node needs but its firewall closes. Published ports are checked only
 * where lb relays IPv6, because forwarded packets bypass the rules for the host's own ports. Also
 * reports ports that are bound to an address that this host lacks; the leader checks whether
 * another node has the address. */
#include "applets/worker/network/host.h"
#include <stdio.h>
#include <string.h>
#include "applets/lib/routes/labelled.h"
#include "applets/lib/routes/subjects.h"
#include "base/mem.h"
#include "applets/lib/net/firewall.h"

enum {
	TEXT_MAX = 160,
	/* missing addresses to report; leaves room for this node's other problems */
	LACKING_MAX = 32,
	RELAYED_MAX = 16, /* ports checked for each service; a range may have thousands */
};

bool has_traefik_record(const struct data_plane *d)
{
	for (struct map_entry *e = map_first(&d->records); e; e = map_next(e)) {
		if (((const struct plane_record *)e->value)->is_traefik)
			return true;
	}
	return false;
}

bool has_host_address(const struct data_plane *d, struct ip address)
{
	return ip_is_loopback(address) || map_find(&d->addresses, ip_packed(&address));
}

static void add_plane_listen(struct plane_record *r, struct plane_listen listen, const char *user)
{
	if (ip_is_loopback(listen.address))
		return;
	(void)snprintf(listen.user, sizeof(listen.user), "%s", user); /* it may be cut */
	r->listens = mem_resize(r->listens, (r->listen_count + 1) * sizeof(*r->listens));
	r->listens[r->listen_count++] = listen;
}

static void add_route_listens(struct plane_record *r, const struct lb_route *route)
{
	for (uint32_t i = 0; i < route->listen_count; i++) {
		const struct lb_listen *at = &route->listens[i];
		const struct plane_listen listen = {
			.address = at->address,
			.port = at->port,
			.is_udp = at->kind == LB_UDP,
			.needs_keys = at->kind == LB_HTTPS && route->set.passthrough <= 0,
			.is_traefiks = strstr(route->set.name, LABELLED_TRAEFIK) != NULL,
		};

		if (!subjects_spare_port(route, at))
			add_plane_listen(r, listen, route->set.name);
	}
}

/* Returns true if the host has an address that a public AAAA record can name. */
static bool has_public_ipv6(const struct data_plane *d)
{
	const struct ip_subnet global = { .first.bytes = { 0x20 }, .bits = 3 };

	for (struct map_entry *e = map_first(&d->addresses); e; e = map_next(e)) {
		const struct link_address *a = e->value;
		const struct link *link = link_at(d, (uintptr_t)a->index);

		if (a->is_lasting && ip_in_subnet(a->address, &global) && link &&
		    may_be_parent(link) && strcmp(link->name, "docker0") != 0)
			return true;
	}
	return false;
}

/* Returns the IP family in which to check the port. A published port passes through the firewall
 * only in IPv6. A route's port is checked in the node's main family: if only that family is open,
 * the firewall rule restricts its clients on purpose. */
static enum ip_family family_of_clients(const struct data_plane *d, const struct plane_listen *l,
					int is_public)
{
	if (ip_is_set(l->address))
		return ip_family(l->address);
	if (!d->nodes.is_ipv6_open)
		return IP_V4;
	return l->is_published && is_public ? IP_V6 : ip_family(netmap_main_address(&d->self));
}

/* Returns true if one of the record's ports could be reported as a problem. */
static bool has_listen_to_review(const struct data_plane *d, const struct plane_record *r)
{
	int is_public = r->listen_count && has_public_ipv6(d);

	for (uint32_t i = 0; i < r->listen_count; i++) {
		const struct plane_listen *l = &r->listens[i];

		if (!l->is_published || ip_is_set(l->address) ||
		    family_of_clients(d, l, is_public) == IP_V6)
			return true;
	}
	return false;
}

/* Returns a number that changes with the ports of the record's routes. */
static uint64_t hash_route_ports(const struct plane_record *r)
{
	uint64_t hash = 0;

	for (uint32_t i = 0; i < r->listen_count && !r->listens[i].is_published; i++)
		hash = hash * 1000003 + (uint64_t)r->listens[i].port * 2 + r->listens[i].is_udp;
	return hash;
}

void closed_ports_record(struct data_plane *d, struct plane_record *r, const struct netmap *map)
{
	const uint64_t route_ports = hash_route_ports(r);
	const bool relays_ipv6 = !netmap_ipv6_entry(map) || data_plane_leaves_to_lb(d, map, IP_V6);
	struct lb_route *route;

	d->ports_due = d->ports_due || r->is_traefik != map->is_traefik || !*map->id ||
		       has_listen_to_review(d, r);
	r->is_traefik = map->is_traefik;
	r->is_unprobed = map->is_unprobed;
	r->listen_count = 0;
	for (uint32_t i = 0; i < map->route_count; i++) {
		if (route_parse(map->routes[i], &route, NULL) < 0)
			continue;
		add_route_listens(r, route);
		route_free(route);
	}
	/* isolation_networks must see changed ports */
	d->nodes_due |= route_ports != hash_route_ports(r);
	for (uint32_t i = 0; i < map->port_count; i++) {
		const struct netmap_port *p = &map->ports[i];
		const struct plane_listen listen = { .address = p->address,
						     .port = p->published,
						     .is_udp = p->protocol == NETMAP_UDP,
						     .is_published = 1,
						     .is_relayed = i < RELAYED_MAX &&
								   p->only != IP_ONLY_V4 &&
								   relays_ipv6 };

		if (listen.is_relayed ||
		    (ip_is_set(p->address) && (!i || !ip_equal(p->address, p[-1].address))))
			add_plane_listen(r, listen, p->service);
	}
	d->ports_due = d->ports_due || has_listen_to_review(d, r);
}

static void name_closed_port(struct slice rules, const struct firewall_port *port,
			     enum problem_kind problem, const char *user, struct problems *problems)
{
	char name[16], subject[TEXT_MAX], command[TEXT_MAX];
	enum firewall_kind kind = firewall_closes(rules, port);
	struct slice zone = firewall_other_zone(rules, port);

	if (kind == FIREWALL_NONE)
		return;
	snprintf(name, sizeof(name), "%u/%s", port->number, port->protocol);
	snprintf(subject, sizeof(subject), "%s closes %s%s, which %s",
		 kind == FIREWALL_UFW ? "ufw" : "firewalld", port->number ? "port " : "VRRP",
		 port->number ? name : "", user);
	if (kind == FIREWALL_UFW)
		snprintf(command, sizeof(command), "ufw allow %s",
			 port->number ? name : "from PEER");
	else
		snprintf(command, sizeof(command),
			 "firewall-cmd --permanent%s%.*s --add-%s=%s; firewall-cmd --reload",
			 zone.len ? " --zone=" : "", SLICE_ARGS(zone),
			 port->number ? "port" : "protocol", port->number ? name : port->protocol);
	problems_set(problems, problem, subject, command);
}

/* Returns true if a plain or an encrypted network of this node has to reach other nodes. */
static bool has_network_of_kind(const struct data_plane *d, int is_encrypted)
{
	for (struct map_entry *e = map_first(&d->networks); e; e = map_next(e)) {
		const struct plane_network *n = e->value;

		if (n->bridge && n->is_encrypted == is_encrypted && d->nodes.node_count > 1)
			return true;
	}
	return false;
}

static bool has_own_tls_keys(const struct data_plane *d)
{
	for (uint32_t i = 0; d->nodes.node && i < d->nodes.node_count; i++) {
		if (strcmp(d->nodes.nodes[i].id, d->nodes.node) == 0)
			return d->nodes.nodes[i].has_tls_keys;
	}
	return false;
}

static void name_closed_routes(const struct data_plane *d, struct slice rules,
			       struct problems *problems)
{
	int has_traefik = has_traefik_record(d), has_keys = has_own_tls_keys(d);
	int is_public = has_public_ipv6(d);
	struct map asked; /* the ports that were checked already, since many routes share a port */

	map_init(&asked);
	for (struct map_entry *e = map_first(&d->records); e; e = map_next(e)) {
		const struct plane_record *r = e->value;

		for (uint32_t i = 0; i < r->listen_count && !r->is_unprobed; i++) {
			const struct plane_listen *l = &r->listens[i];
			const struct firewall_port port = { l->is_udp ? "udp" : "tcp", l->port, 0,
							    family_of_clients(d, l, is_public) };
			const uint16_t key[] = { l->port, l->is_udp, (uint16_t)port.family };
			const char *user =
				l->is_published ? "lb serves to IPv6 clients" : "lb serves";

			if ((l->is_published && (!l->is_relayed || port.family == IP_V4)) ||
			    (l->is_traefiks && has_traefik) || (l->needs_keys && !has_keys) ||
			    (ip_is_set(l->address) && !has_host_address(d, l->address)))
				continue;
			if (!map_set(&asked, (struct slice){ (const char *)key, sizeof(key) },
				     &asked))
				name_closed_port(rules, &port, PROBLEM_CLOSED_PORT, user, problems);
		}
	}
	map_done(&asked);
}

static bool is_address_of_node(const struct data_plane *d, struct ip address)
{
	for (uint32_t i = 0; i < d->nodes.node_count; i++) {
		if (ip_equal(netmap_main_address(&d->nodes.nodes[i]), address))
			return true;
	}
	return false;
}

/* All nodes read the records in the same order, so they report the same detail for an address. */
static void name_lacking_addresses(const struct data_plane *d, struct problems *problems)
{
	char address[IP_TEXT_MAX], detail[TEXT_MAX];
	int count = 0;

	for (struct map_entry *e = map_first(&d->records); e; e = map_next(e)) {
		const struct plane_record *r = e->value;

		for (uint32_t i = 0; i < r->listen_count && !r->is_unprobed && count < LACKING_MAX;
		     i++) {
			const struct plane_listen *l = &r->listens[i];

			if (!ip_is_set(l->address) || has_host_address(d, l->address) ||
			    is_address_of_node(d, l->address))
				continue;
			ip_format(l->address, address);
			if (problems_find(problems, PROBLEM_PORT_ADDRESS, address))
				continue;
			(void)snprintf(detail, sizeof(detail), "port %u of %s %s", l->port,
				       l->is_published ? "service" : "route",
				       l->user); /* it fits */
			problems_set(problems, PROBLEM_PORT_ADDRESS, address, detail);
			count++;
		}
	}
}

/* Returns true if this node reaches another one in that family. */
static bool has_peer_in(const struct data_plane *d, enum ip_family family)
{
	for (uint32_t i = 0; i < d->nodes.node_count; i++) {
		const struct ip path = netmap_path(&d->self, &d->nodes.nodes[i]);

		if (is_elsewhere(d, &d->nodes.nodes[i]) && ip_is_set(path) &&
		    ip_family(path) == family)
			return true;
	}
	return false;
}

static void name_closed_paths(const struct data_plane *d, struct slice rules, enum ip_family family,
			      struct problems *problems)
{
	if (has_network_of_kind(d, 0))
		name_closed_port(rules,
				 &(struct firewall_port){ "udp", data_plane_port(d), 1, family },
				 PROBLEM_CLOSED_VXLAN, "the swarm's networks need", problems);
	if (has_network_of_kind(d, 1))
		name_closed_port(rules, &(struct firewall_port){ "udp", TUNNEL_PORT, 1, family },
				 PROBLEM_CLOSED_TUNNEL, "encrypted networks need", problems);
}

void data_plane_closed_ports(struct data_plane *d, struct slice rules, struct problems *problems)
{
	static const enum problem_kind kinds[] = { PROBLEM_CLOSED_PORT, PROBLEM_CLOSED_VXLAN,
						   PROBLEM_CLOSED_TUNNEL, PROBLEM_CLOSED_VRRP,
						   PROBLEM_PORT_ADDRESS };

	d->ports_due = 0;
	for (size_t i = 0; i < sizeof(kinds) / sizeof(*kinds); i++)
		problems_clear(problems, kinds[i], NULL);
	name_lacking_addresses(d, problems);
	if (!rules.len)
		return;
	name_closed_routes(d, rules, problems);
	for (enum ip_family family = IP_V4; family < IP_FAMILIES; family++) {
		if (has_peer_in(d, family))
			name_closed_paths(d, rules, family, problems);
	}
	if (firewall_has_vrrp_user(rules))
		name_closed_port(rules, &(struct firewall_port){ "vrrp", 0, 1, IP_V4 },
				 PROBLEM_CLOSED_VRRP, "the floating address needs", problems);
}
