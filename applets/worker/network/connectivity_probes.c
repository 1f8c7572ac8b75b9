/* Implements connectivity_probes.h. A visit is all that one round probes of one service at one
 * node. The visit with an empty service id probes nothing, and notes that the node's gateway is
 * silent. */
#include "applets/worker/network/connectivity_probes.h"
#include <stdio.h>
#include <string.h>
#include "applets/lib/routes/labelled.h"
#include "applets/lib/routes/subjects.h"
#include "applets/worker/network/host.h"
#include "base/mem.h"
#include "applets/lib/net/device.h"

enum {
	DNS_PORT_OF_TASKS = 53,
	CLOSED_PORT = 1, /* a task's kernel refuses it */
	/* Source ports for DNS queries, reserved by IANA. Each query needs a port that conntrack
	 * has forgotten (30 s), because firewalls let known connections pass. */
	ASKING_PORT_FIRST = 225,
	ASKING_PORTS = 17,
	/* Unassigned source ports, for queries to this node's own dns. All gateways have the same
	 * address, so a query from a port that a peer has answered would be treated as a reply, and
	 * sent to that peer. */
	OWN_ASKING_PORT_FIRST = 288,
	/* source ports for TCP probes; above the range that Linux chooses from */
	CALLING_PORT_FIRST = 61000,
	CALLING_PORTS = 4096,
	PORTS_OF_VISIT = 4, /* only this many of a service's ports are probed */
	/* a port gets one probe for each task, but only one in total if it has more tasks than
	 * this */
	TASKS_OF_PORT = 8,
	VISIT_PROBES_MAX = 56,
	SUSPECTS_MAX = 32,
	/* the most services in one round; limited because even a service with nothing to probe
	 * takes time to parse */
	SERVICES_OF_ROUND = 64,
};

enum check_kind {
	CHECK_SILENT,
	CHECK_FORWARDED, /* decides whether the results for the visit's ports and routes are used */
	CHECK_PORT,
	CHECK_ROUTE,
	CHECK_BACKEND,
	CHECK_NETWORK,
	CHECK_NAME,
	CHECK_CALL,
};

struct round_check {
	struct round_check *next;
	enum check_kind kind;
	const char *what; /* for the problem's detail */
	bool is_encrypted;
	/* the check's probes; for a port, the last one goes straight to a task */
	uint32_t first, count;
};

struct round_visit {
	struct round_visit *next;
	const char *key, *service_id, *node_id;
	struct round_check *checks;
	/* a port could not be probed from here, so this visit must not report that no port
	 * listens */
	bool leaves_ports;
};

struct round_suspect {
	uint32_t rounds; /* consecutive rounds with this kind of problem */
	uint64_t seen; /* the number of the last round in which the problem was seen or kept */
	uint64_t probed; /* like `seen`, but ignoring rounds in which the probe was skipped */
	enum problem_kind kind;
	char subject[PROBLEM_SUBJECT_MAX], detail[PROBLEM_DETAIL_MAX];
};

struct round_planning {
	struct connectivity_probes *r;
	const struct data_plane *d;
	/* what this round already probes: the keys of visits, and "NETWORK-ID NODE-ID" for network
	 * checks */
	struct map done;
	struct round_visit *visit;
	const struct netmap_node *own, *node;
	uint32_t probes_end;
	bool has_traefik;
	const struct plane_network *ingress; /* NULL: no service uses it */
	const struct plane_network *caller_network; /* NULL: no task here can call a port */
	uint32_t caller;
};

void connectivity_probes_done(struct connectivity_probes *probes)
{
	map_done_with_values(&probes->suspects);
	problems_done(&probes->problems);
	arena_done(&probes->arena);
	memset(probes, 0, sizeof(*probes));
}

/* ---- planning ---- */

static bool is_first_in_round(struct round_planning *p, const char *key)
{
	return !map_set(&p->done, slice_of(key), p);
}

/* Adds a check with that many probes to the current visit (the probes of one service at one node).
 * Returns NULL if the visit has no room for them. */
