/* Subnets for networks and addresses for tasks. Implements parts of allocate.h. */
#include "applets/manager/network/allocate.h"
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "base/ip.h"
#include "applets/lib/net/netmap.h"
#include "applets/lib/model/interface.h"

/* A subnet; bits = length of its prefix. */
struct prefix {
	uint32_t base;
	unsigned bits;
};

static uint32_t size_of(struct prefix p)
{
	return p.bits == 0 ? 0 : UINT32_C(1) << (32 - p.bits);	/* 0 means 2^32 */
}

static int prefix_parse(const char *text, struct prefix *p)
{
	struct slice rest = slice_of(text), base = slice_cut(&rest, '/');
	uint64_t bits;

	if (ipv4_parse(base, &p->base) < 0 || slice_to_u64(rest, 32, &bits) < 0)
		return ERR_INVALID;
	p->bits = (unsigned)bits;
	return 0;
}

int allocate_pools_fit(const struct strings *pools, uint64_t bits)
{
	struct prefix p;

	for (uint32_t i = 0; i < pools->count; i++) {
		if (prefix_parse(pools->items[i], &p) < 0 || p.bits > bits)
			return 0;
	}
	return 1;
}

static int prefix_contains(struct prefix p, uint32_t address)
{
	return p.bits == 0 || (address ^ p.base) >> (32 - p.bits) == 0;
}

static int prefixes_overlap(struct prefix a, struct prefix b)
{
	return prefix_contains(a, b.base) || prefix_contains(b, a.base);
}

static const struct ipam_config *ipam_of(const struct network_spec *spec)
{
	return spec->ipam.config.count ? LIST_AT(&spec->ipam.config, struct ipam_config, 0) : NULL;
}

/* Returns a network whose subnet overlaps p, and that subnet; NULL if p overlaps no subnet. */
static const struct network *find_overlap(const struct state *s, struct prefix p,
					  struct prefix *theirs)
{
	for (struct map_entry *e = state_first(s, OBJECT_NETWORK); e; e = map_next(e)) {
		const struct network *n = state_entry(e);
		const struct ipam_config *config = ipam_of(&n->spec);

		if (config && config->subnet && prefix_parse(config->subnet, theirs) == 0 &&
		    prefixes_overlap(p, *theirs))
			return n;
	}
	return NULL;
}

static int compare_bases(const void *a, const void *b)
{
	uint32_t x = ((const struct prefix *)a)->base, y = ((const struct prefix *)b)->base;

	return (x > y) - (x < y);
}

enum { NETWORK_BITS_MIN = 16 };	/* a larger subnet is no network's, and so no bridge's */

/* What a new subnet avoids, besides the networks. */
enum {
	AVOID_WIDE_ROUTES = 1 << 0,	/* one may cover the whole pool */
	AVOID_ROUTES = 1 << 1,		/* the others, with the bridges that nodes cannot remove */
	AVOID_RELEASED = 1 << 2,
};

static void add_prefix(struct arena *a, struct list *all, struct prefix p)
{
	all->items = arena_grow(a, all->items, all->count, sizeof(p));
	*LIST_AT(all, struct prefix, all->count++) = p;
}

static void add_node_routes(const struct node *n, int avoided, struct arena *a, struct list *all)
{
	for (uint32_t i = 0; i < n->description.routes.count; i++) {
		struct prefix p;

		if (prefix_parse(n->description.routes.items[i], &p) == 0 &&
		    (avoided & (p.bits < NETWORK_BITS_MIN ? AVOID_WIDE_ROUTES : AVOID_ROUTES)))
			add_prefix(a, all, p);
	}
}

/* Returns the subnets (struct prefix) of all networks, and those to avoid. They are sorted, so that
 * choose_in looks at each of them once. A network may have again what its `owner` has released. */
static struct list sorted_subnets(const struct state *s, int avoided, uint64_t owner,
				  struct arena *a)
{
	struct list all = { NULL, 0 };

