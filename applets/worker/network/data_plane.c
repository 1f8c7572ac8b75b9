/* Stores the netmap, the kernel's interfaces and lb's ports, and finds out which settings may have
 * changed. Implements data_plane.h. */
#include "applets/worker/network/data_plane.h"
#include <linux/rtnetlink.h>
#include <stdio.h>
#include <string.h>
#include "applets/worker/network/host.h"
#include "applets/worker/network/rules.h"
#include "applets/worker/network/known_names.h"
#include "base/mem.h"
#include "codec/json.h"

enum {
	NEWS_MAX = 256 << 20,		/* the netmap of the largest swarm */
};

/* How much is left of a task, as this node sees it. */
enum task_reach { REACH_GONE, REACH_SILENT, REACH_OPEN };

struct reached {
	uint32_t address;
	enum task_reach reach;
	uint32_t source;	/* the virtual IP from which it has connected; 0: none */
};

void data_plane_init(struct data_plane *d)
{
	*d = (struct data_plane){ 0 };
	map_init(&d->links);
	map_init(&d->addresses);
	map_init(&d->records);
	map_init(&d->networks);
	map_init(&d->served);
	map_init(&d->routes);
	map_init(&d->orphans);
	map_init(&d->reused);
	map_init(&d->rebuilt);
	map_init(&d->engine_mtus);
	buf_init(&d->repairs, REPAIRS_MAX);
	arena_init(&d->nodes_arena);
	wanted_init(&d->entries);
	wanted_init(&d->rules);
	buf_init(&d->silent, PEERS_BYTES_MAX);
	buf_init(&d->peers, PEERS_BYTES_MAX);
	buf_init(&d->news, NEWS_MAX);
}

static void free_plane_record(struct plane_record *r)
{
	mem_free(r->text);
	mem_free(r->names);
	mem_free(r->members);
	mem_free(r->listens);
	mem_free(r->reached);
	mem_free(r);
}

void data_plane_done(struct data_plane *d)
{
	wanted_done(&d->entries);	/* before the groups in records and networks */
	wanted_done(&d->rules);
	for (struct map_entry *e = map_first(&d->records); e; e = map_next(e))
		free_plane_record(e->value);
	for (struct map_entry *e = map_first(&d->networks); e; e = map_next(e))
		free_plane_network(e->value);
	map_done_with_values(&d->links);
	map_done_with_values(&d->addresses);
	map_done(&d->records);
	map_done(&d->networks);
	map_done(&d->served);
	map_done_with_values(&d->named_tasks);
	map_done(&d->routes);
	map_done(&d->engine_mtus);
	map_done_with_values(&d->reused);
	repair_done(d);
	arena_done(&d->nodes_arena);
	buf_done(&d->silent);
	buf_done(&d->peers);
	buf_done(&d->news);
}

/* ---- interfaces ---- */

void data_plane_use_bridge(struct data_plane *d, const char *network_id, const char *made_for)
{
	struct plane_network *n = map_get(&d->networks, slice_of(network_id));

	mem_free(map_remove(&d->reused, slice_of(network_id)));
	if (strcmp(network_id, made_for) != 0) {
		char *name = mem_new(LINK_NAME_MAX + 1);

		bridge_interface(made_for, name);
		map_set(&d->reused, slice_of(network_id), name);
	}
	if (!n)
		return;
	bridge_interface(made_for, n->bridge_name);
	n->is_due = d->nodes_due = 1;
}

void data_plane_add_ingress(struct data_plane *d, const char *network_id, struct buf *out)
{
	name_bridge_link(d, network_id, d->own_bridge);
	device_add(out, d->own_bridge, "bridge");
}

void data_plane_drop_bridge(const struct data_plane *d, const char *network_id, struct buf *out)
{
	char name[BRIDGE_INTERFACE_MAX + 1];
	const struct link *bridge;

	name_bridge_link(d, network_id, name);
	bridge = find_link(d, name);
	if (bridge)
		link_remove(out, bridge->index);
}

/* Marks the networks that an interface belongs to. lost: the kernel has removed its settings, so
 * those of the network's records are needed again. */
