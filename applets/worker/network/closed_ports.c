/* Names the ports that this node needs and its firewall closes. Published ports are not among them:
 * their packets are forwarded, and never meet the rules for the host's own ports. */
#include "applets/worker/network/private.h"
#include <stdio.h>
#include <string.h>
#include "applets/spec/route.h"
#include "base/mem.h"
#include "net/firewall.h"

enum { LOOPBACK = 127, TEXT_MAX = 160 };

void closed_ports_record(struct data_plane *d, struct plane_record *r, const struct netmap *map)
{
	struct lb_route *route;

	d->ports_due |= r->listen_count || map->route_count;
	r->listen_count = 0;
	for (uint32_t i = 0; i < map->route_count; i++) {
		if (route_parse(map->routes[i], &route, NULL) < 0)
			continue;
		r->listens = mem_resize(r->listens, (r->listen_count + route->listen_count + 1) *
							    sizeof(*r->listens));
		for (uint32_t k = 0; k < route->listen_count; k++) {
			if (route->listens[k].address >> 24 != LOOPBACK)
				r->listens[r->listen_count++] = route->listens[k];
		}
		route_free(route);
	}
}

static void name_closed_port(struct slice rules, const struct firewall_port *port, const char *user,
			     struct problems *problems)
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
	problems_set(problems, PROBLEM_CLOSED_PORT, subject, command);
}

/* Returns 1 if a plain or an encrypted network of this node has to reach other nodes. */
static int has_network_of_kind(const struct data_plane *d, int is_encrypted)
{
	for (struct map_entry *e = map_first(&d->networks); e; e = map_next(e)) {
		const struct plane_network *n = e->value;

		if (n->bridge && n->is_encrypted == is_encrypted && d->nodes.node_count > 1)
			return 1;
	}
	return 0;
}

void data_plane_closed_ports(struct data_plane *d, struct slice rules, struct problems *problems)
{
	struct map asked; /* many routes have the same port */

	d->ports_due = 0;
	problems_clear(problems, PROBLEM_CLOSED_PORT, NULL);
	if (!rules.len)
		return;
	map_init(&asked);
	for (struct map_entry *e = map_first(&d->records); e; e = map_next(e)) {
		const struct plane_record *r = e->value;

		for (uint32_t i = 0; i < r->listen_count; i++) {
			const uint16_t key[] = { r->listens[i].port, r->listens[i].kind == LB_UDP };

			if (!map_set(&asked, (struct slice){ (const char *)key, sizeof(key) }, d))
				name_closed_port(rules,
						 &(struct firewall_port){ key[1] ? "udp" : "tcp",
									  key[0], 0 },
						 "lb serves", problems);
		}
	}
	map_done(&asked);
	if (has_network_of_kind(d, 0))
		name_closed_port(rules, &(struct firewall_port){ "udp", data_plane_port(d), 1 },
				 "the swarm's networks need", problems);
	if (has_network_of_kind(d, 1))
		name_closed_port(rules, &(struct firewall_port){ "udp", TUNNEL_PORT, 1 },
				 "encrypted networks need", problems);
	if (firewall_has_vrrp_user(rules))
		name_closed_port(rules, &(struct firewall_port){ "vrrp", 0, 1 },
				 "the floating address needs", problems);
}