	for (struct map_entry *e = state_first(s, OBJECT_NODE); e; e = map_next(e))
		add_node_routes(state_entry(e), avoided, a, &all);
	for (uint32_t i = 0; i < RELEASED_SUBNETS_MAX && (avoided & AVOID_RELEASED); i++) {
		const struct released_subnet *released = &s->released.items[i];

		if (released->bits >= NETWORK_BITS_MIN && released->owner != owner)
			add_prefix(a, &all, (struct prefix){ released->first, released->bits });
	}
	for (struct map_entry *e = state_first(s, OBJECT_NETWORK); e; e = map_next(e)) {
		const struct network *n = state_entry(e);
		const struct ipam_config *config = ipam_of(&n->spec);
		struct prefix p;

		if (config && config->subnet && prefix_parse(config->subnet, &p) == 0)
			add_prefix(a, &all, p);
	}
	if (all.count)
		qsort(all.items, all.count, sizeof(struct prefix), compare_bases);
	return all;
}

/* Finds the first free subnet of a pool. out->bits: the size that it should have. */
static int choose_in(const struct list *sorted, struct prefix pool, struct prefix *out)
{
	const struct prefix *used = sorted->items;
	uint64_t size = UINT64_C(1) << (32 - out->bits), at = pool.base;
	uint64_t end = at + (UINT64_C(1) << (32 - pool.bits));

	for (uint32_t i = 0; i < sorted->count && used[i].base < at + size; i++) {
		uint64_t past = used[i].base + (UINT64_C(1) << (32 - used[i].bits));

		if (past > at)
			at = (past + size - 1) / size * size;
	}
	out->base = (uint32_t)at;
	return at + size <= end ? 0 : ERR_LIMIT;
}

static int choose_subnet(const struct state *s, const struct cluster *c, struct arena *a,
			 uint64_t owner, struct prefix *out, struct errmsg *msg)
{
	/* Each attempt finds room where the earlier ones have found none. */
	static const int attempts[] = {
		AVOID_WIDE_ROUTES | AVOID_ROUTES | AVOID_RELEASED, AVOID_WIDE_ROUTES | AVOID_ROUTES,
		AVOID_ROUTES | AVOID_RELEASED, AVOID_ROUTES, 0,
	};
	struct prefix pool = { 10U << 24, 8 };
	uint32_t count = c ? c->default_addr_pool.count : 0;

	out->bits = c && c->subnet_size ? (unsigned)c->subnet_size : 24;
	for (size_t k = 0; k < sizeof(attempts) / sizeof(*attempts); k++) {
		const struct list used = sorted_subnets(s, attempts[k], owner, a);

		for (uint32_t i = 0; i < count; i++) {
			if (prefix_parse(c->default_addr_pool.items[i], &pool) == 0 &&
			    pool.bits <= out->bits && choose_in(&used, pool, out) == 0)
				return 0;
		}
		if (count == 0 && choose_in(&used, pool, out) == 0)
			return 0;
	}
	return errmsg_set(msg, ERR_LIMIT, "could not find an available, non-overlapping IPv4 "
			  "address pool among the defaults to assign to the network");
}

static int check_subnet(const struct state *s, const char *text, struct prefix *p,
			struct errmsg *msg)
{
	const struct network *other;
	struct prefix theirs;
	char base[16];

	if (prefix_parse(text, p) < 0)
		return errmsg_set(msg, ERR_INVALID, "invalid subnet %s: an IPv4 prefix such as "
				  "10.1.0.0/24 is expected", text);
	if (p->bits < NETWORK_BITS_MIN || p->bits > 29)
		return errmsg_set(msg, ERR_INVALID, "invalid subnet %s: its size is not between "
				  "/16 and /29", text);
	if (p->base & (size_of(*p) - 1)) {
		ipv4_format(p->base & ~(size_of(*p) - 1), base);
		return errmsg_set(msg, ERR_INVALID, "invalid subnet %s: it should be %s/%u", text,
				  base, p->bits);
	}
	other = find_overlap(s, *p, &theirs);
	if (other)
		return errmsg_set(msg, ERR_IN_USE, "subnet %s overlaps with the one of network %s "
				  "(%s)", text, other->spec.name, ipam_of(&other->spec)->subnet);
	return 0;
}