static struct round_check *add_round_check(struct round_planning *p, enum check_kind kind,
					   uint32_t probes, const char *what)
{
	struct round_check *c, **end = &p->visit->checks;

	if (p->r->probe_count + probes > p->probes_end)
		return NULL;
	c = arena_new(&p->r->arena, sizeof(*c));
	*c = (struct round_check){ .kind = kind, .what = what, .first = p->r->probe_count };
	while (*end)
		end = &(*end)->next;
	*end = c;
	return c;
}

static void add_probe(struct connectivity_probes *probes, struct round_check *c,
		      enum probe_kind kind, struct ip address, uint16_t port)
{
	probes->probes[probes->probe_count++] =
		(struct connectivity_probe){ .kind = kind, .address = address, .port = port };
	c->count++;
}

static struct ip path_of_visit(const struct round_planning *p)
{
	return netmap_path(&p->d->self, p->node);
}

/* Returns the address at which this node reaches a port of the visited node, or an unset address.
 * `bound` is the address to which the port is bound. */
static struct ip find_round_address(const struct round_planning *p, struct ip bound)
{
	const struct ip path = path_of_visit(p);

	if (!ip_is_set(bound))
		return ip_family(path) == IP_V4 || p->d->nodes.is_ipv6_open ? path : IP_ANY_V4;
	if (ip_equal(bound, path) ||
	    (!is_elsewhere(p->d, p->node) && has_host_address(p->d, bound)))
		return bound;
	return IP_ANY_V4;
}

/* Makes the last probe a frame from a task here to the visited node. */
static void send_probe_as_task(struct round_planning *p, const struct plane_network *n,
			       uint32_t from, uint64_t from_port)
{
	struct connectivity_probe *probe = &p->r->probes[p->r->probe_count - 1];

	probe->link = n->vxlan[n->is_encrypted ? IP_V4 : ip_family(path_of_visit(p))];
	probe->vxlan_id = is_elsewhere(p->d, p->node) ? 0 : netmap_vxlan_id(n->subnet);
	probe->vxlan_port = n->is_encrypted ? TUNNEL_VXLAN_PORT : data_plane_port(p->d);
	probe->from = from;
	probe->from_port = (uint16_t)from_port;
	probe->from_mac = task_mac(from);
	probe->to_mac = gateway_mac(p->node->address, n->is_made_for_tunnel);
}

static bool is_silent_in_ingress(const struct round_planning *p, const struct netmap_node *node)
{
	return is_node_silent(p->d, node, p->ingress && p->ingress->is_encrypted);
}

/* Plans the probes of a published port. kind: CHECK_PORT to connect from this host, or CHECK_CALL
 * to connect from the address of the local task p->caller. */
static void plan_port_check(struct round_planning *p, const struct netmap_port *port,
			    enum check_kind kind)
{
	struct ip address = kind == CHECK_CALL ? ip_of_v4(p->caller_network->gateway) :
						 find_round_address(p, port->address);
	const struct netmap_backend *task = NULL;
	struct round_check *c;
	uint32_t probes = 0;

	if (!ip_only_allows(port->only, ip_family(address)))
		address = IP_ANY_V4;
	for (uint32_t i = 0; i < port->backend_count; i++) {
		const struct netmap_backend *b = &port->backends[i];

		if (b->closed || is_silent_in_ingress(p, b->node))
			continue;
		task = b;
		probes++;
	}
	probes = probes > TASKS_OF_PORT ? 1 : probes;
	p->visit->leaves_ports |= !ip_is_set(address);
	if (!task || !ip_is_set(address))
		return;
	c = add_round_check(p, kind, probes + 1,
			    arena_printf(&p->r->arena, "port %u of service %s", port->published,
					 port->service));
	if (!c)
		return;
	while (c->count < probes) {
		const uint64_t number = p->r->number * ROUND_PROBES_MAX + p->r->probe_count;

		add_probe(p->r, c, kind == CHECK_CALL ? PROBE_SYN : PROBE_CONNECT, address,
			  port->published);
		if (kind == CHECK_CALL)
			send_probe_as_task(p, p->caller_network, p->caller,
					   CALLING_PORT_FIRST + number % CALLING_PORTS);
	}
	add_probe(p->r, c, PROBE_CONNECT, ip_of_v4(task->address), task->port);
}

/* Plans a direct probe of one of a route's tasks, taking the tasks in turn. A probe of lb would not
 * show a task that does not listen, because lb accepts the connection and answers 502. */
