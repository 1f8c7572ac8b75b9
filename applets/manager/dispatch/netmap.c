/*
 * Keeps the records of the netmap: the backends of published ports, and the members of each
 * network. Implements the netmap part of netmap.h.
 *
 * A record is computed again only after a change of its service, of one of its tasks, or of the
 * address or state of a node that runs one. The records form a list by the time of their last
 * change, so that each session gets only the records that changed after its last message.
 */
#include "applets/lib/net/netmap.h"
#include "applets/lib/routes/keyring.h"
#include "applets/manager/dispatch/netmap.h"
#include "applets/manager/dispatch/guest_names.h"
#include "applets/manager/dispatch/removed_service.h"
#include "applets/manager/dispatch/request_spaces.h"
#include "applets/manager/dispatch/task_names.h"
#include "applets/manager/network/allocate.h"
#include "applets/manager/network/client_network.h"
#include "applets/manager/pass/service_pass.h"
#include "applets/manager/pass/confinement.h"
#include "applets/manager/state/routing.h"
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "base/map.h"
#include "base/mem.h"
#include "applets/lib/model/container_state.h"
#include "applets/lib/model/encryption.h"
#include "applets/lib/model/older.h"
#include "applets/lib/model/interface.h"
#include "applets/lib/model/payload.h"
#include "applets/lib/model/session.h"
#include "applets/lib/model/share.h"

/* Room for one port with thousands of backends, or some with fewer. */
enum {
	RECORD_TEXT_MAX = 4 * 1024 * 1024,
	/* Bytes for each task, without its names, in one network; behind one port. */
	NETWORK_TASK_BYTES = 145, BACKEND_BYTES = 105,
	RECORDS_PER_RUN = 100,	/* at about 10 us each */
};

struct known_node {
	uint32_t address;	/* 0 = not known yet, or another node has it */
	int state;		/* enum node_state */
	uint32_t zone;		/* route_hash */
	uint32_t second_ipv4;
	struct ip ipv6;
	int has_no_way_back;	/* its tasks get NETMAP_NO_WAY_BACK */
};

/* How well a task would serve. Only a task that restarts in place serves without health. */
enum fitness {
	FIT_NOT,
	FIT_PAUSED,
	FIT_NEW,	/* it has never been healthy */
	FIT_AILING,	/* it has been healthy, or belongs to the version that an update replaces */
	FIT_WELL,
};

/* One record while it is computed. */
struct derivation {
	const struct state *state;
	const struct map *known;	/* node id -> struct known_node */
	struct arena *arena;
	struct netmap map;
	struct map nodes;	/* node id -> its struct netmap_node */
	uint32_t task_count;	/* of the service */
	struct guest_names guests;	/* in the network of its tasks */
	const char *first_name;		/* of task_names_of_first */
	int has_ready;		/* a task runs on a ready node, and is not stopping */
	enum fitness best;	/* of the tasks on nodes that are not down */
	uint64_t spec_version;	/* of the service */
};

/* Returns the task's address in the ingress network or, if it has none there, its first address. */
static int task_address(const struct task *t, const char *ingress_id, uint32_t *address)
{
	const struct list *has = &t->networks_attachments;
	int err = ERR_NOT_FOUND;

	for (uint32_t i = 0; i < has->count; i++) {
		const struct network_attachment *n = LIST_AT(has, struct network_attachment, i);
		struct slice rest;

		if (n->addresses.count == 0)
			continue;
		rest = slice_of(n->addresses.items[0]);
		if (ingress_id && strcmp(n->network.id, ingress_id) == 0)
			return ipv4_parse(slice_cut(&rest, '/'), address);
		if (err < 0)
			err = ipv4_parse(slice_cut(&rest, '/'), address);
	}
	return err;
}

/* Returns the node's entry in the record, added if necessary. */
static struct netmap_node *netmap_node_of(struct derivation *d, const struct node *node)
{
	const struct known_node *known;
	struct netmap_node *to = map_get(&d->nodes, slice_of(node->meta.id));