/* A gateway may be followed by its prefix length. */
static int gateway_parse(const char *text, uint32_t *address)
{
	struct slice rest = slice_of(text);

	return ipv4_parse(slice_cut(&rest, '/'), address);
}

static int is_host(struct prefix p, uint32_t address)
{
	return prefix_contains(p, address) && address != p.base && address != p.base +
		size_of(p) - 1;
}

/* Checks the range for containers, and the reserved addresses. */
static int check_range(const struct ipam_config *c, struct prefix subnet, struct errmsg *msg)
{
	const char *wrong = NULL;
	struct prefix p;

	if (slice_of(c->ip_range).len &&
	    (prefix_parse(c->ip_range, &p) < 0 || p.bits < subnet.bits ||
	    !prefix_contains(subnet, p.base) || (p.base & (size_of(p) - 1))))
		wrong = c->ip_range;
	for (uint32_t i = 0; i < c->auxiliary_addresses.count; i++) {
		const char *text = c->auxiliary_addresses.items[i].value;

		if (gateway_parse(text, &p.base) < 0 || !is_host(subnet, p.base))
			wrong = text;
	}
	return wrong ? errmsg_set(msg, ERR_INVALID, "%s is not a part of the subnet", wrong) : 0;
}

/* Returns what the user wants for IPv4 or IPv6, or NULL. */
static const struct ipam_config *given_config(const struct network_spec *spec, int ipv6)
{
	for (uint32_t i = 0; i < spec->ipam.config.count; i++) {
		const struct ipam_config *c = LIST_AT(&spec->ipam.config, struct ipam_config, i);

		if (ipv6 == (c->subnet && strchr(c->subnet, ':') != NULL))
			return c;
	}
	return NULL;
}

/* Reads the IPv6 subnet of a stored network. Returns 0 if it has one. */
static int ipv6_of(const struct network_spec *spec, struct ip_subnet *subnet)
{
	return spec->ipam.config.count < 2 ? ERR_NOT_FOUND : ipv6_parse_subnet(slice_of(
		LIST_AT(&spec->ipam.config, struct ipam_config, 1)->subnet), subnet);
}

static const char *ipv6_text(struct arena *a, const struct ip_subnet *subnet, uint32_t ipv4)
{
	return ip_format(ip_in_network(subnet, ipv4), arena_new(a, IP_TEXT_MAX));
}

/* RFC 4291, 2.4; the first prefix has the loopback and the mapped IPv4 addresses. */
static bool is_reserved_ipv6(const struct ip_subnet *subnet)
{
	static const struct ip_subnet reserved[] = {
		{ { { 0 } }, 64 }, { { { 0xfe, 0x80 } }, 10 }, { { { 0xff } }, 8 },
	};
	bool is_reserved = false;

	for (size_t i = 0; i < sizeof(reserved) / sizeof(*reserved); i++)
		is_reserved |= ip_overlap(subnet, &reserved[i]);
	return is_reserved;
}

/* Adds the given IPv6 subnet. NULL: derives it from the IPv4 subnet, so that no other network has
 * it. */
static int allocate_ipv6(const struct state *s, struct arena *a, const char *given,
			 const uint32_t ipv4[2], struct ipam_config *out, struct errmsg *msg)
{
	struct ip_subnet subnet, theirs;

	out->subnet = given ? given : arena_printf(a, "fd5b:%x:%x::/64", ipv4[0] >> 16,
						   ipv4[0] & 0xffff);
	if (ipv6_parse_subnet(slice_of(out->subnet), &subnet) < 0)
		return errmsg_set(msg, ERR_INVALID, "invalid subnet %s: an IPv6 prefix such as "
				  "fd00:1::/64 is expected, of length 96 at most", given);
	if (is_reserved_ipv6(&subnet))
		return errmsg_set(msg, ERR_INVALID, "invalid subnet %s: it has link-local, "
				  "multicast or other reserved addresses; use a prefix such as "
				  "fd00:1::/64", given);
	for (struct map_entry *e = state_first(s, OBJECT_NETWORK); e; e = map_next(e)) {
		const struct network *n = state_entry(e);

		if (ipv6_of(&n->spec, &theirs) == 0 && ip_overlap(&subnet, &theirs))
			return errmsg_set(msg, ERR_IN_USE, "subnet %s overlaps with the one of "
					  "network %s", out->subnet, n->spec.name);
	}
	out->gateway = ipv6_text(a, &subnet, ipv4[1]);
	return 0;
}