static void link_due(struct data_plane *d, const struct link *link, int lost)
{
	d->links_due = d->routes_due = 1;
	for (struct map_entry *e = map_first(&d->networks); e; e = map_next(e)) {
		struct plane_network *n = e->value;
		int is_own = strcmp(link->name + sizeof(VXLAN_PREFIX) - 1,
				    n->bridge_name + sizeof(VXLAN_PREFIX) - 1) == 0;

		n->is_due |= is_own || (n->bridge && n->bridge == link->master);
		if (lost && is_own && n->bridge) {
			n->bridge = n->vxlan[IP_V4] = n->vxlan[IP_V6] = 0;
			d->peers_due = 1;	/* the probes need another bridge */
			d->ports_due = 1;
			network_records_due(d, n);
		}
	}
}

/* Forgets the kernel's settings for an interface that no longer exists. */
static void forget_link(struct data_plane *d, const char *key, const struct link *link)
{
	mem_free(map_remove(&d->links, slice_of(key)));
	wanted_forget(&d->entries, key);
	wanted_forget(&d->entries, link->name);
	repair_link_gone(d, link);
	host_routes_forget_link(d, link->index);
	link_due(d, link, 1);
}

/* Returns 1 if the kernel has removed the interface's settings: it is ours and was turned off, it
 * left its bridge, or it is a bridge whose MAC address the engine has changed. Podman does that
 * when the first container starts. Other programs change a bridge's settings, too. */
static int has_lost_settings(const struct data_plane *d, const struct link *before,
			     const struct link *now)
{
	struct mac plain = gateway_mac(d->own, 0), encrypted = gateway_mac(d->own, 1);
	int is_ours = now->vxlan_id ||
		      slice_has_prefix(slice_of(now->name), BRIDGE_INTERFACE_PREFIX);

	return (is_ours && ((before->is_up && !now->is_up) || (now->lacks & ~before->lacks))) ||
	       before->master != now->master ||
	       (memcmp(before->address, now->address, sizeof(now->address)) != 0 &&
		memcmp(now->address, plain.bytes, sizeof(plain)) != 0 &&
		memcmp(now->address, encrypted.bytes, sizeof(encrypted)) != 0);
}

/* Forgets the interfaces that a complete list lacks. */
static void forget_unlisted_links(struct data_plane *d, struct slice list)
{
	struct netlink_message message;
	struct map_entry *next;
	struct link link;
	struct map listed;

	map_init(&listed);
	while (netlink_next(&list, &message)) {
		if (link_parse(&message, &link) == 0)
			map_set(&listed, (struct slice){ (char *)&link.index, sizeof(int) }, NULL);
	}
	for (struct map_entry *e = map_first(&d->links); e; e = next) {
		char key[16];

		next = map_next(e);
		link = *(const struct link *)e->value;
		snprintf(key, sizeof(key), "%08x", (unsigned)link.index);
		if (!map_find(&listed, (struct slice){ (char *)&link.index, sizeof(int) }))
			forget_link(d, key, &link);
	}
	map_done(&listed);
}

static void begin_whole_list(struct data_plane *d, unsigned type, struct slice list)
{
	if (type == RTM_NEWLINK)
		forget_unlisted_links(d, list);
	else if (type == RTM_NEWADDR)
		map_done_with_values(&d->addresses);
	else
		map_done(&d->routes);
	d->routes_due = d->ports_due = 1;
	networks_due(d);
}

void data_plane_links(struct data_plane *d, struct slice messages)
{
	struct netlink_message message;
	struct link link, *known;
	struct link_address address;
	char key[16];

	while (netlink_next(&messages, &message)) {
		if (link_parse_address(&message, &address) == 0 &&
		    paths_note_address(d, &address)) {
			repair_address(d, &address);
			if (ip_family(address.address) == IP_V4)
				host_routes_address_gone(d, address.index);
		}
		if (message.type == NETLINK_WHOLE_LIST)
			begin_whole_list(d, message.flags, messages);
		host_routes_message(d, &message);
		repair_message(d, &message);
		if (link_parse(&message, &link) < 0)
			continue;
		snprintf(key, sizeof(key), "%08x", (unsigned)link.index);
		if (link.gone) {
			forget_link(d, key, &link);
			continue;
		}
		known = map_get(&d->links, slice_of(key));
		if (known)
			repair_link(d, known, &link);
		if (known && known->is_up && !link.is_up)
			host_routes_forget_link(d, link.index);
		if (known && strcmp(known->name, link.name) != 0)
			d->ports_due = 1;	/* the name tells whether clients reach it */
		if (!known) {
			d->routes_due = 1;	/* the news of a route may come first */
			known = mem_new(sizeof(*known));
			map_set(&d->links, slice_of(key), known);
			link_due(d, &link, 0);
		} else if (has_lost_settings(d, known, &link)) {
			wanted_forget(&d->entries, key);
			link_due(d, known, 1);
			link_due(d, &link, 1);
		} else if (memcmp(known, &link, sizeof(link)) != 0) {
			link_due(d, &link, 0);
		}
		*known = link;
	}
}

