/* Implements named_ports.h. Each task with such a server gets two nftables chains of its own, so a
 * node without such a task has no extra rules. */
#include "applets/worker/network/named_ports.h"
#include <endian.h>
#include <linux/in.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <string.h>
#include "applets/lib/routes/route.h"
#include "applets/worker/network/rules.h"
#include "applets/lib/model/task.h"

enum {
	WORD_DIGITS = 8, /* the kernel prints an address as words of 32 bits, in its byte order */
	AFTER_TRANSLATION = 300,
	BEFORE_ZONES = -310, /* an nftables priority, before that of the chain "enter" */
	SOURCE_PORT = 0,
	DESTINATION_PORT = 2,
	QUOTED_PROTOCOL = 8 + 9, /* offsets in an ICMP error, which quotes a packet (RFC 792) */
	QUOTED_SOURCE = 8 + 12,
	QUOTED_PORT = 8 + 20,
	ICMP_UNREACHABLE = 3,
};

/* ---- the kernel's tables ---- */

static struct slice cut_table_column(struct slice *line)
{
	while (line->len && line->data[0] == ' ')
		*line = slice_after(*line, " ");
	return slice_cut(line, ' ');
}

/* Returns the value of the text's last digits; other characters count as 0. */
static uint32_t read_last_word(struct slice text)
{
	static const char digits[] = "0123456789ABCDEF";
	uint32_t value = 0;

	for (size_t i = 0; i < text.len; i++)
		value = value << 4 | (uint32_t)(slice_find(slice_of(digits), text.data[i]) & 15);
	return value;
}

/* A line reads "0: 0301000A:0050 00000000:0000 0A ...". */
bool named_ports_parse(struct slice line, struct named_port *out, struct ip *address)
{
	(void)cut_table_column(&line); /* its number */
	struct slice port = cut_table_column(&line);
	const struct slice words = slice_cut(&port, ':');

	(void)cut_table_column(&line); /* the peer */
	const struct slice state = cut_table_column(&line);

	if (words.len != WORD_DIGITS && words.len != (size_t)4 * WORD_DIGITS)
		return false;
	*address = IP_ANY_V4;
	for (size_t i = 0; i < words.len; i += WORD_DIGITS) {
		const uint32_t word = read_last_word((struct slice){ words.data + i, WORD_DIGITS });

		memcpy(address->bytes + sizeof(address->bytes) - (words.len - i) / 2, &word,
		       sizeof(word));
	}
	/* TCP_LISTEN, and the TCP_CLOSE of a UDP socket without a peer. */
	*out = (struct named_port){ .protocol = slice_is(state, "0A") ? IPPROTO_TCP : IPPROTO_UDP,
				    .address = ip_v4(*address),
				    .port = (uint16_t)read_last_word(port) };
	return slice_is(state, "0A") || slice_is(state, "07");
}

/* ---- the ports ---- */

/* Returns true if a published port or a route leads to this port of the service's tasks. */
static bool is_entered_port(const struct netmap *map, const struct named_port *p)
{
	const int is_udp = p->protocol == IPPROTO_UDP;
	bool is_entered = false;

	for (uint32_t i = 0; i < map->port_count; i++) {
		const struct netmap_port *port = &map->ports[i];

		is_entered |=
			(port->protocol == NETMAP_UDP) == is_udp &&
			p->port == (port->backend_count ? port->backends->port : port->target);
	}
	for (uint32_t i = 0; i < map->route_count && !is_entered; i++) {
		struct lb_route *route;

		if (route_parse(map->routes[i], &route, NULL) < 0)
			continue;
		is_entered = (route_port(route, LB_UDP) != 0) == is_udp &&
			     route->set.port.value == p->port;
		route_free(route);
	}
	return is_entered;
}

/* Returns true if the clients of ports and routes reach the container in this network. */
static bool is_clients_network(const struct netmap_network *n, const struct netmap_task *t)
{
	return t->flags & NETMAP_FORWARDED ? !n->ingress : n->ingress;
}

/* Returns the network in which the task has this address, or NULL. Sets *has_clients to the result
 * of is_clients_network. */