static int check_vxlan_id(const struct state *s, struct prefix p, struct errmsg *msg)
{
	for (struct map_entry *e = state_first(s, OBJECT_NETWORK); e; e = map_next(e)) {
		const struct network *n = state_entry(e);
		struct prefix theirs;

		if (n->spec.ipam.config.count &&
		    prefix_parse(ipam_of(&n->spec)->subnet, &theirs) == 0 &&
		    netmap_vxlan_id(theirs.base) == netmap_vxlan_id(p.base))
			return errmsg_set(msg, ERR_IN_USE, "this subnet would have the VXLAN id of "
					  "network %s: choose another subnet", n->spec.name);
	}
	return 0;
}

int allocate_subnet(const struct state *s, const struct cluster *cluster, struct arena *a,
		    struct network_spec *spec, struct errmsg *msg)
{
	const struct ipam_config *given = given_config(spec, 0), *given6 = given_config(spec, 1);
	struct ipam_config *config = arena_array(a, 2, sizeof(*config));
	uint32_t gateway, count = (given ? 1U : 0U) + (given6 ? 1U : 0U);
	struct prefix p;
	char text[16];
	int err;

	if (spec->ipam.config.count > count)
		return errmsg_set(msg, ERR_INVALID, "a network can have only one IPv4 subnet and "
			"one IPv6 subnet");
	if (given6 && !spec->enable_ipv6)
		return errmsg_set(msg, ERR_INVALID, "subnet %s: the network needs the option "
				  "--ipv6", given6->subnet);
	if (given)
		*config = *given;
	err = config->subnet ? check_subnet(s, config->subnet, &p, msg)
			     : choose_subnet(s, cluster, a, state_subnet_owner(spec), &p, msg);
	if (err == 0)
		err = check_range(config, p, msg);
	if (err == 0)
		err = check_vxlan_id(s, p, msg);
	if (err < 0)
		return err;
	gateway = p.base + 1;
	if (config->gateway && (gateway_parse(config->gateway, &gateway) < 0 ||
				!is_host(p, gateway)))
		return errmsg_set(msg, ERR_INVALID, "invalid gateway %s: it is not an address in "
				  "the subnet", config->gateway);
	ipv4_format(p.base, text);
	config->subnet = arena_printf(a, "%s/%u", text, p.bits);
	ipv4_format(gateway, text);
	config->gateway = arena_str(a, slice_of(text));
	if (spec->enable_ipv6)
		err = allocate_ipv6(s, a, given6 ? given6->subnet : NULL,
				    (uint32_t[]){ p.base, gateway }, &config[1], msg);
	if (given6 && given6->gateway && interface_is_direct_driver(spec->driver))
		config[1].gateway = given6->gateway;	/* a router's */
	spec->ipam.config = (struct list){ config, spec->enable_ipv6 ? 2 : 1 };
	if (!spec->ipam.driver)
		spec->ipam.driver = "default";
	return err;
}

/* ---- addresses ---- */

struct pool {
	struct prefix prefix;
	uint32_t gateway;
	const char *network_id;
	const struct state *state;	/* knows the addresses of stored tasks */
	unsigned char *used;	/* one bit for each address: taken in another way */
	unsigned char *kept;	/* likewise: only for a user who names it */
	uint32_t from, to;	/* the offsets between them may be free for tasks */
};

struct pools {
	const struct state *state;
	struct arena *arena;
	const struct network *ingress;
	struct map pools;	/* network id -> struct pool */
};

static void mark_address(const struct pool *pool, unsigned char *bits, uint32_t address)
{
	uint32_t at = address - pool->prefix.base;

	if (prefix_contains(pool->prefix, address))
		bits[at / 8] = (unsigned char)(bits[at / 8] | 1U << at % 8);
}

static void take_address(struct pool *pool, uint32_t address)
{
	mark_address(pool, pool->used, address);
}