/* ---- records ---- */

/* The swarm's setting has changed. The records follow one by one, and the first decides. */
static void switch_path(struct data_plane *d, struct plane_network *n)
{
	n->is_encrypted = !n->is_encrypted;
	n->is_switching = n->bridge != 0;
	n->is_due = d->nodes_due = d->peers_due = d->ports_due = 1;
}

static struct plane_network *get_network(struct data_plane *d, const struct netmap_network *from)
{
	struct plane_network *n = map_get(&d->networks, slice_of(from->id));

	if (n && n->is_encrypted != from->encrypted)
		switch_path(d, n);
	if (n)
		return n;
	n = mem_new(sizeof(*n));
	name_bridge_link(d, from->id, n->bridge_name);
	n->subnet = from->subnet;
	n->subnet_bits = from->subnet_bits;
	n->gateway = from->gateway;
	n->is_encrypted = from->encrypted;
	n->is_made_for_tunnel = from->is_made_for_tunnel;
	n->is_internal = from->internal;
	n->is_ingress = from->ingress;
	d->nodes_due = 1;	/* the nodes' rules depend on the networks */
	n->path_mtu = from->mtu;
	n->ipv6 = from->ipv6;
	n->is_due = 1;
	map_init(&n->peers);
	map_set(&d->networks, slice_of(from->id), n);
	return n;
}

/* Counts one more or one less of the node's tasks in the network. */
static void count_member(struct data_plane *d, const struct member *m, int more)
{
	struct slice key = { (const char *)&m->node, sizeof(m->node) };
	uintptr_t count = (uintptr_t)map_get(&m->network->peers, key);

	m->network->uses += more ? 1U : -1U;
	if (m->forwarded_address) {
		m->network->forwarded += more ? 1U : -1U;
		if (m->network->forwarded == (more ? 1U : 0U))
			m->network->is_due = d->nodes_due = 1;
	}
	if (!m->node)
		return;
	d->peers_due |= more ? count == 0 : count == 1;
	if (more || count > 1)
		map_set(&m->network->peers, key, (void *)(more ? count + 1 : count - 1));
	else
		map_remove(&m->network->peers, key);
}

static void add_record_use(struct data_plane *d, struct plane_record *r,
			   struct plane_network *network, const struct netmap_task *task)
{
	struct member *m = &r->members[r->member_count++];

	*m = (struct member){ network, task && task->node ? task->node->address : 0,
			      task && !task->closed ? task->address : 0,
			      task && (task->flags & NETMAP_FORWARDED) ? task->address : 0 };
	count_member(d, m, 1);
}

static void note_open_task(struct plane_record *r, const struct netmap_task *t)
{
	struct slice id = slice_of(t->id);

	if (t->closed)
		return;
	if (!r->has_open_task && id.len == ID_LEN)
		memcpy(r->only_open, id.data, ID_LEN);
	else if (!slice_is(id, r->only_open))
		r->only_open[0] = '\0';
	r->has_open_task = 1;
}

static void set_members(struct data_plane *d, struct plane_record *r, const struct netmap *map)
{
	struct member *old = r->members;
	uint32_t old_count = r->member_count, count = map->network_count;

	for (uint32_t i = 0; i < map->network_count; i++)
		for (uint32_t k = 0; k < map->networks[i].service_count; k++)
			count += map->networks[i].services[k].task_count;
	r->members = mem_new(count * sizeof(*r->members));
	r->member_count = 0;
	r->has_open_task = 0;
	for (uint32_t i = 0; i < map->network_count; i++) {
		const struct netmap_network *from = &map->networks[i];
		struct plane_network *network = get_network(d, from);

		add_record_use(d, r, network, NULL);
		for (uint32_t k = 0; k < from->service_count; k++)
			for (uint32_t n = 0; n < from->services[k].task_count; n++) {
				add_record_use(d, r, network, &from->services[k].tasks[n]);
				note_open_task(r, &from->services[k].tasks[n]);
			}
	}
	/* The next run removes a network that has lost its last member. */
	for (uint32_t i = 0; i < old_count; i++) {
		count_member(d, &old[i], 0);
		old[i].network->is_due |= !old[i].network->uses;
	}
	mem_free(old);
}

