/*
 * The host's routes into private networks. A bridge has its route on the host, so a network of the
 * swarm hides such a route where they overlap. The managers choose subnets that avoid the routes of
 * all nodes; an overlap that remains is a problem.
 */
#include "applets/worker/network/host.h"
#include <string.h>
#include "applets/lib/net/fib.h"

enum {
	ROUTES_KEPT_MAX = 1024, /* a limit, because a host that is a router may have a million */
	ROUTES_TOLD_MAX = 64, /* the most routes to report: the managers store them with the node */
	/* the most interfaces to report, the oldest first: the managers store them with the node */
	INTERFACES_TOLD_MAX = 64,
	/* a VPN has a route to each peer, so report one subnet for all of them */
	TOLD_BITS_MAX = 24,
	/* A route to all of 10.0.0.0/8 says little about the addresses in use, and many providers
	 * set it. */
	NAMED_BITS_MIN = 9,
};

static struct slice route_as_key(const struct fib_route *route)
{
	return (struct slice){ (const char *)route, sizeof(*route) };
}

static struct fib_route route_of_entry(const struct map_entry *e)
{
	struct fib_route route;

	memcpy(&route, e->key.data, sizeof(route));
	return route;
}

/* Returns true for a route into the private ranges of RFC 1918, RFC 6598 and RFC 2544. */
static bool is_private_route(const struct fib_route *route)
{
	static const uint32_t ranges[][2] = { { 0x0a000000, 8 },
					      { 0xac100000, 12 },
					      { 0xc0a80000, 16 },
					      { 0x64400000, 10 },
					      { 0xc6120000, 15 } };

	for (size_t i = 0; i < sizeof(ranges) / sizeof(*ranges); i++) {
		if (route->bits >= ranges[i][1] && fib_overlaps(route, ranges[i][0], ranges[i][1]))
			return true;
	}
	return false;
}

void host_routes_message(struct data_plane *d, const struct netlink_message *message)
{
	struct fib_route route;
	int is_gone;

	if (fib_parse(message, &route, &is_gone) < 0 || !is_private_route(&route))
		return;
	if (is_gone)
		map_remove(&d->routes, route_as_key(&route));
	else if (d->routes.count < ROUTES_KEPT_MAX)
		map_set(&d->routes, route_as_key(&route), NULL);
	d->routes_due = 1;
}

void host_routes_forget_link(struct data_plane *d, int index)
{
	struct map_entry *next;

	for (struct map_entry *e = map_first(&d->routes); e; e = next) {
		next = map_next(e);
		if (route_of_entry(e).index != index)
			continue;
		map_remove(&d->routes, e->key);
		d->routes_due = 1;
	}
}

void host_routes_address_gone(struct data_plane *d, int index)
{
	for (struct map_entry *e = map_first(&d->addresses); e; e = map_next(e)) {
		const struct link_address *a = e->value;

		if (a->index == index && ip_family(a->address) == IP_V4)
			return;
	}
	host_routes_forget_link(d, index);
}

static const char *subnet_as_text(struct arena *a, uint32_t address, uint32_t bits)
{
	char text[16];

	ipv4_format(address & (uint32_t)(UINT64_MAX << (32 - bits)), text);
	return arena_printf(a, "%s/%u", text, bits);
}

static void name_hiding_networks(const struct data_plane *d, const struct fib_route *route,
				 struct arena *a, struct problems *problems)
{
	for (struct map_entry *e = map_first(&d->networks); e; e = map_next(e)) {
		const struct plane_network *n = e->value;

		if (n->bridge && route->bits >= NAMED_BITS_MIN &&
		    fib_overlaps(route, n->subnet, n->subnet_bits))
			problems_set(problems, PROBLEM_SUBNET, e->key.data,
				     subnet_as_text(a, route->subnet, route->bits));
	}
}

/* Reports each network whose IPv6 subnet contains one of the host's addresses. Unlike the check for
 * IPv4, this looks at the host's addresses instead of its routes. */
static void name_hidden_prefixes(const struct data_plane *d, struct problems *problems)
{
	char text[IP_TEXT_MAX];

	for (struct map_entry *e = map_first(&d->networks); e; e = map_next(e)) {
		const struct plane_network *n = e->value;
		const struct link_address *a =
			n->bridge && n->ipv6.bits ? data_plane_address_in(d, &n->ipv6) : NULL;

		if (a)
			problems_set(
				problems, PROBLEM_SUBNET, e->key.data,
				ip_format_subnet(&(struct ip_subnet){ a->address, a->bits }, text));
	}
}

struct strings data_plane_routes(struct data_plane *d, struct arena *a, struct problems *problems)
{
	struct strings told = { 0 };

	d->routes_due = 0;
	problems_clear(problems, PROBLEM_SUBNET, NULL);
	name_hidden_prefixes(d, problems);
	for (struct map_entry *e = map_first(&d->routes); e; e = map_next(e)) {
		const struct fib_route route = route_of_entry(e);
		const struct link *link = link_at(d, (uintptr_t)route.index);
		const char *text;

		if (link ? slice_has_prefix(slice_of(link->name), BRIDGE_INTERFACE_PREFIX) :
			   route.index != 0)
			continue;
		name_hiding_networks(d, &route, a, problems);
		text = subnet_as_text(a, route.subnet,
				      route.bits < TOLD_BITS_MAX ? route.bits : TOLD_BITS_MAX);
		if (told.count < ROUTES_TOLD_MAX && !strings_have(&told, text))
			told = strings_with(a, &told, text);
	}
	if (told.count)
		strings_sort(&told);
	return told;
}

struct labels host_routes_of_bridges(const struct data_plane *d, struct arena *a)
{
	struct labels all = { NULL, 0 };

	for (struct map_entry *e = map_first(&d->routes); e; e = map_next(e)) {
		const struct fib_route route = route_of_entry(e);
		const struct link *link = link_at(d, (uintptr_t)route.index);

		if (link && slice_has_prefix(slice_of(link->name), BRIDGE_INTERFACE_PREFIX))
			all = labels_with(a, &all, arena_str(a, slice_of(link->name)),
					  subnet_as_text(a, route.subnet, route.bits));
	}
	return all;
}

bool may_be_parent(const struct link *link)
{
	static const char *const passing[] = {
		"veth", "dm-", "di-", VXLAN_PREFIX, VXLAN_IPV6_PREFIX, BRIDGE_INTERFACE_PREFIX
	};
	const struct slice name = slice_of(link->name);

	for (size_t i = 0; i < sizeof(passing) / sizeof(*passing); i++) {
		if (slice_has_prefix(name, passing[i]))
			return false;
	}
	return !slice_is(name, "lo") && !slice_is(name, TUNNEL_INTERFACE) &&
	       !(slice_has_prefix(name, "br-") && name.len == LINK_NAME_MAX);
}

struct strings data_plane_interfaces(const struct data_plane *d, struct arena *a)
{
	struct strings told = { 0 };

	for (struct map_entry *e = map_first(&d->links); e && told.count < INTERFACES_TOLD_MAX;
	     e = map_next(e)) {
		const struct link *link = e->value;

		if (may_be_parent(link))
			told = strings_with(a, &told, arena_str(a, slice_of(link->name)));
	}
	if (told.count)
		strings_sort(&told);
	return told;
}