static const struct netmap_network *find_tasks_network(const struct netmap *map, const char *id,
						       uint32_t address, bool *has_clients)
{
	for (uint32_t i = 0; i < map->network_count; i++) {
		const struct netmap_network *n = &map->networks[i];

		for (uint32_t k = 0; n->service_count && k < n->services->task_count; k++) {
			const struct netmap_task *t = &n->services->tasks[k];

			if (t->address != address || strcmp(t->id, id) != 0)
				continue;
			*has_clients = is_clients_network(n, t);
			return n;
		}
	}
	return NULL;
}

/* Returns the index of the entry for the same port, or t->count. */
static uint32_t find_named_port(const struct named_task *t, const struct named_port *p)
{
	uint32_t i = 0;

	while (i < t->count && (t->ports[i].port != p->port || t->ports[i].protocol != p->protocol))
		i++;
	return i;
}

/* Returns true for a port published in host mode. The engine's own NAT needs the replies from such
 * a port unchanged. */
static bool is_host_port(const struct task *task, const struct named_port *p)
{
	for (uint32_t i = 0; i < task->ports.count; i++) {
		const struct port_config *host = LIST_AT(&task->ports, struct port_config, i);

		if (host->target_port == p->port &&
		    (host->protocol == PROTOCOL_UDP) == (p->protocol == IPPROTO_UDP))
			return true;
	}
	return false;
}

/* Adds the ports at which the server listens only at its name's address, and then drops the ports
 * that clients reach anyway. */
static void note_listeners(struct named_task *t, const struct netmap *map, const struct task *task,
			   struct slice lines)
{
	for (int drops = 0; drops < 2; drops++) {
		for (struct slice rest = lines; rest.len;) {
			struct named_port p;
			struct ip address;

			if (!named_ports_parse(slice_cut(&rest, '\n'), &p, &address) ||
			    (ip_family(address) == IP_V6 && ip_is_set(address)))
				continue;
			bool has_clients = false;
			const struct netmap_network *n =
				find_tasks_network(map, task->meta.id, p.address, &has_clients);
			const uint32_t i = find_named_port(t, &p);

			if (drops && i < t->count && (!p.address || has_clients)) {
				t->ports[i] = t->ports[--t->count];
			} else if (!drops && i == t->count && i < NAMED_PORTS_MAX && n &&
				   !has_clients && is_entered_port(map, &p) &&
				   !is_host_port(task, &p)) {
				p.subnet = n->subnet;
				p.subnet_bits = n->subnet_bits;
				t->ports[t->count++] = p;
			}
		}
	}
}

bool named_ports_read(struct data_plane *d, const struct task *task, struct slice lines)
{
	struct plane_record *r = map_get(&d->records, slice_of(task->service_id));
	struct named_task *t = map_get(&d->named_tasks, slice_of(task->meta.id));
	struct netmap map;
	struct arena a;

	if (!r || !t)
		return false;
	const struct named_task before = *t;

	arena_init(&a);
	if (netmap_parse(&a, (struct slice){ r->text, r->bytes }, &map, NULL) == 0)
		note_listeners(t, &map, task, lines);
	arena_done(&a);
	if (before.count == t->count &&
	    memcmp(before.ports, t->ports, t->count * sizeof(*t->ports)) == 0)
		return false;
	record_due(d, r);
	return true;
}

/* Returns NULL in routable networks. There, replies to a client that is routed to the server's own
 * address take the same path as replies from a published port, and no rule could tell them
 * apart. */
const struct named_task *named_ports_find(const struct data_plane *d,
					  const struct netmap_network *network,
					  const struct netmap_task *task)
{
	const struct named_task *t = is_clients_network(network, task) && !d->nodes.is_routable ?
					     map_get(&d->named_tasks, slice_of(task->id)) :
					     NULL;

	return t && t->count ? t : NULL;
}

/* ---- the rules ---- */

static void match_transport_bytes(struct nft_rule *rule, uint32_t offset, const void *data,
				  uint32_t n)
{
	nft_payload(rule, NFT_PAYLOAD_TRANSPORT_HEADER, offset, n, NFT_REG_1);
	nft_equal(rule, NFT_REG_1, data, n);
}

static void begin_named_rule(struct nft_rule *rule, struct buf *out, const char *chain,
			     enum nft_end end, uint32_t address)
{
	nft_rule_begin(rule, out, plane_table(IP_V4), chain);
	nft_in_subnet(rule, end, &(struct ip_subnet){ ip_of_v4(address), 32 });
}