/* Keeps a service's fixed address free, also while it has no task. */
static void keep_fixed_address(struct pool *pool, const char *network_id, const struct service *s)
{
	const struct list *targets = &s->spec.task_template.networks;
	uint32_t address;

	for (uint32_t i = 0; i < targets->count; i++) {
		const struct network_target *t = LIST_AT(targets, struct network_target, i);

		if (t->driver_opts.count && strcmp(t->target, network_id) == 0 &&
		    ipv4_parse(slice_of(interface_address(t)), &address) == 0)
			mark_address(pool, pool->kept, address);
	}
}

/* A direct network is often the nodes' own LAN. */
static void keep_node_addresses(struct pool *pool)
{
	uint32_t address;

	for (struct map_entry *e = state_first(pool->state, OBJECT_NODE); e; e = map_next(e)) {
		const struct node *n = state_entry(e);

		if (ipv4_parse(slice_of(n->status.addr), &address) == 0)
			mark_address(pool, pool->kept, address);
	}
}

static void take_virtual_ips(struct pool *pool, const char *network_id, const struct service *s)
{
	const struct list *vips = &s->endpoint.virtual_ips;

	for (uint32_t i = 0; i < vips->count; i++) {
		const struct virtual_ip *v = LIST_AT(vips, struct virtual_ip, i);
		struct prefix address;

		if (strcmp(v->network_id, network_id) == 0 && prefix_parse(v->addr, &address) == 0)
			take_address(pool, address.base);
	}
}

/* Returns the addresses of one network; NULL if its subnet is unusable. */
static struct pool *pool_open(struct pools *p, const struct network *n)
{
	struct pool *pool = map_get(&p->pools, slice_of(n->meta.id));
	const struct ipam_config *config = ipam_of(&n->spec);
	struct prefix range;
	uint32_t address;

	if (pool)
		return pool;
	pool = arena_new(p->arena, sizeof(*pool));
	if (!config || prefix_parse(config->subnet, &pool->prefix) < 0 ||
	    pool->prefix.bits < 16 || pool->prefix.bits > 30 ||
	    check_range(config, pool->prefix, NULL) < 0)
		return NULL;
	pool->state = p->state;
	pool->network_id = n->meta.id;
	pool->used = arena_new(p->arena, (size_of(pool->prefix) + 7) / 8);
	pool->kept = arena_new(p->arena, (size_of(pool->prefix) + 7) / 8);
	if (prefix_parse(config->ip_range, &range) < 0)
		range = pool->prefix;
	pool->from = range.base - pool->prefix.base;
	pool->to = pool->from + size_of(range);
	for (uint32_t i = 0; i < config->auxiliary_addresses.count; i++) {
		if (gateway_parse(config->auxiliary_addresses.items[i].value, &address) == 0)
			take_address(pool, address);
	}
	take_address(pool, pool->prefix.base);
	take_address(pool, pool->prefix.base + size_of(pool->prefix) - 1);
	pool->gateway = pool->prefix.base + 1;
	if (config->gateway)
		(void)gateway_parse(config->gateway, &pool->gateway);
	take_address(pool, pool->gateway);
	for (struct map_entry *e = state_first(p->state, OBJECT_SERVICE); e; e = map_next(e)) {
		take_virtual_ips(pool, n->meta.id, state_entry(e));
		keep_fixed_address(pool, n->meta.id, state_entry(e));
	}
	if (interface_is_direct_driver(n->spec.driver))
		keep_node_addresses(pool);
	map_set(&p->pools, slice_of(n->meta.id), pool);
	return pool;
}

struct pools *pools_new(const struct state *s, struct arena *a)
{
	struct pools *p = arena_new(a, sizeof(*p));

	p->state = s;
	p->arena = a;
	p->ingress = ingress_network(s);
	map_init(&p->pools);
	return p;
}

void pools_free(struct pools *p)
{
	map_done(&p->pools);
}

/* at: the offset in the subnet. */
static int is_taken(const struct pool *pool, uint32_t at)
{
	return ((pool->used[at / 8] | pool->kept[at / 8]) >> at % 8 & 1) ||
	       state_has_task_at(pool->state, pool->prefix.base + at);
}