/* Reads the record that lists all nodes. */
static void set_nodes(struct data_plane *d, struct slice text)
{
	const uint8_t was_open = d->nodes.is_ipv6_open;
	const int was_ipv6 = ip_is_set(d->self.ipv6);

	arena_done(&d->nodes_arena);
	d->nodes = (struct netmap){ 0 };
	(void)netmap_parse(&d->nodes_arena, text, &d->nodes, NULL);	/* it is valid */
	/* lb computes its paths when it reads a record. */
	if (paths_note_nodes(d) || was_open != d->nodes.is_ipv6_open) {
		records_due(d);
		if (was_ipv6 || ip_is_set(d->self.ipv6))
			data_plane_records(d, &d->news);
	}
	d->nodes_due = d->peers_due = d->ports_due = 1;
	networks_due(d);
}

/* text: "" removes the record. */
static void set_record_text(struct data_plane *d, struct plane_record *r, struct slice text)
{
	d->bytes -= r->bytes ? r->bytes + 1 : 0;
	d->bytes += text.len ? text.len + 1 : 0;
	mem_free(r->text);
	r->text = mem_new(text.len + 1);
	if (text.len)
		memcpy(r->text, text.data, text.len);
	r->bytes = text.len;
	r->change = ++d->changes;
}

static void add_record_line(const struct data_plane *d, const char *id, struct slice text,
			    struct buf *out)
{
	if (!*id && text.len > sizeof("{}"))
		netmap_with_kernel(text, d->no_vips, d->accepted_tables, out);
	else
		buf_add_slice(out, text);
	buf_add_char(out, '\n');
}

void data_plane_blocked(struct data_plane *d, int is_blocked)
{
	if (d->is_blocked != is_blocked)
		records_due(d);
	d->is_blocked = is_blocked;
}

void data_plane_spared(struct data_plane *d, unsigned families, bool engine_forwards_ipv6)
{
	if (d->spared != families || d->engine_forwards_ipv6 != engine_forwards_ipv6)
		records_due(d);
	d->spared = families;
	d->engine_forwards_ipv6 = engine_forwards_ipv6;
}

bool data_plane_leaves_to_lb(const struct data_plane *d, const struct netmap *map,
			     enum ip_family family)
{
	if (map->obeys_firewalls && (d->spared >> family & 1))
		return true;
	return family == IP_V6 && map->obeys_ipv6_firewall && !d->engine_forwards_ipv6;
}

void data_plane_without_vips(struct data_plane *d, int no_vips)
{
	const struct plane_record *r = map_get(&d->records, SLICE(""));

	d->no_vips = no_vips;
	data_plane_repeat(d, NETLINK_LINKS);	/* link_set_bridge removes all neighbours */
	if (r)
		add_record_line(d, "", slice_of(r->text), &d->news);
}

void data_plane_accepted(struct data_plane *d, int tables)
{
	const struct plane_record *r = map_get(&d->records, SLICE(""));

	d->accepted_tables = tables;
	d->paths_due = 1;
	if (r)
		add_record_line(d, "", slice_of(r->text), &d->news);
}