/* Adds the rules that send packets for `arrival`, the address that clients use, to the server's
 * address. The packet that an ICMP error quotes, for example an oversized one, gets the server's
 * address, too. */
static void add_arrival_rules(struct buf *out, const char *chain, uint32_t arrival,
			      const struct named_port *p)
{
	const uint16_t port = htobe16(p->port);
	struct nft_rule rule;

	begin_named_rule(&rule, out, chain, NFT_DESTINATION, arrival);
	match_protocol(&rule, p->protocol);
	match_transport_bytes(&rule, DESTINATION_PORT, &port, sizeof(port));
	nft_set_address(&rule, NFT_DESTINATION, p->address);
	nft_rule_end(&rule);
	begin_named_rule(&rule, out, chain, NFT_DESTINATION, arrival);
	match_protocol(&rule, IPPROTO_ICMP);
	match_transport_bytes(&rule, 0, &(uint8_t){ ICMP_UNREACHABLE }, 1);
	match_transport_bytes(&rule, QUOTED_PROTOCOL, &p->protocol, 1);
	match_transport_bytes(&rule, QUOTED_PORT, &port, sizeof(port));
	nft_set_icmp_address(&rule, QUOTED_SOURCE, p->address);
	nft_rule_end(&rule);
}

/* Adds the rule that makes the server's replies come from `arrival`, the address to which its
 * clients have connected. Replies to other tasks in the server's own network are not changed. */
static void add_departure_rule(struct buf *out, const char *chain, uint32_t arrival,
			       const struct named_port *p)
{
	const uint32_t mask = (uint32_t)(UINT64_C(0xffffffff) << (32 - p->subnet_bits));
	const uint16_t port = htobe16(p->port);
	struct nft_rule rule;

	begin_named_rule(&rule, out, chain, NFT_SOURCE, p->address);
	match_protocol(&rule, p->protocol);
	match_transport_bytes(&rule, SOURCE_PORT, &port, sizeof(port));
	nft_address(&rule, NFT_DESTINATION, NFT_REG_1);
	nft_mask(&rule, NFT_REG_1, htobe32(mask));
	nft_differs(&rule, NFT_REG_1, &(uint32_t){ htobe32(p->subnet) }, sizeof(uint32_t));
	nft_set_address(&rule, NFT_SOURCE, arrival);
	nft_rule_end(&rule);
}

static void want_named_chain(struct data_plane *d, const struct named_task *t, uint32_t arrival,
			     int is_arrival, struct buf *out)
{
	const struct nft_hook hook = { "filter",
				       is_arrival ? NF_INET_POST_ROUTING : NF_INET_PRE_ROUTING,
				       is_arrival ? AFTER_TRANSLATION : BEFORE_ZONES };
	const struct nft_table table = plane_table(IP_V4);
	char chain[CHAIN_NAME_MAX];

	(void)snprintf(chain, sizeof(chain), "%s", is_arrival ? "to-" : "from-"); /* it fits */
	ipv4_format(arrival, chain + strlen(chain));
	nft_add_chain(&d->rules.make, table, chain, &hook);
	nft_flush_chain(&d->rules.make, table, chain);
	for (uint32_t i = 0; i < t->count; i++)
		(is_arrival ? add_arrival_rules : add_departure_rule)(&d->rules.make, chain,
								      arrival, &t->ports[i]);
	nft_flush_chain(&d->rules.remove, table, chain);
	nft_remove_chain(&d->rules.remove, table, chain);
	wanted_add(&d->rules, chain, out);
}

void named_ports_want(struct data_plane *d, const struct netmap *map, struct buf *out)
{
	for (uint32_t i = 0; d->named_tasks.count && i < map->network_count; i++) {
		const struct netmap_network *n = &map->networks[i];

		for (uint32_t k = 0; n->service_count && k < n->services->task_count; k++) {
			const struct netmap_task *task = &n->services->tasks[k];
			const struct named_task *t = named_ports_find(d, n, task);

			for (int is_arrival = 0; t && is_arrival < 2; is_arrival++)
				want_named_chain(d, t, task->address, is_arrival, out);
		}
	}
}
