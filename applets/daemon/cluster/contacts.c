/* The addresses at which this node reaches the managers, in the node's own IP family (IPv4 or
 * IPv6). See cluster.h. */
#include "applets/daemon/cluster/cluster.h"
#include "applets/daemon/host/address.h"
#include "applets/daemon/node/own_node.h"
#include "applets/daemon/working/working.h"
#include "applets/worker/network/data_plane.h"
#include "io/log.h"

static bool is_in_other_family(const struct manager_contacts *m,
			       const struct manager_address *manager, uint16_t *port)
{
	struct ip address;

	return ip_parse_port(manager->address, &address, port) == 0 &&
	       ip_family(address) != ip_family(address_ip(m->config->node.advertise_addr));
}

/* Returns the address at which this node connects to the manager, borrowed or allocated in a.
 * Returns an empty slice if the manager's address is in the other IP family, and the netmap has no
 * usable address of that manager. */
static struct slice find_contact(const struct manager_contacts *m, struct arena *a,
				 const struct manager_address *manager)
{
	const struct netmap *nodes =
		m->working->worker ? &worker_plane(m->working->worker)->nodes : NULL;
	const struct netmap_node *own, *other;
	uint16_t port = 0;

	if (!is_in_other_family(m, manager, &port))
		return manager->address;
	own = nodes ? netmap_find_node(nodes, nodes->node) : NULL;
	other = nodes ? netmap_find_node(nodes, arena_str(a, manager->node_id)) : NULL;
	if (!own || !other || !own->address || !ip_is_set(netmap_path(own, other)))
		return SLICE("");
	return slice_of(ip_format_port(netmap_path(own, other), port, arena_new(a, IP_TEXT_MAX)));
}

void contacts_keep_managers(struct manager_contacts *m, const struct manager_address *managers,
			    uint32_t count)
{
	bool is_mixed = false;

	for (uint32_t i = 0; i < count; i++)
		is_mixed |= is_in_other_family(m, &managers[i], &(uint16_t){ 0 });
	contacts_done(m);
	m->manager_count = is_mixed ? count : 0;
	m->managers = is_mixed ? arena_array(&m->managers_arena, count, sizeof(*managers)) : NULL;
	for (uint32_t i = 0; i < m->manager_count; i++)
		m->managers[i] = (struct manager_address){
			managers[i].raft_id, arena_copy(&m->managers_arena, managers[i].node_id),
			arena_copy(&m->managers_arena, managers[i].address)
		};
}

void contacts_done(struct manager_contacts *m)
{
	arena_done(&m->managers_arena);
	m->manager_count = 0;
}

bool links_remember(struct manager_contacts *m, const struct manager_address *managers,
		    uint32_t count)
{
	struct daemon_config *c = m->config;
	struct errmsg msg = { { 0 } };
	struct strings others = { 0 };
	int has_left_out = 0;
	struct arena a;

	arena_init(&a);
	others.items = arena_array(&a, count, sizeof(*others.items));
	for (uint32_t i = 0; i < count; i++) {
		struct slice address = find_contact(m, &a, &managers[i]);

		has_left_out |= !address.len;
		if (address.len && !slice_is(address, c->node.advertise_addr))
			others.items[others.count++] = arena_str(&a, address);
	}
	if ((has_left_out && !others.count) || strings_equal(&others, &c->node.contacts)) {
		arena_done(&a);
		return false;
	}
	c->node.contacts = others;
	arena_done(&m->saved_arena);
	m->saved_arena = a;
	if (own_node_save(m->node, &msg) < 0)
		log_printf(LOG_ERROR, "%s", msg.text);
	return true;
}