static void plan_backend_check(struct round_planning *p, const struct netmap *map, uint16_t port)
{
	for (uint32_t i = 0; port && i < map->network_count; i++) {
		const struct netmap_network *network = &map->networks[i];
		const struct netmap_service *s = network->services;
		struct round_check *c;

		if (!network->ingress || !network->service_count || !find_overlay(p->d, network))
			continue;
		for (uint32_t k = 0; k < s->task_count; k++) {
			const struct netmap_task *t = &s->tasks[(p->r->number + k) % s->task_count];

			if (t->closed)
				continue;
			c = add_round_check(p, CHECK_BACKEND, 1,
					    arena_printf(&p->r->arena, "%u", port));
			if (c)
				add_probe(p->r, c, PROBE_CONNECT, ip_of_v4(t->address), port);
			return;
		}
	}
}

static void plan_listen_check(struct round_planning *p, const struct lb_route *route,
			      const struct lb_listen *at)
{
	struct ip address = find_round_address(p, at->address);
	char text[IP_TEXT_MAX];
	struct round_check *c;

	if (!ip_is_set(address) ||
	    (at->kind == LB_HTTPS && !p->node->has_tls_keys && route->set.passthrough <= 0) ||
	    !is_first_in_round(p, arena_printf(&p->r->arena, "at %s",
					       ip_format_port(address, at->port, text))))
		return;
	c = add_round_check(p, CHECK_ROUTE, 1, arena_printf(&p->r->arena, "%u", at->port));
	if (c)
		add_probe(p->r, c, PROBE_CONNECT, address, at->port);
}

static void plan_route_checks(struct round_planning *p, const struct netmap *map, const char *text)
{
	struct lb_route *route;

	if (route_parse(text, &route, NULL) < 0)
		return;
	if (!route_port(route, LB_UDP) &&
	    !(p->has_traefik && strstr(route->set.name, LABELLED_TRAEFIK))) {
		for (uint32_t i = 0; i < route->listen_count; i++)
			if (!subjects_spare_port(route, &route->listens[i]))
				plan_listen_check(p, route, &route->listens[i]);
		plan_backend_check(p, map, (uint16_t)route->set.port.value);
	}
	route_free(route);
}

static const struct netmap_task *find_open_task_on(const struct netmap_network *network,
						   const struct netmap_node *node)
{
	for (uint32_t i = 0; i < network->service_count; i++) {
		for (uint32_t k = 0; k < network->services[i].task_count; k++) {
			const struct netmap_task *t = &network->services[i].tasks[k];

			if (!t->closed && t->node && strcmp(t->node->id, node->id) == 0)
				return t;
		}
	}
	return NULL;
}

static void plan_network_check(struct round_planning *p, const struct netmap_network *network)
{
	const struct netmap_task *task = find_open_task_on(network, p->node);
	struct round_check *c;

	if (!task || !is_elsewhere(p->d, p->node) || !find_overlay(p->d, network) ||
	    is_node_silent(p->d, p->node, network->encrypted) ||
	    !is_first_in_round(p, arena_printf(&p->r->arena, "%s %s", network->id, p->node->id)))
		return;
	c = add_round_check(p, CHECK_NETWORK, 3, arena_printf(&p->r->arena, "%s", network->name));
	if (!c)
		return;
	c->is_encrypted = network->encrypted;
	/* The order of the three probes matters. The full-size datagram goes before the small one:
	 * a kernel answers only about one datagram a second with "port unreachable", and if the
	 * full one hits that limit, the small one gets no answer either. The TCP connection goes
	 * between them: the tunnel may send the full datagram and the next packet as one unit,
	 * which a firewall drops as a whole, and only TCP retransmits its packet. */
	add_probe(p->r, c, PROBE_FULL, ip_of_v4(task->address), CLOSED_PORT);
	add_probe(p->r, c, PROBE_CONNECT, ip_of_v4(task->address), CLOSED_PORT);
	add_probe(p->r, c, PROBE_SMALL, ip_of_v4(task->address), CLOSED_PORT);
}

static const struct netmap_node *find_round_node(const struct data_plane *d, const char *id)
{
	for (uint32_t i = 0; id && i < d->nodes.node_count; i++) {
		if (d->nodes.nodes[i].address && strcmp(d->nodes.nodes[i].id, id) == 0)
			return &d->nodes.nodes[i];
	}
	return NULL;
}