	if (to)
		return to;
	known = map_get(d->known, slice_of(node->meta.id));
	to = &d->map.nodes[d->map.node_count++];
	to->id = node->meta.id;
	if (known) {
		to->address = known->address;
		to->ipv6 = known->ipv6;
		to->second_ipv4 = known->second_ipv4;
	}
	to->zone = settings_of_node(&node->spec).zone;
	map_set(&d->nodes, slice_of(to->id), to);
	return to;
}

/* Returns 1 if other nodes must not connect to the task through its node's lb. */
static int is_closed_to_others(const struct task *t, const struct node *node)
{
	return node->status.state == NODE_DOWN ||
	       (t->status.causes & CAUSE_PORT_CLOSED);
}

static enum fitness fitness_of(const struct derivation *d, const struct task *t)
{
	if (!task_is_active(t))
		return FIT_NOT;
	if (in_place_is_well(t))
		return FIT_WELL;
	if (!container_state_is_up(t))
		return FIT_NOT;
	if (t->status.run->activity == ACTIVITY_PAUSED)
		return FIT_PAUSED;
	return t->running_at || t->spec_version != d->spec_version ? FIT_AILING : FIT_NEW;
}

/* Returns 1 if the worker expects the task to end, or its engine does not answer, or a
 * guest that may serve at its address is missing. */
static int may_be_stopping(const struct derivation *d, const struct task *t,
			   const struct node *node)
{
	return (node->status.state == NODE_DISCONNECTED && !node_is_refused(node)) ||
	       !guest_names_all_run(&d->guests, t) ||
	       (t->status.causes & CAUSE_STOPPING) ||
	       (in_place_is_pending(t) && t->wish->kind != DESIRED_START);
}

/* Returns 1 if the task should get new connections: if no task is fitter, and a stopping task only
 * without a ready task. */
static int is_open_task(const struct derivation *d, const struct task *t, const struct node *node)
{
	const enum fitness fitness = fitness_of(d, t);

	return fitness != FIT_NOT && fitness >= d->best &&
	       !(d->has_ready && may_be_stopping(d, t, node));
}

