/* Implements auth_servers.h. As in dns, an alias is resolved only in a network that both services
 * share, because another stack may have a service of the same short name. */
#include "applets/lb/routing/auth_servers.h"
#include "base/mem.h"
#include "http/parse.h"

static void free_lb_peer(struct lb_auth_server *p)
{
	if (p)
		arena_done(&p->arena);
	mem_free(p);
}

void auth_servers_done(struct map *servers)
{
	for (struct map_entry *e = map_first(servers); e; e = map_next(e))
		free_lb_peer(e->value);
	map_done(servers);
}

static void add_peer_text(struct lb_auth_server *p, struct strings *to, const char *text)
{
	to->items = arena_grow(&p->arena, (void *)to->items, to->count, sizeof(text));
	to->items[to->count++] = text;
}

/* Returns the address at which this node's lb reaches the task. A local task whose clients are
 * forwarded (NETMAP_FORWARDED) is reached directly, because the node may lack the rules for
 * that. */
static uint32_t address_of_peer_task(const struct netmap *record, const struct netmap_task *t)
{
	const bool is_here = t->node && slice_is(slice_of(record->node), t->node->id);
	const uint32_t direct = is_here ? netmap_forwarded_address(record, t->id) : 0;

	return direct ? direct : t->address;
}

static void take_peer_tasks(struct lb_auth_server *p, const struct netmap *record,
			    const struct netmap_service *s)
{
	p->name = arena_str(&p->arena, slice_of(s->name));
	p->targets = arena_array(&p->arena, s->task_count, sizeof(*p->targets));
	p->refused_ports = (const char **)arena_array(&p->arena, s->task_count, sizeof(char *));
	p->former_ports = arena_array(&p->arena, s->task_count, sizeof(*p->former_ports));
	p->target_count = 0;
	for (const struct netmap_task *t = s->tasks; t < s->tasks + s->task_count; t++) {
		if (t->closed)
			continue;
		if (t->refused_ports)
			p->refused_ports[p->target_count] =
				arena_str(&p->arena, slice_of(t->refused_ports));
		for (uint32_t i = 0; i < t->former_port_count; i++)
			add_peer_text(p, &p->former_ports[p->target_count],
				      arena_str(&p->arena, slice_of(t->former_ports[i])));
		p->targets[p->target_count++] = (struct lb_target){
			.task = arena_str(&p->arena, slice_of(t->id)),
			.address = ip_of_v4(address_of_peer_task(record, t)),
			.zone = route_hash(slice_of(t->node ? t->node->zone : NULL)),
		};
	}
}

const struct lb_auth_server *auth_servers_update(struct map *servers, const struct netmap *record)
{
	struct lb_auth_server *p = mem_new(sizeof(*p));

	free_lb_peer(map_remove(servers, slice_of(record->id)));
	arena_init(&p->arena);
	p->is_stopped = record->is_stopped;
	for (uint32_t i = 0; i < record->network_count; i++)
		if (record->networks[i].ingress && record->networks[i].service_count)
			take_peer_tasks(p, record, record->networks[i].services);
	if (!p->name) {
		free_lb_peer(p);
		return NULL;
	}
	for (uint32_t i = 0; i < record->network_count; i++) {
		const struct netmap_network *n = &record->networks[i];

		if (n->ingress || !n->service_count)
			continue;
		add_peer_text(p, &p->networks, arena_str(&p->arena, slice_of(n->id)));
		for (uint32_t k = 0; k < n->services->alias_count; k++)
			add_peer_text(
				p, &p->aliases,
				arena_printf(&p->arena, "%s %s", n->id, n->services->aliases[k]));
	}
	map_set(servers, slice_of(record->id), p);
	return p;
}

static bool has_common_alias(const struct lb_auth_server *p, const struct lb_auth_server *asker,
			     struct slice name)
{
	for (uint32_t i = 0; asker && i < p->aliases.count; i++) {
		struct slice alias = slice_of(p->aliases.items[i]),
			     network = slice_cut(&alias, ' ');

		for (uint32_t k = 0; slice_is_nocase(name, alias.data) && k < asker->networks.count;
		     k++)
			if (slice_is(network, asker->networks.items[k]))
				return true;
	}
	return false;
}

const struct lb_auth_server *auth_servers_find(const struct map *servers, const char *asker_id,
					       struct slice name)
{
	const struct lb_auth_server *asker = map_get(servers, slice_of(asker_id)), *found = NULL;
	int count = 0;

	if (slice_has_prefix(name, "tasks."))
		name = slice_after(name, "tasks.");
	for (struct map_entry *e = map_first(servers); e; e = map_next(e)) {
		const struct lb_auth_server *p = e->value;

		if (slice_is_nocase(name, p->name))
			return p;
		if (has_common_alias(p, asker, name)) {
			found = p;
			count++;
		}
	}
	return count == 1 ? found : NULL;
}

static uint16_t port_of_target(const struct lb_route *route, const struct lb_auth_server *peer,
			       uint32_t target)
{
	const struct strings *former = &peer->former_ports[target];
	uint64_t port;

	for (uint32_t i = 0; i < former->count; i++) {
		struct slice name = slice_of(former->items[i]);

		if (slice_to_u64(slice_cut(&name, ' '), UINT16_MAX, &port) == 0 &&
		    slice_equal(name, slice_of(route->set.name)))
			return (uint16_t)port;
	}
	return (uint16_t)route->set.port.value;
}

static bool is_refusing_target(struct lb_route *route, const struct lb_auth_server *peer,
			       uint32_t i)
{
	return peer->refused_ports[i] &&
	       http_list_has(slice_of(peer->refused_ports[i]),
			     arena_printf(&route->arena, "%u", port_of_target(route, peer, i)));
}

void auth_servers_target(struct lb_route *route, const struct lb_auth_server *peer)
{
	const uint32_t count = peer ? peer->target_count : 0;
	int has_choice = 0;

	for (uint32_t i = 0; i < count && !route_port(route, LB_UDP); i++)
		has_choice |= !is_refusing_target(route, peer, i);
	route->target_count = 0;
	route->targets = arena_array(&route->arena, count, sizeof(*route->targets));
	for (uint32_t i = 0; i < count; i++) {
		if (has_choice && is_refusing_target(route, peer, i))
			continue;
		struct lb_target *t = &route->targets[route->target_count++];

		*t = peer->targets[i];
		t->task = arena_str(&route->arena, slice_of(t->task));
		t->port = port_of_target(route, peer, i);
		t->backup = route->set.backup > 0;
		t->weight = (uint16_t)route->set.weight.value;
	}
}