struct address_use allocate_use(const struct state *s, struct arena *a, const struct network *n)
{
	struct pools pools = { .state = s, .arena = a };
	const struct pool *pool = pool_open(&pools, n);
	struct address_use use = { 0, 0 };

	for (uint32_t at = 0; pool && at < size_of(pool->prefix); at++) {
		if (is_taken(pool, at))
			use.taken++;
		else
			use.free += at >= pool->from && at < pool->to;
	}
	pools_free(&pools);
	return use;
}

/* Finds the lowest free address, without marking it as used. A removed service's virtual IP comes
 * last. ERR_LIMIT: all are in use. */
static int find_free(struct pool *pool, uint32_t *address)
{
	while (pool->from < pool->to && is_taken(pool, pool->from))
		pool->from++;
	for (uint32_t at = pool->from; at < pool->to; at++) {
		*address = pool->prefix.base + at;
		if (!is_taken(pool, at) &&
		    !released_ips_has(&pool->state->released_ips, pool->network_id, *address))
			return 0;
	}
	*address = pool->prefix.base + pool->from;
	return pool->from < pool->to ? 0 : ERR_LIMIT;
}

int allocate_check_address(const struct network *n, const char *wanted, struct errmsg *msg)
{
	const struct ipam_config *config = ipam_of(&n->spec);
	const struct labels *reserved = &config->auxiliary_addresses;
	uint32_t address, other;
	struct prefix subnet;

	if (prefix_parse(config->subnet, &subnet) < 0 ||
	    ipv4_parse(slice_of(wanted), &address) < 0 || !is_host(subnet, address))
		return errmsg_set(msg, ERR_INVALID, "invalid address %s: it is not in the subnet "
				  "of network %s (%s)", wanted, n->spec.name, config->subnet);
	for (uint32_t i = 0; i <= reserved->count; i++) {
		const char *text = i ? reserved->items[i - 1].value : config->gateway;

		if (gateway_parse(text, &other) == 0 && other == address)
			return errmsg_set(msg, ERR_IN_USE, "address %s is already in use in "
					  "network %s", wanted, n->spec.name);
	}
	return 0;
}

/* Returns 1 if an earlier task of t's service has the address. Its node is lost:
 * fixed_address.c. */
static int is_predecessors(const struct state *s, const struct task *t, uint32_t address)
{
	struct state_tasks it;
	struct prefix has;

	for (const struct task *o = state_service_tasks(s, t->service_id, &it); o;
	     o = state_tasks_next(&it)) {
		const struct network_attachment *n = o->networks_attachments.items;
		uint32_t count = task_occupies_node(o) ? o->networks_attachments.count : 0;

		for (uint32_t i = 0; i < count; i++)
			if (n[i].addresses.count &&
			    prefix_parse(n[i].addresses.items[0], &has) == 0 && has.base == address)
				return 1;
	}
	return 0;
}

/* Reads the address that a user wants for the task. */
static int take_wanted(const struct pool *pool, const struct network *n, const struct task *t,
		       const char *wanted, uint32_t *address, struct errmsg *msg)
{
	uint32_t at;

	if (allocate_check_address(n, wanted, msg) < 0 || ipv4_parse(slice_of(wanted), address) < 0)
		return ERR_INVALID;
	at = *address - pool->prefix.base;
	if (task_is_attachment(t) ? is_taken(pool, at) :
	    (pool->used[at / 8] >> at % 8 & 1) ||
	    (state_has_task_at(pool->state, *address) &&
	     !is_predecessors(pool->state, t, *address)))
		return errmsg_set(msg, ERR_IN_USE, "address %s is already in use in network %s",
				  wanted, n->spec.name);
	return 0;
}

/* Returns the address that is wanted for t, or a free one if that is NULL or "", with the subnet's
 * prefix length; NULL with msg if it is taken, or if all are. t may be NULL if `wanted` is. */