/* Plans a DNS query to the probed node. The answer returns to a task, so the service needs a task
 * on both nodes. */
static void plan_name_check(struct round_planning *p, const struct netmap_network *network)
{
	const struct netmap_task *asker = find_open_task_on(network, p->own);
	const struct plane_network *overlay = find_overlay(p->d, network);
	struct round_check *c;

	if (!asker || !overlay || network->ingress || !find_open_task_on(network, p->node) ||
	    is_node_silent(p->d, p->node, network->encrypted) ||
	    !is_first_in_round(p, arena_printf(&p->r->arena, "dns %s", p->node->id)))
		return;
	c = add_round_check(p, CHECK_NAME, 1, arena_printf(&p->r->arena, "%s", network->name));
	if (!c)
		return;
	add_probe(p->r, c, PROBE_NAME, ip_of_v4(network->gateway), DNS_PORT_OF_TASKS);
	const uint64_t first_port = p->node == p->own ? OWN_ASKING_PORT_FIRST : ASKING_PORT_FIRST;

	send_probe_as_task(p, overlay, asker->address, first_port + p->r->number % ASKING_PORTS);
}

static bool begin_round_visit(struct round_planning *p, const char *service_id,
			      const struct netmap_node *node)
{
	struct connectivity_probes *probes = p->r;
	const char *key = arena_printf(&probes->arena, "%s %s", service_id, node->id);

	if (!is_first_in_round(p, key))
		return false;
	p->visit = arena_new(&probes->arena, sizeof(*p->visit));
	*p->visit =
		(struct round_visit){ .next = probes->visits,
				      .key = key,
				      .service_id = arena_printf(&probes->arena, "%s", service_id),
				      .node_id = arena_printf(&probes->arena, "%s", node->id) };
	probes->visits = p->visit;
	p->node = node;
	p->probes_end = probes->probe_count + VISIT_PROBES_MAX;
	return true;
}

/* Returns true if the node has reported that it is behind NAT. Only a node that runs the tunnel
 * reports that. */
static bool is_node_behind_nat(const struct netmap_node *node)
{
	return node->key && strchr(node->key, '@');
}

/* Returns true if plain VXLAN reaches the node. If either node is behind NAT, only encrypted
 * networks work between them. */
static bool has_plain_path(const struct round_planning *p, const struct netmap_node *node)
{
	return !is_node_behind_nat(node) && !is_node_behind_nat(p->own);
}

/* Returns true if the service has a port that only this node can probe. */
static bool has_local_port(const struct data_plane *d, const struct netmap *map)
{
	for (uint32_t i = 0; i < map->port_count && i < PORTS_OF_VISIT; i++) {
		const struct netmap_port *port = &map->ports[i];

		if (port->protocol == NETMAP_TCP && ip_is_set(port->address) &&
		    !ip_equal(port->address, netmap_main_address(&d->self)) &&
		    has_host_address(d, port->address))
			return true;
	}
	return false;
}

static bool should_probe_ports(const struct round_planning *p, const struct netmap *map,
			       const struct netmap_node *node)
{
	if (node == p->own) /* other nodes normally probe this node's ports */
		return p->d->nodes.node_count == 1 || has_local_port(p->d, map);
	/* the node is silent altogether, which is reported instead */
	if (is_silent_in_ingress(p, node))
		return false;
	/* Skip a node that has no address outside the tunnel. */
	if (netmap_is_in_tunnel(ip_v4(netmap_path(&p->d->self, node))))
		return false;
	return has_plain_path(p, node) || (p->ingress && p->ingress->is_encrypted);
}

/* A cloud's NAT forwards all ports to its host, and an office router forwards none. A probe of the
 * cluster port, which has the same number as the tunnel's port, tells the two apart. */
static void plan_forwarded_check(struct round_planning *p)
{
	struct round_check *c = add_round_check(p, CHECK_FORWARDED, 1, "");

	if (c)
		add_probe(p->r, c, PROBE_CONNECT, path_of_visit(p), TUNNEL_PORT);
}