static void add_backends(struct netmap_port *port, struct derivation *d,
			 const struct service *service, const struct port_config *config)
{
	const struct state *s = d->state;
	const struct network *ingress = ingress_network(s);
	struct state_tasks it;

	port->backends = arena_array(d->arena, d->task_count, sizeof(*port->backends));
	for (const struct task *t = state_service_tasks(s, service->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		struct netmap_backend *b = &port->backends[port->backend_count];
		const struct node *node = t->node_id ? state_node(s, t->node_id) : NULL;

		if (!node || !is_open_task(d, t, node) ||
		    port->backend_count == NETMAP_BACKENDS_MAX ||
		    task_address(t, ingress ? ingress->meta.id : NULL, &b->address) < 0)
			continue;
		b->node = netmap_node_of(d, node);
		b->task = t->meta.id;
		b->port = (uint16_t)config->target_port;
		b->closed = (uint8_t)is_closed_to_others(t, node);
		port->backend_count++;
	}
}

/* Removes duplicates: a spec may list a port twice. */
static void drop_doubles(struct netmap *map)
{
	uint32_t n = 0;

	for (uint32_t i = 0; i < map->port_count; i++) {
		if (n == 0 || netmap_compare_ports(&map->ports[n - 1], &map->ports[i]) != 0)
			map->ports[n++] = map->ports[i];
	}
	map->port_count = n;
}

static void add_published_ports(struct derivation *d, const struct service *service)
{
	const struct list *ports = &service->endpoint.ports;
	struct netmap *map = &d->map;

	map->ports = arena_array(d->arena, ports->count, sizeof(*map->ports));
	for (uint32_t i = 0; i < ports->count; i++) {
		const struct port_config *p = LIST_AT(ports, struct port_config, i);
		struct netmap_port *port = &map->ports[map->port_count];

		if (p->publish_mode != PUBLISH_INGRESS || p->published_port == 0 ||
		    p->protocol == PROTOCOL_SCTP || map->port_count == NETMAP_PORTS_MAX ||
		    (p->host_ip && ip_parse(slice_of(p->host_ip), &port->address) < 0))
			continue;
		port->protocol = p->protocol == PROTOCOL_UDP ? NETMAP_UDP : NETMAP_TCP;
		port->published = (uint16_t)p->published_port;
		port->only = (enum ip_only)p->host_family;
		port->service = service->spec.name;
		port->target = (uint16_t)p->target_port;
		add_backends(port, d, service, p);
		map->port_count++;
	}
	if (map->port_count)
		qsort(map->ports, map->port_count, sizeof(*map->ports), netmap_compare_ports);
	drop_doubles(map);
}

/* ---- networks ---- */

static void read_network(struct netmap_network *to, const struct network *from,
			 const struct cluster *cluster)
{
	const struct ipam_config *config = from->spec.ipam.config.count ?
		LIST_AT(&from->spec.ipam.config, struct ipam_config, 0) : NULL;
	struct slice gateway = slice_of(config ? config->gateway : NULL);

	if (from->spec.enable_ipv6 && from->spec.ipam.config.count > 1)
		(void)ipv6_parse_subnet(slice_of(config[1].subnet), &to->ipv6);	/* it is valid */
	to->id = from->meta.id;
	to->name = from->spec.name;
	to->internal = (uint8_t)from->spec.internal;
	to->encrypted = encryption_covers(cluster, from);
	to->is_made_for_tunnel = encryption_made_for_tunnel(from);
	to->mtu = network_mtu(&from->spec);
	to->ingress = (uint8_t)from->spec.ingress;
	if (config && ipv4_parse_subnet(slice_of(config->subnet), &to->subnet,
					&to->subnet_bits) == 0)
		(void)ipv4_parse(slice_cut(&gateway, '/'), &to->gateway);	/* 0 = none */
}

static void add_service_ports(struct derivation *d, const struct service *service,
			      struct netmap_service *to)
{
	const struct list *ports = &service->endpoint.ports;

	to->ports = arena_array(d->arena, ports->count, sizeof(*to->ports));
	for (uint32_t i = 0; i < ports->count; i++) {
		const struct port_config *p = LIST_AT(ports, struct port_config, i);

		if (p->protocol == PROTOCOL_SCTP || !p->target_port)
			continue;
		to->ports[to->port_count++] = (struct netmap_service_port){
			p->name && *p->name ? p->name : NULL,
			p->protocol == PROTOCOL_UDP ? NETMAP_UDP : NETMAP_TCP,
			(uint16_t)p->target_port,
		};
	}
}

/* Returns the service's entry in this network, added if necessary; NULL if the network is no
 * overlay, like the host's. */
static struct netmap_service *service_in(struct derivation *d, const struct service *service,
					 const char *network_id)
{
	const struct network *from = state_network(d->state, network_id);
	struct netmap *map = &d->map;
	struct netmap_network to = { 0 };

	for (uint32_t i = 0; i < map->network_count; i++) {
		if (strcmp(map->networks[i].id, network_id) == 0)
			return map->networks[i].services;
	}
	if (from && !interface_is_direct_driver(from->spec.driver))
		read_network(&to, from, state_cluster(d->state));
	if (!to.subnet_bits)
		return NULL;
	to.services = arena_array(d->arena, 1, sizeof(*to.services));
	to.service_count = 1;
	to.services->name = service->spec.name;
	add_service_ports(d, service, to.services);
	map->networks = arena_grow(d->arena, map->networks, map->network_count, sizeof(to));
	map->networks[map->network_count++] = to;
	return to.services;
}

/* Skips the service's own name, which every task has as an alias. */
static void add_aliases(struct derivation *d, struct netmap_service *to,
			const struct strings *aliases)
{
	if (to->aliases)
		return;		/* all tasks have the same aliases, except during an update */
	to->aliases = arena_array(d->arena, aliases->count + d->guests.names.count,
				  sizeof(*to->aliases));
	for (uint32_t i = 0; i < d->guests.names.count; i++) {
		if (!strings_have(aliases, d->guests.names.items[i]))
			to->aliases[to->alias_count++] = d->guests.names.items[i];
	}
	for (uint32_t i = 0; i < aliases->count; i++) {
		if (slice_is(slice_of(d->first_name), aliases->items[i]))
			continue;
		if (*aliases->items[i] && strcmp(aliases->items[i], to->name) != 0)
			to->aliases[to->alias_count++] = aliases->items[i];
	}
}

static void add_service_task(struct derivation *d, const struct service *service,
			     const struct task *t, const struct node *home)
{
	const struct netmap_node *node = netmap_node_of(d, home);
	const struct list *has = &t->networks_attachments;
	const struct replicated_mode *mode = service->spec.mode.replicated;
	const int is_sole = mode && mode->replicas && *mode->replicas == 1 &&
			    in_place_is_set(&t->spec);
	const int is_single = task_names_is_single(service);
	const struct known_node *known = map_get(d->known, slice_of(home->meta.id));
	const int is_internal = confinement_is_internal(d->state, service, &t->spec);
	const struct network *ingress = client_network_is_own(t) ? ingress_network(d->state) : NULL;

	for (uint32_t i = 0; i < has->count; i++) {
		const struct network_attachment *n = LIST_AT(has, struct network_attachment, i);
		struct netmap_service *to = service_in(d, service, n->network.id);
		struct slice address = slice_of(n->addresses.count ? n->addresses.items[0] : "");
		struct netmap_task task = { .id = t->meta.id, .node = node };

		if (!to || ipv4_parse(slice_cut(&address, '/'), &task.address) < 0)
			continue;
		task.closed = !is_open_task(d, t, home) || home->status.state == NODE_DOWN;
		task.refused_ports = t->status.refusal ? t->status.refusal->ports : NULL;
		task_names_fill(d->arena, t, home, &task);
		if (is_internal)
			task.flags |= NETMAP_INTERNAL;
		if (is_single)
			task.flags |= NETMAP_SINGLE;
		if (ingress && (n->takes_clients || strcmp(n->network.id, ingress->meta.id) == 0))
			task.flags |= NETMAP_FORWARDED;
		if (known && known->has_no_way_back)
			task.flags |= NETMAP_NO_WAY_BACK;
		if (is_sole || is_single)
			task_names_make_sole(&n->aliases, &task);
		task_names_add_replica(d->arena, service, t, &n->aliases, &task);
		add_aliases(d, to, &n->aliases);
		to->tasks = arena_grow(d->arena, to->tasks, to->task_count, sizeof(*to->tasks));
		to->tasks[to->task_count++] = task;
	}
}

static void add_service_networks(struct derivation *d, const struct service *service)
{
	const struct list *vips = &service->endpoint.virtual_ips;
	const struct list *targets = &service->spec.task_template.networks;
	struct state_tasks it;

	for (uint32_t i = 0; i < vips->count; i++) {
		const struct virtual_ip *v = LIST_AT(vips, struct virtual_ip, i);
		struct netmap_service *to = service_in(d, service, v->network_id);
		struct slice address = slice_of(v->addr);

		if (to)
			(void)ipv4_parse(slice_cut(&address, '/'), &to->vip);	/* 0 = none */
		for (uint32_t k = 0; to && k < targets->count; k++) {
			const struct network_target *n = LIST_AT(targets, struct network_target, k);

			if (strcmp(n->target, v->network_id) == 0)	/* also without a task */
				add_aliases(d, to, &n->aliases);
		}
	}
	for (const struct task *t = state_service_tasks(d->state, service->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		const struct node *node = t->node_id ? state_node(d->state, t->node_id) : NULL;

		if (node && task_occupies_node(t) && !t->replaces &&
		    !fixed_address_is_succeeded(d->state, t))
			add_service_task(d, service, t, node);
	}
}

/* ---- routes and their certificates ---- */

static void add_service_routes(struct derivation *d, const struct service *service,
			       const struct route_records *routes)
{
	if (share_network_owner(service->spec.task_template.container_spec))
		return;		/* it has no address; the API has said so */
	route_records_fill(routes, d->state, d->arena, &d->map);
	if (d->map.route_count)
		d->map.request_log = request_spaces_log_of(d->arena, d->state, service);
	/* A program that is not healthy need not listen. */
	d->map.is_unprobed = settings_of_service(&service->spec).is_unprobed ||
			     (d->best != FIT_NOT && d->best != FIT_WELL);
}

static void note_route_secrets(struct netmap_feed *f, const struct netmap *map)
{
	char *old = map_remove(&f->secrets, slice_of(map->id));
	struct lb_route *route;
	struct buf names;

	buf_init(&names, KEYRING_MAX);
	for (uint32_t i = 0; i < map->route_count; i++) {
		if (route_cache_parse(&f->routes.cache, map->id, map->routes[i], &route) < 0)
			continue;
		keyring_names(route, &names);
		keyring_keeper_names(route, &names);
		if (route->error_page)
			buf_printf(&names, KEYRING_PAGE "%s\n", route->error_page);
		route_free(route);
	}
	f->keyring_version += !slice_is(slice_of(old), buf_str(&names));
	if (names.len)
		map_set(&f->secrets, slice_of(map->id), names.data);
	mem_free(old);
}

/* ---- the records ---- */

struct netmap_record {
	struct netmap_record *older, *newer;	/* by version */
	uint64_t version;
	char *text;
	uint32_t has_ports;	/* 1: published ones, or routes */
	uint32_t is_removed;
	bool has_had_routes;
	char entry[ID_LEN + 1];	/* its netmap_ipv6_entry; "": none */
	char id[ID_LEN + 1];	/* of the service; "" = the record of the nodes */
};

static void leave_order(struct netmap_feed *f, struct netmap_record *r)
{
	if (r->older)
		r->older->newer = r->newer;
	if (r->newer)
		r->newer->older = r->older;
	if (f->newest == r)
		f->newest = r->older;
}

static void count_entry(struct netmap_feed *f, const char *id, int more)
{
	uintptr_t count = (uintptr_t)map_get(&f->entries, slice_of(id));

	if (*id && (more || count > 1))
		map_set(&f->entries, slice_of(id), (void *)(more ? count + 1 : count - 1));
	else
		map_remove(&f->entries, slice_of(id));
}

static void note_ipv6_entry(struct netmap_feed *f, struct netmap_record *r,
			    const struct netmap *map)
{
	const struct netmap_network *entry = netmap_ipv6_entry(map);

	count_entry(f, r->entry, 0);
	snprintf(r->entry, sizeof(r->entry), "%s", entry ? entry->id : "");
	count_entry(f, r->entry, 1);
}

/* Stores the record if its text is new. */
static void set_record(struct netmap_feed *f, const char *id, const struct netmap *map)
{
	struct netmap_record *r = map_get(&f->records, slice_of(id));
	uint32_t is_removed = netmap_is_removal(map) != 0;
	/* All nodes keep the ingress network until a removed service's requests have finished. */
	uint32_t has_ports = map->port_count || map->route_count || removed_service_is_in(map);
	struct buf text;

	buf_init(&text, RECORD_TEXT_MAX);
	netmap_build(map, &text);
	if (text.failed || (r ? strcmp(r->text, buf_str(&text)) == 0 : is_removed)) {
		buf_done(&text);
		return;		/* no change, or too many tasks: the last record stays */
	}
	if (!r) {
		r = mem_new(sizeof(*r));
		memcpy(r->id, id, strlen(id));
		map_set(&f->records, slice_of(id), r);
	} else {
		leave_order(f, r);
	}
	mem_free(r->text);
	r->text = mem_new(text.len + 1);
	memcpy(r->text, text.data, text.len);
	buf_done(&text);
	f->published += has_ports - r->has_ports;
	f->removed += is_removed - r->is_removed;
	note_ipv6_entry(f, r, map);
	r->has_ports = has_ports;
	r->is_removed = is_removed;
	r->has_had_routes |= map->route_count > 0;
	r->version = ++f->version;
	r->newer = NULL;
	r->older = f->newest;
	if (f->newest)
		f->newest->newer = r;
	f->newest = r;
}

/* Returns a user's container in a network as a service. NULL: no container has that id. */
static const struct service *attached_container(struct derivation *d, const char *id)
{
	const struct task *t = state_task(d->state, id);
	struct service *as;

	if (!t || !task_is_attachment(t))
		return NULL;
	as = arena_new(d->arena, sizeof(*as));
	as->meta.id = id;
	as->spec.name = t->service_name;
	return as;
}

static void derive_service(struct netmap_feed *f, const struct state *s, const char *id)
{
	const struct service *service = state_service(s, id);
	const struct netmap_record *last = map_get(&f->records, slice_of(id));
	struct derivation d = { .state = s, .known = &f->nodes, .map.id = id };
	struct state_tasks it;
	struct arena a;

	arena_init(&a);
	map_init(&d.nodes);
	d.arena = &a;
	d.spec_version = service ? service->spec_version : 0;
	guest_names_init(&d.guests, &a, s, service);
	for (const struct task *t = state_service_tasks(s, id, &it); t; t = state_tasks_next(&it)) {
		const struct node *node = t->node_id ? state_node(s, t->node_id) : NULL;
		const enum fitness fitness = fitness_of(&d, t);

		d.task_count++;
		if (!node || node->status.state == NODE_DOWN)
			continue;
		d.best = fitness > d.best ? fitness : d.best;
		d.has_ready |= node->status.state == NODE_READY && fitness == FIT_WELL &&
			       !may_be_stopping(&d, t, node);
	}
	d.map.nodes = arena_array(&a, d.task_count, sizeof(*d.map.nodes));
	if (!service)
		service = attached_container(&d, id);
	if (service) {
		d.first_name = task_names_of_first(&a, service);
		add_published_ports(&d, service);
		d.map.obeys_firewalls = service->is_confined && d.map.port_count;
		d.map.shuns_other_lbs = d.map.obeys_firewalls && f->has_sparing_node;
		add_service_networks(&d, service);
		confinement_mark_ipv6_clients(service, &d.map);
		add_service_routes(&d, service, &f->routes);
	} else if (last && last->has_had_routes) {
		removed_service_fill(&a, s, last->text, &d.map);
	} else {
		d.map.request_log = request_spaces_log_of_record(&a, s, id);
	}
	note_route_secrets(f, &d.map);
	if (!d.map.port_count && !d.map.network_count)
		d.map.node_count = 0;
	if (service && (d.map.network_count || d.map.route_count))
		d.map.stack = labels_get(&service->spec.labels, "com.docker.stack.namespace");
	set_record(f, id, &d.map);
	guest_names_done(&d.guests);
	map_done(&d.nodes);
	arena_done(&a);
}

static void mark_services_at(struct netmap_feed *f, const struct state *s, const char *node_id)
{
	struct state_tasks it;

	for (const struct task *t = state_node_tasks(s, node_id, &it); t; t = state_tasks_next(&it))
		if (t->service_id)
			map_set(&f->due, slice_of(t->service_id), NULL);
}

/* Stores what the services' records need to know about the listed nodes. The list, the state and
 * f->nodes are all sorted by id, so an unchanged node needs no search. */
static void remember_nodes(struct netmap_feed *f, const struct state *s,
			   const struct netmap_node *listed)
{
	struct map_entry *e = state_first(s, OBJECT_NODE), *known = map_first(&f->nodes);

	while (e || known) {
		int order = !e ? -1 : !known ? 1 : slice_compare(known->key, e->key);
		struct map_entry *old = order <= 0 ? known : NULL;
		struct known_node now;

		known = old ? map_next(old) : known;
		if (order < 0) {	/* the node was removed */
			mark_services_at(f, s, old->key.data);
			mem_free(map_remove(&f->nodes, old->key));
			continue;
		}
		const struct node *n = state_entry(e);

		now = (struct known_node){ listed->address, n->status.state,
					   route_hash(slice_of(listed->zone)),
					   listed->second_ipv4, listed->ipv6,
					   n->description.lacks_rules };
		if (!old || memcmp(old->value, &now, sizeof(now)) != 0) {
			mark_services_at(f, s, listed->id);
			mem_free(map_set(&f->nodes, e->key,
					 memcpy(mem_new(sizeof(now)), &now, sizeof(now))));
		}
		e = map_next(e);
		listed++;
	}
}

static void derive_nodes(struct netmap_feed *f, const struct state *s)
{
	struct netmap map = { .id = "" };
	struct arena a;

	arena_init(&a);
	map.nodes = arena_array(&a, s->objects[OBJECT_NODE].count, sizeof(*map.nodes));
	netmap_list_nodes(s, &map);
	if (state_cluster(s)) {
		const struct settings set = settings_of_swarm(&state_cluster(s)->spec);

		map.vxlan_port = (uint16_t)state_cluster(s)->data_path_port;
		map.is_ipv6_open = (uint8_t)set.is_ipv6_open;
		f->is_ipv6_open = set.is_ipv6_open;
		map.encrypts = set.encryption == ENCRYPTION_ON;
		f->all_due |= f->encrypts != map.encrypts;
		f->encrypts = map.encrypts;
		map.checks_both_paths = (uint8_t)set.checks_both_paths;
		f->checks_both_paths = set.checks_both_paths;
		map.is_routable = (uint8_t)set.is_routable;
		map.is_ingress_open = (uint8_t)set.is_ingress_open;
		map.is_sealed = (uint8_t)state_cluster(s)->is_sealed;
		f->keyring_version += f->is_sealed != map.is_sealed;	/* acme starts or stops */
		f->is_sealed = map.is_sealed;
		map.forwards_short_names = set.short_names == SHORT_NAMES_FORWARD;
	}
	const int has_sparing_node = confinement_sparing_hosts(s, &a).count > 0;

	f->all_due |= f->has_sparing_node != has_sparing_node;
	f->has_sparing_node = has_sparing_node;
	f->all_due |= f->level != state_level(s);	/* for request_spaces.h */
	f->level = state_level(s);
	remember_nodes(f, s, map.nodes);
	set_record(f, "", &map);
	arena_done(&a);
}

/* Returns how many tasks the service can have at the same time, without an update. */
static uint64_t most_tasks(const struct service_spec *spec, uint64_t nodes)
{
	const struct replicated_mode *replicated = spec->mode.replicated;
	const struct job_mode *job = spec->mode.replicated_job;

	if (job && job->max_concurrent)
		return *job->max_concurrent;
	if (!replicated || !replicated->replicas)
		return nodes;
	return settings_of_service(spec).autoscale.max ? autoscale_limit(spec, REPLICAS_MAX) :
	       *replicated->replicas;
}

int netmap_has_room(const struct service_spec *spec, uint64_t nodes)
{
	const struct task_spec *t = &spec->task_template;
	const char *hostname = t->container_spec ? t->container_spec->hostname : NULL;
	uint64_t ports = spec->endpoint_spec ? spec->endpoint_spec->ports.count : 0;
	uint64_t networks = t->networks.count + (ports || labelled_has_routes(spec));
	uint64_t tasks = most_tasks(spec, nodes);
	uint64_t at_once = spec->update_config ? spec->update_config->parallelism : 1;
	uint64_t bytes = NETWORK_TASK_BYTES + strlen(spec->name) +
			 (hostname && *hostname ? TASK_NAMES_HOST_MAX : TASK_NAMES_SHORT_ID);

	/* An update runs old and new tasks beside each other. */
	tasks += at_once && at_once < tasks ? at_once : tasks;
	return tasks * (networks * bytes + ports * BACKEND_BYTES) <= RECORD_TEXT_MAX;
}

void netmap_init(struct netmap_feed *f)
{
	*f = (struct netmap_feed){ .nodes_due = 1, .all_due = 1 };
	map_init(&f->records);
	map_init(&f->nodes);
	map_init(&f->due);
	map_init(&f->secrets);
	route_records_init(&f->routes);
	map_init(&f->entries);
}

static void free_netmap_record(struct netmap_record *r)
{
	mem_free(r->text);
	mem_free(r);
}

void netmap_done(struct netmap_feed *f)
{
	for (struct map_entry *e = map_first(&f->records); e; e = map_next(e))
		free_netmap_record(e->value);
	map_done_with_values(&f->secrets);
	route_records_done(&f->routes);
	map_done(&f->entries);
	map_done(&f->records);
	map_done_with_values(&f->nodes);
	map_done(&f->due);
}

/* A task without networks does not give its service a record. */
static int may_change_record(const struct netmap_feed *f, const struct change *change)
{
	const struct task *t = change->object;

	return (t && (t->networks_attachments.count || t->owners.count || t->ports.count)) ||
	       map_find(&f->records, slice_of(change->service_id));
}

void netmap_note(struct netmap_feed *f, const struct change *change)
{
	const struct service *old = change->kind == OBJECT_SERVICE ? change->old : NULL;

	f->all_due |= old && guest_names_has_left(old, change->object);
	route_records_note(&f->routes, change);
	if (change->kind == OBJECT_NODE || change->kind == OBJECT_CLUSTER)
		f->nodes_due = 1;
	else if (change->kind == OBJECT_SERVICE)
		map_set(&f->due, slice_of(change->id), NULL);
	else if (change->kind == OBJECT_TASK && change->service_id &&
		 may_change_record(f, change))
		map_set(&f->due, slice_of(change->service_id), NULL);
	else if (change->kind == OBJECT_REVISION && change->action != CHANGE_UPDATE)
		request_spaces_mark(change->object ? change->object : change->old, &f->due);
}

int netmap_is_due(const struct netmap_feed *f)
{
	return f->all_due || f->nodes_due || f->routes.is_due || f->due.count;
}

void netmap_run(struct netmap_feed *f, const struct state *s)
{
	if (f->routes.is_due)
		route_records_renew(&f->routes, s, &f->due);
	if (f->routes.is_due)
		return;
	if (f->nodes_due)
		derive_nodes(f, s);
	for (struct map_entry *e = f->all_due ? state_first(s, OBJECT_SERVICE) : NULL; e;
	     e = map_next(e))
		map_set(&f->due, e->key, NULL);
	for (struct map_entry *e = f->all_due ? state_first(s, OBJECT_TASK) : NULL; e;
	     e = map_next(e)) {
		if (task_is_attachment(state_entry(e)))
			map_set(&f->due, e->key, NULL);
	}
	for (struct map_entry *e = f->all_due ? state_first(s, OBJECT_REVISION) : NULL; e;
	     e = map_next(e))
		request_spaces_mark(state_entry(e), &f->due);
	f->nodes_due = f->all_due = 0;
	for (int n = 0; n < RECORDS_PER_RUN && f->due.count; n++) {
		const char *id = map_first(&f->due)->key.data;
		const struct service *owner = guest_names_find_owner(s, state_service(s, id));

		derive_service(f, s, id);
		if (owner && !map_find(&f->due, slice_of(owner->meta.id)))
			derive_service(f, s, owner->meta.id);
		map_remove(&f->due, map_first(&f->due)->key);
	}
}

const struct netmap_record *netmap_after(const struct netmap_feed *f, uint64_t version)
{
	const struct netmap_record *r = f->newest, *first = NULL;

	for (; r && r->version > version; r = r->older)
		first = r;
	return first;
}

const struct netmap_record *netmap_next(const struct netmap_record *r, uint64_t *version)
{
	*version = r->version;
	return r->newer;
}

const struct netmap_record *netmap_of_nodes(const struct netmap_feed *f)
{
	return map_get(&f->records, SLICE(""));
}

const char *netmap_text(const struct netmap_record *r, const char *node_id, struct arena *a)
{
	struct buf out;
	char *text;

	if (r->id[0])
		return r->text;
	buf_init(&out, RECORD_TEXT_MAX + 2 * ID_LEN);
	netmap_for_node(slice_of(r->text), node_id, &out);
	text = arena_str(a, buf_slice(&out));
	buf_done(&out);
	return text;
}

void netmap_sweep(struct netmap_feed *f)
{
	struct map_entry *next;

	for (struct map_entry *e = map_first(&f->records); e; e = next) {
		struct netmap_record *r = e->value;

		next = map_next(e);
		if (!r->is_removed)
			continue;
		leave_order(f, r);
		map_remove(&f->records, e->key);
		free_netmap_record(r);
	}
	f->removed = 0;
}