static const char *choose_address(struct pools *p, const struct network *n, const struct task *t,
				  const char *wanted, struct errmsg *msg)
{
	struct pool *pool = pool_open(p, n);
	uint32_t address;
	char text[16];

	if (pool && wanted && *wanted) {
		if (take_wanted(pool, n, t, wanted, &address, msg) < 0)
			return NULL;
	} else if (!pool || find_free(pool, &address) < 0) {
		errmsg_set(msg, ERR_LIMIT, "no free address in network %s", n->spec.name);
		return NULL;
	}
	ipv4_format(address, text);
	return arena_printf(p->arena, "%s/%u", text, pool->prefix.bits);
}

/* Returns the address that a trial's predecessor has in the network, or NULL. */
static const char *borrow_address(const struct pools *p, const struct network *n,
				  const struct task *t)
{
	const struct task *old = t->is_trial ? state_task(p->state, t->replaces) : NULL;

	for (uint32_t i = 0; old && i < old->networks_attachments.count; i++) {
		const struct network_attachment *in =
			LIST_AT(&old->networks_attachments, struct network_attachment, i);

		if (in->addresses.count && strcmp(in->network.id, n->meta.id) == 0)
			return in->addresses.items[0];
	}
	return NULL;
}

static int attach_network(struct pools *p, const struct network *n, const struct task *t,
			  const char *wanted, struct network_attachment *out, struct errmsg *msg)
{
	const char *borrowed =
		(wanted && *wanted) || !pool_open(p, n) ? NULL : borrow_address(p, n, t);
	const char *address = borrowed ? borrowed : choose_address(p, n, t, wanted, msg);
	struct ip_subnet subnet;
	struct prefix ipv4;

	if (!address)
		return ERR_LIMIT;
	out->network.id = n->meta.id;
	out->network.spec.name = n->spec.name;
	out->network.spec.labels = n->spec.labels;
	out->addresses = strings_with(p->arena, &out->addresses, address);
	if (ipv6_of(&n->spec, &subnet) == 0 && prefix_parse(address, &ipv4) == 0)
		out->addresses = strings_with(p->arena, &out->addresses,
			arena_printf(p->arena, "%s/%u", ipv6_text(p->arena, &subnet, ipv4.base),
				     subnet.bits));
	return 0;
}

static struct strings aliases_of(struct arena *a, const struct task *t,
				 const struct network_target *target)
{
	struct strings all = { 0 };

	if (t->service_name)
		all = strings_with(a, &all, t->service_name);
	for (uint32_t i = 0; i < target->aliases.count; i++) {
		const char *alias = target->aliases.items[i];

		/* Nodes refuse a netmap with an empty name. */
		if (*alias && !strings_have(&all, alias))
			all = strings_with(a, &all, alias);
	}
	return all;
}

static int has_attachment(const struct network_attachment *list, uint32_t count, const char *id)
{
	for (uint32_t i = 0; i < count; i++) {
		if (strcmp(list[i].network.id, id) == 0)
			return 1;
	}
	return 0;
}

static void take_all(struct pools *p, const struct list *attachments)
{
	for (uint32_t i = 0; i < attachments->count; i++) {
		struct network_attachment *n = LIST_AT(attachments, struct network_attachment, i);
		struct prefix address;

		if (prefix_parse(n->addresses.items[0], &address) == 0)
			take_address(map_get(&p->pools, slice_of(n->network.id)), address.base);
	}
}

int pools_attach(struct pools *p, const struct service *service, struct task *t,
		 struct errmsg *msg)
{
	const struct list *targets = &t->spec.networks;
	struct network_attachment *out = arena_array(p->arena, targets->count + 1, sizeof(*out));
	uint32_t count = 0;
	int err = 0;

	for (uint32_t i = 0; i < targets->count && err == 0; i++) {
		const struct network_target *target = LIST_AT(targets, struct network_target, i);
		const struct network *n = state_network(p->state, target->target);

		if (network_is_engines(target->target) || interface_is_local(target))
			continue;
		if (!n)
			return errmsg_set(msg, ERR_NOT_FOUND, "network %s not found",
					  target->target ? target->target : "");
		if (has_attachment(out, count, n->meta.id))
			continue;
		out[count].aliases = aliases_of(p->arena, t, target);
		err = attach_network(p, n, t, interface_address(target), &out[count++], msg);
	}
	if (err == 0 && service && service_has_ingress(service)) {
		if (!p->ingress)
			return errmsg_set(msg, ERR_NOT_FOUND, "service needs ingress network, "
					  "but no ingress network is present");
		if (!has_attachment(out, count, p->ingress->meta.id))
			err = attach_network(p, p->ingress, t, NULL, &out[count++], msg);
	}
	if (err < 0)
		return err;
	t->networks_attachments = (struct list){ out, count };
	take_all(p, &t->networks_attachments);
	return 0;
}