static void plan_network_checks(struct round_planning *p, const struct netmap *map)
{
	/* A plain network does not reach a node behind NAT, which is no fault. */
	const bool reaches_plainly = p->node == p->own || has_plain_path(p, p->node);

	for (uint32_t i = 0; i < map->network_count; i++) {
		if (!reaches_plainly && !map->networks[i].encrypted)
			continue;
		plan_network_check(p, &map->networks[i]);
		plan_name_check(p, &map->networks[i]);
	}
}

/* Plans the probes of the service's published TCP ports at the visited node. from_host: this host
 * itself connects to the ports, as a client would. */
static void plan_port_checks(struct round_planning *p, const struct netmap *map, bool from_host)
{
	/* A node connects to its own ports from the address of one of its tasks. */
	const bool from_task = p->node == p->own && p->caller_network;

	for (uint32_t i = 0; i < map->port_count && i < PORTS_OF_VISIT; i++) {
		const struct netmap_port *port = &map->ports[i];

		if (port->protocol != NETMAP_TCP)
			continue;
		if (from_host)
			plan_port_check(p, port, CHECK_PORT);
		/* A task connects to its gateway, where only ports bound to all addresses are
		 * open. */
		if (from_task && !ip_is_set(port->address))
			plan_port_check(p, port, CHECK_CALL);
	}
}

static void plan_service_visit(struct round_planning *p, const struct netmap *map,
			       const struct netmap_node *node)
{
	const bool is_public = map->port_count || map->route_count;
	const bool from_host = is_public && should_probe_ports(p, map, node);

	if (map->is_unprobed)
		return;
	/* This batch has no room for all probes of one service at one node. */
	if (p->r->probe_count + VISIT_PROBES_MAX > ROUND_PROBES_MAX)
		return;
	/* Skip the service at this node if this batch already probes it, because it failed
	 * earlier. */
	if (!begin_round_visit(p, map->id, node))
		return;
	plan_network_checks(p, map);
	if (from_host && node != p->own && is_node_behind_nat(node))
		plan_forwarded_check(p);
	plan_port_checks(p, map, from_host);
	for (uint32_t i = 0; from_host && i < map->route_count; i++)
		plan_route_checks(p, map, map->routes[i]);
}

static void plan_record_visits(struct round_planning *p, const struct plane_record *record,
			       const struct netmap_node *const *nodes, uint32_t count)
{
	struct netmap map;
	struct arena a;

	arena_init(&a);
	if (record->bytes && *record->id &&
	    netmap_parse(&a, (struct slice){ record->text, record->bytes }, &map, NULL) == 0) {
		for (uint32_t i = 0; i < count; i++)
			plan_service_visit(p, &map, nodes[i]);
	}
	arena_done(&a);
}

/* Chooses a local task from whose address the node connects to its own ports. Prefers a network
 * other than ingress, because such a connection passes more rules. In ingress, the packet cannot
 * leave by the device by which it entered. */
static void choose_round_caller(struct round_planning *p)
{
	for (struct map_entry *e = map_first(&p->d->records); e && !p->d->no_vips;
	     e = map_next(e)) {
		const struct plane_record *r = e->value;

		for (uint32_t i = 0; i < r->member_count && !r->is_unprobed; i++) {
			const struct member *m = &r->members[i];
			const struct plane_network *n = m->network;

			if (m->node != p->d->own || !m->open_address || !n->bridge ||
			    n->is_internal || (n->is_ingress && p->d->nodes.node_count > 1))
				continue;
			p->caller_network = n;
			p->caller = m->open_address;
			if (!n->is_ingress)
				return;
		}
	}
}

/* Asks the two nodes that probe this one to do so now. Only other nodes can see what this host's
 * rules do to their packets. */
static void plan_invitations(struct round_planning *p)
{
	const struct netmap *all = &p->d->nodes;
	const size_t at = (size_t)(p->own - all->nodes) + all->node_count;

	for (struct map_entry *e = map_first(&p->d->networks); e; e = map_next(e)) {
		const struct plane_network *n = e->value;

		if (!n->bridge || (p->r->probe_count >= ROUND_PROBES_FRESH && !n->is_ingress))
			continue;
		for (size_t i = 1;
		     i <= 2 && i < all->node_count && p->r->probe_count < VISIT_PROBES_MAX; i++) {
			const uint32_t node = all->nodes[(at - i) % all->node_count].address;

			p->r->probes[p->r->probe_count++] = (struct connectivity_probe){
				.kind = PROBE_INVITE,
				.link = n->bridge,
				.to_mac = gateway_mac(node, n->is_made_for_tunnel)
			};
		}
	}
}