void data_plane_record(struct data_plane *d, struct slice text)
{
	struct plane_record *r;
	struct netmap map;
	struct arena a;
	int is_removed;

	arena_init(&a);
	if (netmap_parse(&a, text, &map, NULL) < 0) {
		arena_done(&a);
		return;
	}
	is_removed = netmap_is_removal(&map);
	r = map_get(&d->records, slice_of(map.id));
	if (!r && !is_removed) {
		r = mem_new(sizeof(*r));
		r->text = mem_new(1);
		map_set(&d->records, slice_of(map.id), r);
		r->id = map_find(&d->records, slice_of(map.id))->key.data;
	}
	if (r && !slice_equal((struct slice){ r->text, r->bytes }, is_removed ? SLICE("") : text)) {
		add_record_line(d, map.id, text, &d->news);
		set_record_text(d, r, is_removed ? SLICE("") : text);
		r->has_ports = map.port_count > 0;
		r->has_routes = map.route_count > 0;
		r->has_had_routes = (r->has_had_routes || r->has_routes) && !is_removed;
		snprintf(r->awaited_ports, sizeof(r->awaited_ports), "%.*s",
			 SLICE_ARGS(slice_of(map.awaited_ports)));
		snprintf(r->excused_ports, sizeof(r->excused_ports), "%.*s",
			 SLICE_ARGS(slice_of(map.excused_ports)));
		r->deadline_s = map.deadline_s;
		snprintf(r->request_log, sizeof(r->request_log), "%.*s",
			 SLICE_ARGS(slice_of(map.request_log)));
		mem_free(r->names);
		r->names = known_names_of_record(&map);
		set_members(d, r, &map);
		closed_ports_record(d, r, &map);
		record_due(d, r);
		if (!*map.id)
			set_nodes(d, text);
	}
	if (r)
		r->round = d->round;
	arena_done(&a);
}

void data_plane_begin(struct data_plane *d)
{
	d->round++;
}

void data_plane_end(struct data_plane *d)
{
	struct buf text;

	buf_init(&text, 1024);
	d->known = 1;
	for (struct map_entry *e = map_first(&d->records); e; e = map_next(e)) {
		const struct plane_record *r = e->value;

		if (r->round == d->round || !r->bytes)
			continue;
		buf_reset(&text);
		netmap_build(&(struct netmap){ .id = e->key.data }, &text);
		data_plane_record(d, buf_slice(&text));
	}
	buf_done(&text);
}

void data_plane_records(const struct data_plane *d, struct buf *out)
{
	for (struct map_entry *e = map_first(&d->records); e; e = map_next(e)) {
		const struct plane_record *r = e->value;

		if (r->bytes)
			add_record_line(d, r->id, (struct slice){ r->text, r->bytes }, out);
	}
}

int data_plane_has_ports(const struct data_plane *d, const char *service_id)
{
	const struct plane_record *r = map_get(&d->records, slice_of(service_id));

	return r && r->has_ports;
}

bool data_plane_has_had_routes(const struct data_plane *d, const char *service_id)
{
	const struct plane_record *r = map_get(&d->records, slice_of(service_id));

	return r && r->has_had_routes;
}

const uint32_t *data_plane_gateways(const struct data_plane *d, struct arena *a, uint32_t *count)
{
	uint32_t *all = arena_array(a, d->networks.count, sizeof(*all));

	*count = 0;
	for (struct map_entry *e = map_first(&d->networks); e; e = map_next(e))
		all[(*count)++] = ((const struct plane_network *)e->value)->gateway;
	return all;
}

int data_plane_has_other_open(const struct data_plane *d, const char *service_id,
			      const char *task_id)
{
	const struct plane_record *r = map_get(&d->records, slice_of(service_id));

	return r && r->has_open_task && strcmp(r->only_open, task_id) != 0;
}

void data_plane_leave(struct data_plane *d)
{
	d->known = 1;
	d->leaving = 1;
	d->peers_due = 1;
	networks_due(d);
	records_due(d);
}

/* ---- ports ---- */

static void take_port(struct data_plane *d, const struct json *p)
{
	struct plane_record *r = map_get(&d->records, json_string(json_get(p, "service")));
	struct slice protocol = json_string(json_get(p, "protocol"));
	struct netmap_port port = {
		.protocol = slice_is(protocol, "tcp") ? NETMAP_TCP : NETMAP_UDP };
	uint64_t published, only = 0, families = 1 << IP_V4;
	char key[CHAIN_NAME_MAX];

	if (json_to_u64(json_get(p, "published"), &published) < 0)
		return;
	port.published = (uint16_t)published;
	if (ip_parse(json_string(json_get(p, "address")), &port.address) == 0)
		families = 1U << ip_family(port.address);
	if (json_is_true(json_get(p, "ipv6")))
		families |= 1 << IP_V6;
	if (json_to_u64(json_get(p, "family"), &only) == 0) {
		port.only = only == 4 ? IP_ONLY_V4 : IP_ONLY_V6;
		families = 1U << (only == 4 ? IP_V4 : IP_V6);
	}
	port_served_key(&port, key);
	if (json_get(p, "error") || json_is_true(json_get(p, "closed")))
		map_remove(&d->served, slice_of(key));
	else
		map_set(&d->served, slice_of(key), (void *)(uintptr_t)families);
	if (r)
		record_due(d, r);
}