/* ---- virtual IPs ---- */

static const struct virtual_ip *find_virtual_ip(const struct list *list, const char *network_id)
{
	for (uint32_t i = 0; i < list->count; i++) {
		const struct virtual_ip *v = LIST_AT(list, struct virtual_ip, i);

		if (strcmp(v->network_id, network_id) == 0)
			return v;
	}
	return NULL;
}

/* Returns the address that a removed service of this name had, if it is free; else as
 * choose_address. */
static const char *choose_virtual_ip(struct pools *p, const struct network *n, const char *name,
				     struct errmsg *msg)
{
	const uint32_t former = released_ips_find(&p->state->released_ips, n->meta.id, name);
	const struct pool *pool = pool_open(p, n);
	char text[16];

	if (!pool || !prefix_contains(pool->prefix, former) ||
	    is_taken(pool, former - pool->prefix.base))
		return choose_address(p, n, NULL, NULL, msg);
	ipv4_format(former, text);
	return arena_printf(p->arena, "%s/%u", text, pool->prefix.bits);
}

int pools_virtual_ips(struct pools *p, struct service *service, struct errmsg *msg)
{
	const struct list *targets = &service->spec.task_template.networks;
	const struct list had = service->endpoint.virtual_ips;
	struct list wanted = { 0 };
	uint32_t kept = 0;

	wanted.items = arena_array(p->arena, targets->count, sizeof(struct virtual_ip));
	for (uint32_t i = 0; i < targets->count; i++) {
		const struct network_target *target = LIST_AT(targets, struct network_target, i);
		const struct network *n = state_network(p->state, target->target);
		struct virtual_ip *to = LIST_AT(&wanted, struct virtual_ip, wanted.count);
		const struct virtual_ip *old;
		struct prefix address;

		/* The name of a service with a fixed address leads to that address. */
		if (!n || service->endpoint.spec.mode != ENDPOINT_VIP ||
		    interface_is_direct_driver(n->spec.driver) || interface_address(target) ||
		    find_virtual_ip(&wanted, n->meta.id))
			continue;
		old = find_virtual_ip(&had, n->meta.id);
		kept += old != NULL;
		to->network_id = n->meta.id;
		to->addr = old ? old->addr : choose_virtual_ip(p, n, service->spec.name, msg);
		if (!to->addr)
			return ERR_LIMIT;
		if (!old && prefix_parse(to->addr, &address) == 0)
			take_address(map_get(&p->pools, slice_of(n->meta.id)), address.base);
		wanted.count++;
	}
	service->endpoint.virtual_ips = wanted;
	return kept != wanted.count || kept != had.count;
}

void allocate_first_virtual_ips(struct pools *p, const struct service_spec *spec,
				struct endpoint *endpoint)
{
	const struct list *targets = &spec->task_template.networks;
	struct service service = { .spec = *spec, .endpoint = *endpoint };
	bool has_options = false;	/* such as a fixed address, which moves others' addresses */
	int result;

	for (uint32_t i = 0; i < targets->count; i++)
		has_options |= LIST_AT(targets, struct network_target, i)->driver_opts.count > 0;
	if (has_options)
		pools_free(p);
	result = pools_virtual_ips(p, &service, NULL);
	if (result > 0)
		*endpoint = service.endpoint;
	if (has_options || result < 0)
		pools_free(p);
}

void allocate_virtual_ips(const struct state *s, struct arena *a, const struct service_spec *spec,
			  struct endpoint *endpoint)
{
	struct pools pools = { .state = s, .arena = a };

	allocate_first_virtual_ips(&pools, spec, endpoint);
	pools_free(&pools);
}