static uint32_t rounds_to_report(const struct round_suspect *s)
{
	return s->kind == PROBLEM_NOT_LISTENING ? ROUNDS_TO_LISTEN : ROUNDS_TO_CONFIRM;
}

static void plan_silent_visit(struct round_planning *p, const struct netmap_node *node)
{
	for (int is_encrypted = 0; is_encrypted <= 1; is_encrypted++) {
		if (!is_node_silent(p->d, node, is_encrypted))
			continue;
		if (!is_encrypted && !has_plain_path(p, node))
			continue;
		if (begin_round_visit(p, "", node))
			add_round_check(p, CHECK_SILENT, 0, "")->is_encrypted = is_encrypted;
		return;
	}
}

static void plan_silent_visits(struct round_planning *p)
{
	const struct netmap *all = &p->d->nodes;

	for (uint32_t i = 0; p->d->silent.len && i < all->node_count; i++)
		plan_silent_visit(p, &all->nodes[i]);
}

static void plan_suspect_visits(struct round_planning *p)
{
	for (struct map_entry *e = map_first(&p->r->suspects); e; e = map_next(e)) {
		struct slice node_id = e->key;
		const struct plane_record *record =
			map_get(&p->d->records, slice_cut(&node_id, ' '));
		const struct netmap_node *node = find_round_node(p->d, node_id.data);
		struct round_suspect *s = e->value;
		const bool rests =
			!p->r->pace.is_passing && s->rounds > rounds_to_report(s) &&
			p->r->number <=
				s->probed + pace_fault_rest(p->d, s->rounds - rounds_to_report(s));

		if (record && node && !rests &&
		    p->r->probe_count < ROUND_PROBES_MAX - 2 * VISIT_PROBES_MAX)
			plan_record_visits(p, record, &node, 1);
		else if (record && node && *record->id)
			s->seen = p->r->number; /* keep the suspect, although this round skips it */
	}
}

/* Returns how many nodes it has chosen: up to two peers, and this node. */
static uint32_t choose_round_peers(const struct round_planning *p, const struct netmap_node **peers)
{
	const struct netmap *all = &p->d->nodes;
	uint32_t count = 0, others = all->node_count - 1;
	uint32_t at = (uint32_t)(p->own - all->nodes);

	peers[0] = &all->nodes[(at + 1) % all->node_count];
	count += is_elsewhere(p->d, peers[0]) != 0;
	if (others > 1) {
		peers[count] =
			&all->nodes[(at + 2 + p->r->pace.turn % (others - 1)) % all->node_count];
		count += is_elsewhere(p->d, peers[count]) != 0;
	}
	peers[count] = p->own;
	return count + 1;
}

static void plan_fresh_visits(struct round_planning *p)
{
	struct connectivity_probes *probes = p->r;
	struct map_entry *e = map_from(&p->d->records, slice_of(probes->next_service));
	const uint32_t end = probes->probe_count + ROUND_PROBES_FRESH;
	const struct netmap_node *peers[3];
	const uint32_t count = choose_round_peers(p, peers);

	for (size_t n = 0; e && n < SERVICES_OF_ROUND && probes->probe_count < end;
	     e = map_next(e)) {
		const struct plane_record *record = e->value;

		if (record->change <= probes->pace.since)
			continue;
		plan_record_visits(p, record, peers, count);
		n++;
	}
	(void)snprintf(probes->next_service, sizeof(probes->next_service), "%s",
		       e ? e->key.data : "");
	probes->pace.probes += probes->probe_count;
	if (!e)
		pace_end_pass(&probes->pace, p->d, p->own);
}

static const struct plane_network *find_round_ingress(const struct data_plane *d)
{
	for (struct map_entry *e = map_first(&d->networks); e; e = map_next(e)) {
		const struct plane_network *n = e->value;

		if (n->is_ingress)
			return n;
	}
	return NULL;
}