void data_plane_ports(struct data_plane *d, struct slice status, int whole)
{
	const struct json *port;
	struct arena a;

	arena_init(&a);
	if (whole) {
		map_done(&d->served);
		records_due(d);
	}
	while (status.len) {
		if (json_parse(&a, slice_cut(&status, '\n'), &port, NULL) == 0)
			take_port(d, port);
		arena_reset(&a);
	}
	arena_done(&a);
}

/* ---- the next settings ---- */

static enum task_reach task_reach_of(const struct data_plane *d, const struct netmap_task *task,
				     int is_encrypted)
{
	if (!is_node_silent(d, task->node, is_encrypted))
		return REACH_OPEN;
	return task->closed ? REACH_GONE : REACH_SILENT;
}

/* Finds the tasks of the record that are less reachable than in the last run. */
static void compare_reach(struct data_plane *d, struct plane_record *r, const struct netmap *map,
			  struct plane_changes *out)
{
	struct reached *now = mem_new(r->member_count * sizeof(*now));
	uint32_t count = 0;
	struct map tasks;

	map_init(&tasks);
	for (uint32_t i = 0; i < map->network_count; i++)
		for (uint32_t k = 0; k < map->networks[i].service_count; k++) {
			const struct netmap_service *s = &map->networks[i].services[k];

			for (uint32_t n = 0; n < s->task_count; n++, count++) {
				now[count] = (struct reached){
					s->tasks[n].address,
					task_reach_of(d, &s->tasks[n],
						      map->networks[i].encrypted),
					s->tasks[n].flags & NETMAP_SINGLE ? s->vip : 0 };
				map_set(&tasks, (struct slice){ (char *)&now[count].address,
								sizeof(uint32_t) }, &now[count]);
			}
		}
	for (uint32_t i = 0; i < r->reached_count; i++) {
		const struct reached *old = &r->reached[i];
		struct slice key = { (const char *)&old->address, sizeof(old->address) };
		struct reached *same = map_get(&tasks, key);
		enum task_reach reach = same ? same->reach : REACH_GONE;

		if (same && !same->source)	/* its connections outlast a scaling */
			same->source = old->source;
		if (reach >= old->reach)
			continue;
		buf_add_slice(reach == REACH_GONE ? &out->ended : &out->silent, key);
		if (reach == REACH_GONE && old->source)
			buf_add(&out->ended, &old->source, sizeof(old->source));
	}
	map_done(&tasks);
	mem_free(r->reached);
	r->reached = now;
	r->reached_count = count;
}

static void run_record(struct data_plane *d, struct plane_record *r, struct plane_changes *out)
{
	struct netmap map = { .id = "" };
	struct arena a;

	arena_init(&a);
	if (r->bytes && !d->leaving)
		(void)netmap_parse(&a, (struct slice){ r->text, r->bytes }, &map, NULL);
	compare_reach(d, r, &map, out);
	overlay_record(d, r, &map, &out->links);
	rules_record(d, r, &map, &out->rules);
	arena_done(&a);
}

void data_plane_run(struct data_plane *d, struct plane_changes *out)
{
	size_t empty;

	if (!d->known)
		return;
	overlay_run(d, &out->links);
	empty = rules_begin(d, &out->rules);
	while (d->due) {
		struct plane_record *r = d->due;

		d->due = r->next_due;
		r->is_due = 0;
		run_record(d, r, out);
		if (r->bytes)
			continue;
		map_remove(&d->records, slice_of(r->id));
		free_plane_record(r);
	}
	rules_end(&out->rules, empty);
}

void data_plane_repeat(struct data_plane *d, enum netlink_family family)
{
	records_due(d);
	if (family == NETLINK_LINKS) {
		wanted_repeat(&d->entries, "");	/* the kernel accepted the others */
		networks_due(d);
		return;
	}
	wanted_forget(&d->rules, "");
	d->nodes_due = 1;
	if (d->table == TABLE_MADE)
		d->table = TABLE_UNKNOWN;	/* as the last accepted transaction left it */
}