void connectivity_probes_plan(struct connectivity_probes *probes, const struct data_plane *d)
{
	struct round_planning p = { .r = probes, .d = d };

	arena_done(&probes->arena);
	probes->visits = NULL;
	probes->probe_count = 0;
	probes->number++;
	p.own = find_round_node(d, d->nodes.node);
	if (!d->known || d->leaving || !p.own)
		return;
	if (pace_begin_round(&probes->pace, d, p.own))
		plan_invitations(&p);
	choose_round_caller(&p);
	p.ingress = find_round_ingress(d);
	p.has_traefik = has_traefik_record(d);
	plan_silent_visits(&p);
	plan_suspect_visits(&p);
	if (probes->pace.is_passing)
		plan_fresh_visits(&p);
	map_done(&p.done);
}

bool connectivity_probes_choose_subnet(const struct data_plane *d, uint32_t turn,
				       struct ip_subnet *out)
{
	uint32_t count = 0;

	for (struct map_entry *e = map_first(&d->networks); e; e = map_next(e))
		count += ((const struct plane_network *)e->value)->bridge != 0;
	uint32_t skipped = count ? turn % count : 0;

	for (struct map_entry *e = map_first(&d->networks); e; e = map_next(e)) {
		const struct plane_network *n = e->value;

		if (n->bridge && skipped-- == 0) {
			*out = (struct ip_subnet){ ip_of_v4(n->subnet), n->subnet_bits };
			return true;
		}
	}
	return false;
}

/* ---- judging ---- */

struct round_finding {
	enum problem_kind kind; /* PROBLEM_KINDS if there is no problem */
	const char *detail;
};

static uint32_t count_outcomes(const struct connectivity_probe *probes, uint32_t count,
			       enum probe_outcome outcome)
{
	uint32_t found = 0;

	for (uint32_t i = 0; i < count; i++)
		found += probes[i].outcome == outcome;
	return found;
}

static bool has_probe_failed(const struct connectivity_probe *probe)
{
	return probe->outcome == PROBE_UNANSWERED || probe->outcome == PROBE_REJECTED;
}

/* Evaluates the probes of a published port. A TCP reset is blamed on the task, unless a task
 * accepts the probe that was sent to it directly. */
static struct round_finding judge_port_check(struct connectivity_probes *r,
					     const struct round_check *c)
{
	const struct connectivity_probe *probes = &r->probes[c->first];
	uint32_t count = c->count - 1, lost = count_outcomes(probes, count, PROBE_UNANSWERED);
	uint32_t rejected = count_outcomes(probes, count, PROBE_REJECTED);

	if (count_outcomes(probes, count, PROBE_REFUSED) == count) {
		if (probes[count].outcome != PROBE_ACCEPTED)
			return (struct round_finding){ PROBLEM_NOT_LISTENING,
						       arena_printf(&r->arena, "%u",
								    probes[count].port) };
		rejected = count;
	}
	if (!lost && !rejected)
		return (struct round_finding){ PROBLEM_KINDS, NULL };
	return (struct round_finding){ PROBLEM_PORT_UNREACHED,
				       arena_printf(&r->arena, "%s: %s connections %s", c->what,
						    lost + rejected < count ? "some" : "its",
						    lost ? "get no answer" : "are rejected") };
}

static struct round_finding judge_round_check(struct connectivity_probes *r,
					      const struct round_check *c)
{
	const struct connectivity_probe *probes = &r->probes[c->first];

	switch (c->kind) {
	case CHECK_SILENT:
		return (struct round_finding){ c->is_encrypted ? PROBLEM_ENCRYPTED : PROBLEM_UDP,
					       NULL };
	case CHECK_FORWARDED:
		break;
	case CHECK_PORT:
		return judge_port_check(r, c);
	/* a refused connection is not reported here: that node's lb reports why it does not
	 * listen */
	case CHECK_ROUTE:
		if (has_probe_failed(probes))
			return (struct round_finding){ PROBLEM_ROUTE_UNREACHED, c->what };
		break;
	case CHECK_BACKEND:
		if (probes->outcome == PROBE_REFUSED)
			return (struct round_finding){ PROBLEM_NOT_LISTENING, c->what };
		break;
	case CHECK_NAME:
		if (has_probe_failed(probes))
			return (struct round_finding){ PROBLEM_DNS_UNREACHED, c->what };
		break;
	/* our firewall rules drop the first refusal, so report silence only if the direct probe
	 * shows that the task listens */
	case CHECK_CALL:
		if (count_outcomes(probes, c->count, PROBE_UNANSWERED) == c->count - 1 &&
		    probes[c->count - 1].outcome == PROBE_ACCEPTED)
			return (struct round_finding){
				PROBLEM_PORT_UNREACHED,
				arena_printf(&r->arena, "%s: its tasks' connections get no answer",
					     c->what)
			};
		break;
	case CHECK_NETWORK:
		if (has_probe_failed(&probes[1]) && has_probe_failed(&probes[2]))
			return (struct round_finding){ PROBLEM_NETWORK_UNREACHED, c->what };
		if (probes[0].outcome == PROBE_UNANSWERED && probes[2].outcome == PROBE_REFUSED)
			return (struct round_finding){ PROBLEM_FULL_UNREACHED, NULL };
		break;
	}
	return (struct round_finding){ PROBLEM_KINDS, NULL };
}

/* Returns the first problem in the probes of one service at one node. Services may publish unused
 * ports, so one listening port is enough. */
static struct round_finding judge_round_visit(struct connectivity_probes *probes,
					      const struct round_visit *v)
{
	struct round_finding deaf_port = { PROBLEM_KINDS, NULL }, deaf_route = deaf_port;
	bool listens = v->leaves_ports;

	for (const struct round_check *c = v->checks; c; c = c->next) {
		if (c->kind == CHECK_FORWARDED &&
		    probes->probes[c->first].outcome != PROBE_ACCEPTED)
			break;
		struct round_finding finding = judge_round_check(probes, c);
		struct round_finding *deaf = c->kind == CHECK_PORT ? &deaf_port : &deaf_route;

		if (finding.kind != PROBLEM_KINDS && finding.kind != PROBLEM_NOT_LISTENING)
			return finding;
		if (finding.kind == PROBLEM_NOT_LISTENING && !deaf->detail)
			*deaf = finding;
		listens |= c->kind == CHECK_PORT && finding.kind == PROBLEM_KINDS;
	}
	return deaf_route.detail || listens ? deaf_route : deaf_port;
}

static void note_round_finding(struct connectivity_probes *probes, const struct round_visit *v,
			       struct round_finding finding)
{
	struct round_suspect *s = map_get(&probes->suspects, slice_of(v->key));
	bool is_of_service = finding.kind == PROBLEM_NOT_LISTENING;

	/* Services that do not listen may fill only a quarter of the table of failures, which
	 * leaves room for network problems. */
	if (!s && probes->suspects.count < (is_of_service ? SUSPECTS_MAX / 4 : SUSPECTS_MAX)) {
		s = mem_new(sizeof(*s));
		map_set(&probes->suspects, slice_of(v->key), s);
	}
	if (!s)
		return;
	s->rounds = (s->kind == PROBLEM_NOT_LISTENING) == is_of_service ? s->rounds + 1 : 1;
	s->kind = finding.kind;
	s->seen = s->probed = probes->number;
	(void)snprintf(s->subject, sizeof(s->subject), "%s",
		       is_of_service ? v->service_id : v->node_id); /* an id fits */
	(void)snprintf(s->detail, sizeof(s->detail), "%s", finding.detail ? finding.detail : "");
}

void connectivity_probes_judge(struct connectivity_probes *probes)
{
	struct map_entry *e;
	struct problems found = { .changes = 0 };

	for (const struct round_visit *v = probes->visits; v; v = v->next) {
		struct round_finding finding = judge_round_visit(probes, v);

		if (finding.kind != PROBLEM_KINDS)
			note_round_finding(probes, v, finding);
	}
	for (e = map_first(&probes->suspects); e;) {
		const struct round_suspect *s = e->value;
		struct slice key = slice_of(arena_str(&probes->arena, e->key));

		if (s->seen != probes->number) {
			mem_free(map_remove(&probes->suspects, key));
			e = map_from(&probes->suspects, key);
			continue;
		}
		if (s->rounds >= rounds_to_report(s) && !problems_find(&found, s->kind, s->subject))
			problems_set(&found, s->kind, s->subject, s->detail);
		e = map_next(e);
	}
	problems_done(&probes->problems);
	probes->problems = found;
}
