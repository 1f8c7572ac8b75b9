/* Implements address.h. */
#include "applets/daemon/host/address.h"
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "applets/lib/engine/bridge.h"
#include "io/api_client.h"
#include "applets/lib/io/netlink.h"
#include "io/sock.h"
#include "applets/lib/net/fib.h"
#include "applets/lib/net/link.h"

enum { LIST_BYTES_MAX = 16 << 20 };	/* of the kernel's addresses or routes */

/* ---- the host's addresses ---- */

/* What find_host_address looks for; a member that is empty or not set does not matter. */
struct address_search {
	struct slice interface;
	struct ip address;
	enum ip_family family;	/* IP_FAMILIES: IPv4 if there is such an address */
	bool must_last;
};

/* Returns true with the first such address; its label is set in both families. */
static bool find_host_address(struct address_search wanted, struct link_address *out)
{
	struct netlink_message message;
	struct buf request, list;
	struct link_address a;
	bool is_found = false;
	struct slice rest;

	buf_init(&request, 256);
	buf_init(&list, LIST_BYTES_MAX);
	link_list_addresses(&request);
	(void)netlink_list(NETLINK_LINKS, buf_slice(&request), &list, NULL);	/* or a part */
	rest = buf_slice(&list);
	while (!is_found && netlink_next(&rest, &message)) {	/* IPv4 comes first */
		if (link_parse_address(&message, &a) < 0 || (wanted.must_last && !a.is_lasting) ||
		    (wanted.family != IP_FAMILIES && ip_family(a.address) != wanted.family) ||
		    (ip_is_set(wanted.address) && !ip_equal(a.address, wanted.address)))
			continue;
		if (!*a.label)
			(void)if_indextoname((unsigned)a.index, a.label);	/* it may be gone */
		is_found = !wanted.interface.len || slice_is(wanted.interface, a.label);
	}
	if (is_found)
		*out = a;
	buf_done(&request);
	buf_done(&list);
	return is_found;
}

static bool find_by_address(struct ip address, struct link_address *out)
{
	return ip_is_set(address) &&
	       find_host_address((struct address_search){ .address = address,
							  .family = IP_FAMILIES }, out);
}

/* True for no address, or a link-local one: hosts with only IPv6 often have 169.254.x.x. */
static bool is_last_resort(const struct link_address *a)
{
	return !a->is_lasting && !ip_is_loopback(a->address);
}

/* Returns the interface's first address that may be advertised, a link-local IPv4 address last; it
 * may be not set. */
static struct ip address_of_interface(struct slice name, enum ip_family family)
{
	struct link_address a = { .address = IP_ANY_V4 };

	if (name.len && family != IP_V6)
		(void)find_host_address((struct address_search){ name, .family = IP_V4 }, &a);
	if (name.len && family != IP_V6 && is_last_resort(&a))
		(void)find_host_address((struct address_search){ name, .family = IP_V4,
								 .must_last = true }, &a);
	if (name.len && family != IP_V4 && is_last_resort(&a))
		(void)find_host_address((struct address_search){ name, .family = IP_V6,
								 .must_last = true }, &a);
	return a.address;
}

static bool is_passing_address(struct ip address)
{
	struct link_address a;

	return ip_is_link_local(address) || (ip_family(address) == IP_V6 &&
		!ip_is_loopback(address) && find_by_address(address, &a) && !a.is_lasting);
}

/* Returns the source of packets to that address, if it may be advertised; else not set. */
static struct ip lasting_source(struct ip to)
{
	const struct ip own = sock_own_address(to);

	return is_passing_address(own) ? IP_ANY_V4 : own;
}

/* The same, but only from an interface that leads there. While that interface has no usable IPv6
 * address, its routes stay, and the kernel takes the address of another one: a bridge or a VPN. */
static struct ip routed_source(struct ip to)
{
	const union sock_address at = sock_address_of(to, CLUSTER_PORT);
	const struct ip own = lasting_source(to);
	struct link_address a;
	bool leads_there;
	int fd;

	if (ip_family(own) == IP_V4)
		return own;
	if (!find_by_address(own, &a))
		return IP_ANY_V4;
	fd = sock_open(IP_V6, SOCK_DGRAM);
	leads_there = fd >= 0 &&
		setsockopt(fd, SOL_SOCKET, SO_BINDTODEVICE, a.label, sizeof(a.label)) == 0 &&
		connect(fd, &at.any, sock_address_size(&at)) == 0;
	if (fd >= 0)
		close(fd);
	return leads_there ? own : IP_ANY_V4;
}

static void list_host_routes(struct buf *routes)
{
	struct buf request;

	buf_init(&request, 256);
	buf_init(routes, LIST_BYTES_MAX);
	fib_list(&request);
	(void)netlink_list(NETLINK_LINKS, buf_slice(&request), routes, NULL);	/* or a part */
	buf_done(&request);
}

/* A VPN's client leaves the default route as it is, and overrides it: OpenVPN by the two halves of
 * all addresses, wg-quick by a table of its own. Returns the index of the default route's interface
 * if the interface `used` does so; else 0. */
static int find_overridden_interface(int used)
{
	struct netlink_message message;
	struct fib_route route;
	bool overrides = false;
	struct buf routes;
	int usual = 0, is_gone;

	list_host_routes(&routes);
	for (struct slice rest = buf_slice(&routes); netlink_next(&rest, &message);) {
		if (fib_parse(&message, &route, &is_gone) < 0 || route.bits > 1)
			continue;
		if (route.bits > 0 || route.table != RT_TABLE_MAIN)
			overrides |= route.index == used;
		else if (!usual)	/* the lowest metric comes first */
			usual = route.index;
	}
	buf_done(&routes);
	return overrides && usual != used ? usual : 0;
}

static struct ip default_source(enum ip_family family)
{
	const struct ip own = lasting_source(family == IP_V4 ? ADDRESS_ANYWHERE :
							       ADDRESS_ANYWHERE_V6);
	char name[IF_NAMESIZE];
	struct link_address used;

	if (family != IP_V4 || !find_by_address(own, &used) ||
	    !if_indextoname((unsigned)find_overridden_interface(used.index), name))
		return own;
	const struct ip usual = address_of_interface(slice_of(name), IP_V4);

	return ip_is_set(usual) ? usual : own;
}

/* Returns the name of the interface whose first address that is, or else the address as text. */
static const char *name_for_address(struct arena *a, struct ip address)
{
	struct link_address found;

	if (find_by_address(address, &found) &&
	    ip_equal(address_of_interface(slice_of(found.label), ip_family(address)), address))
		return arena_str(a, slice_of(found.label));
	return ip_format(address, arena_new(a, IP_TEXT_MAX));
}

/* ---- what users give ---- */

static const char *with_port(struct arena *a, struct ip address, uint16_t port)
{
	return ip_format_port(address, port, arena_new(a, IP_TEXT_MAX));
}

/* host: an address or an interface. */
static int read_host(struct slice host, struct ip *out)
{
	if (ip_parse(host, out) == 0)
		return 0;
	*out = address_of_interface(host, IP_FAMILIES);
	return ip_is_set(*out) ? 0 : ERR_INVALID;
}

int address_full(struct arena *a, const char *option, const char *given, const char *fallback,
		 const char **out, struct errmsg *msg)
{
	uint16_t port = CLUSTER_PORT;
	struct ip address;
	struct slice host;

	if (ip_split(slice_of(given ? given : fallback), &host, &port) < 0 ||
	    read_host(host, &address) < 0)
		return errmsg_set(msg, ERR_INVALID, "%s %s: must be an IP address, or an interface "
				  "that has one now, with an optional port: 192.0.2.1:2377, "
				  "[2001:db8::1]:2377", option, given);
	*out = with_port(a, address, port);
	return 0;
}

/* Returns true if an IPv6 address without brackets can also be read as ADDRESS:PORT. */
static bool has_bare_port(const char *given, struct ip *address, uint16_t *port)
{
	const char *colon = strrchr(given, ':');
	struct ip whole;
	uint64_t number;

	if (!colon || *given == '[' || ip_parse(slice_of(given), &whole) < 0 ||
	    slice_to_u64(slice_of(colon + 1), UINT16_MAX, &number) < 0 ||
	    ip_parse((struct slice){ given, (size_t)(colon - given) }, address) < 0)
		return false;
	*port = (uint16_t)number;
	return true;
}

static int check_reachable(const char *option, const char *given, struct ip address,
			   struct errmsg *msg)
{
	char text[IP_TEXT_MAX];
	struct ip meant;
	uint16_t port;

	/* An address that the host lacks would pass for that of a router. */
	if (has_bare_port(given, &meant, &port) && !sock_is_local(address) &&
	    sock_is_local(meant))
		return errmsg_set(msg, ERR_INVALID, "%s %s: this host lacks that address; one with "
				  "a port needs brackets: %s", option, given,
				  ip_format_port(meant, port, text));
	if (!ip_is_unicast(address))
		return errmsg_set(msg, ERR_INVALID, "%s %s: other nodes cannot connect to it: give "
				  "an address of this host", option, given);
	if (is_passing_address(address))
		return errmsg_set(msg, ERR_INVALID, "%s %s: it is link-local, temporary or not "
				  "ready: choose a permanent address from 'ip -6 address "
				  "show scope global primary'", option, given);
	return 0;
}

int address_check_manager(struct arena *a, const char *given, struct errmsg *msg)
{
	struct ip address = IP_ANY_V4;
	struct slice host = { NULL, 0 };
	const int err = ip_split(slice_of(given), &host, &(uint16_t){ CLUSTER_PORT });
	const char *name = err == 0 && read_host(host, &address) < 0 ? arena_str(a, host) : NULL;
	struct ip meant;
	uint16_t port;

	/* A mistyped address is no name. */
	if (err < 0 || (name && (!name[strspn(name, "0123456789.")] || strpbrk(name, ":%/ "))))
		return errmsg_set(msg, ERR_INVALID, "%s: must be a manager's IP address or host "
				  "name, with an optional port: 192.0.2.1:2377, [2001:db8::1]:2377",
				  given);
	if (has_bare_port(given, &meant, &port) && port == CLUSTER_PORT)
		return errmsg_set(msg, ERR_INVALID, "%s: an IPv6 address with a port needs "
				  "brackets: %s, or [%s] if all of it is the address", given,
				  with_port(a, meant, port), given);
	if (ip_is_link_local(address))
		return errmsg_set(msg, ERR_INVALID, "%s: a link-local address cannot join a swarm: "
				  "give another address of that manager", given);
	return 0;
}

int address_of_manager(struct arena *a, const char *given, bool must_answer, uint64_t timeout_ms,
		       const char **out, struct errmsg *msg)
{
	struct ip address = IP_ANY_V4;
	uint16_t port = CLUSTER_PORT;
	struct slice host = { NULL, 0 };
	const bool is_name =
		ip_split(slice_of(given), &host, &port) == 0 && read_host(host, &address) < 0;
	const char *name = is_name ? arena_str(a, host) :
				     ip_format(address, arena_new(a, IP_TEXT_MAX));
	int fd;

	if (address_check_manager(a, given, msg) < 0)
		return ERR_INVALID;
	if (is_name || must_answer) {
		fd = api_client_connect(name, port, timeout_ms, msg);
		if (fd < 0)
			return fd;
		address = sock_peer_address(fd);
		close(fd);
	}
	*out = with_port(a, address, port);
	return 0;
}

struct ip address_ip(const char *text)
{
	struct ip address = IP_ANY_V4;

	(void)ip_parse_port(slice_of(text), &address, &(uint16_t){ CLUSTER_PORT });
	return address;
}

uint16_t address_port(const char *text)
{
	uint16_t port = 0;

	(void)ip_split(slice_of(text), &(struct slice){ NULL, 0 }, &port);
	return port;
}

struct ip address_usual(const struct manager_config *node)
{
	struct ip own = node->contacts.count ? lasting_source(address_ip(node->contacts.items[0])) :
					       default_source(IP_V4);
	struct link_address a;

	if (!node->contacts.count && ip_is_set(default_source(IP_V6)) &&
	    (!ip_is_set(own) || (find_by_address(own, &a) && is_last_resort(&a))))
		own = default_source(IP_V6);
	return ip_is_set(own) ? own : IP_LOOPBACK_V4;
}

int address_advertise(struct arena *a, const char *given, const char *fallback,
		      struct manager_config *node, struct errmsg *msg)
{
	uint16_t port = address_port(node->listen_addr);
	struct ip address;
	struct slice host;
	const char *full;

	if (!given && ip_is_set(address_ip(node->listen_addr)))
		given = node->listen_addr;
	if (address_full(a, "--advertise-addr", given, fallback, &full, msg) < 0)
		return ERR_INVALID;
	address = address_ip(full);
	(void)ip_split(slice_of(given ? given : fallback), &host, &port);	/* it is valid */
	/* An interface gives its address in the family by which the manager is reached. */
	if (node->contacts.count && ip_parse(host, &address) < 0) {
		const struct ip same =
			address_of_interface(host, ip_family(address_ip(node->contacts.items[0])));

		address = ip_is_set(same) ? same : address;
	}
	if (given && check_reachable("--advertise-addr", given, address, msg) < 0)
		return ERR_INVALID;
	node->advertise_addr = with_port(a, address, port);
	node->advertise_fixed = !sock_is_local(address);
	node->advertise_named = given && !node->advertise_fixed ? arena_str(a, host) : NULL;
	(void)address_settle(a, node);	/* the caller saves the node */
	if (!node->advertise_named)
		node->advertise_named = "";
	return 0;
}

int address_data_path(struct arena *a, const char *given, struct manager_config *node,
		      struct errmsg *msg)
{
	/* An interface gives its address in the family of the node's own, if it can. */
	struct ip address = address_of_interface(slice_of(given),
						 ip_family(address_ip(node->advertise_addr)));

	if (given && !ip_is_set(address) && read_host(slice_of(given), &address) < 0)
		return errmsg_set(msg, ERR_INVALID, "--data-path-addr %s: must be an IP address, "
				  "or an interface with such an address", given);
	if (given && check_reachable("--data-path-addr", given, address, msg) < 0)
		return ERR_INVALID;
	node->data_path_addr = given ? ip_format(address, arena_new(a, IP_TEXT_MAX)) : NULL;
	node->data_path_named = given && sock_is_local(address) ? node->data_path_addr : "";
	return 0;
}

/* ---- changes ---- */

void address_interfaces(const struct manager_config *node, char out[ADDRESS_INTERFACES_MAX])
{
	struct ip own[2] = { address_ip(node->advertise_addr) };
	struct link_address found[2] = { { .index = 0 }, { .index = 0 } };
	struct slice names[2];

	if (!ip_is_set(own[0]) || node->advertise_fixed)
		own[0] = default_source(ip_family(own[0]));
	if (ip_parse(slice_of(node->data_path_named), &own[1]) < 0)
		own[1] = own[0];
	for (int i = 0; i < 2; i++) {
		struct slice label = slice_of(find_by_address(own[i], &found[i]) ? found[i].label :
										   "-");

		names[i] = slice_cut(&label, ':');	/* eth0:1 */
	}
	snprintf(out, ADDRESS_INTERFACES_MAX, "%.*s %.*s", SLICE_ARGS(names[0]),
		 SLICE_ARGS(names[1]));
}

int address_settle(struct arena *a, struct manager_config *node)
{
	const struct ip address = address_ip(node->advertise_addr);
	struct ip usual;

	if (node->advertise_named || !*node->advertise_addr)
		return 0;
	usual = default_source(ip_family(address));
	if (!node->advertise_fixed && (!ip_is_set(usual) || !sock_is_local(address)))
		return 0;
	node->advertise_named = !node->advertise_fixed && !ip_equal(address, usual) ?
				name_for_address(a, address) : "";
	return 1;
}

const char *address_awaited(const struct manager_config *node, char text[IP_TEXT_MAX])
{
	if (node->advertise_named)
		return node->advertise_named;
	if (node->advertise_fixed || !slice_of(node->advertise_addr).len)
		return "";
	return ip_format(address_ip(node->advertise_addr), text);
}

/* RFC 1918 */
static int is_lan_address(uint32_t address)
{
	return address >> 24 == 10 || address >> 20 == 0xac1 || address >> 16 == 0xc0a8;
}

int address_may_replace(uint32_t old, uint32_t own, uint32_t mask, int has_waited)
{
	if (((old ^ own) & mask) == 0)
		return 1;
	if (old >> 22 == (100 << 2 | 1))	/* 100.64.0.0/10, as Tailscale uses it */
		return 0;
	return !is_lan_address(old) || (has_waited && is_lan_address(own));
}

const char *address_former(const struct manager_config *node)
{
	const char *told = getenv(ADDRESS_FORMER_NAME);
	const char *last = told ? told : node->advertise_addr;

	return node->advertise_fixed || !*last || sock_is_local(address_ip(last)) ? NULL : last;
}

int address_of_managers(struct arena *a, const struct strings *given, struct strings *out,
			struct errmsg *msg)
{
	enum { NAME_MS = 3000 };	/* for each address of a host name */
	struct strings all = { 0 };
	const char *manager;

	for (uint32_t i = 0; i < given->count; i++) {
		int err = address_of_manager(a, given->items[i], false, NAME_MS, &manager, msg);

		if (err < 0)
			return errmsg_prefix(msg, ERR_INVALID, err == ERR_INVALID ?
					     "remote address" : "manager %s", given->items[i]);
		all = strings_with(a, &all, manager);
	}
	*out = all;
	return 0;
}

int address_is_missing(const char *named)
{
	struct ip address;

	if (!named || !*named)
		return 0;
	return read_host(slice_of(named), &address) < 0 || !sock_is_local(address);
}

struct ip address_named(const struct manager_config *node)
{
	char text[IP_TEXT_MAX];

	if (slice_of(node->data_path_named).len)
		return address_ip(node->data_path_named);
	if (slice_of(node->advertise_named).len || address_is_missing(address_awaited(node, text)))
		return address_ip(node->advertise_addr);
	return IP_ANY_V4;
}

/* Only the first release has left advertise_named undecided, and it had only IPv4. */
static int may_follow(const struct manager_config *node, struct ip own, int has_waited)
{
	struct link_address found = { .bits = 32 };

	(void)find_by_address(own, &found);
	return node->advertise_named ||
	       address_may_replace(ip_v4(address_ip(node->advertise_addr)), ip_v4(own),
				   (uint32_t)(UINT64_MAX << (32 - found.bits % 33)), has_waited);
}

/* fc00::/7, RFC 4193 */
static bool is_unique_local(struct ip address)
{
	return address.bytes[0] >> 1 == 0xfc >> 1;
}

bool address_should_move(const struct address_move *m)
{
	const bool is_manager_public =
		ip_is_set(m->manager) && ip_family(m->manager) == IP_V6 &&
		!is_unique_local(m->manager);

	if (!ip_is_set(m->own) || ip_equal(m->own, m->old) || m->state == ADDRESS_TENTATIVE)
		return false;
	if (m->state == ADDRESS_USABLE)
		return is_manager_public && is_unique_local(m->old) && !is_unique_local(m->own);
	return m->has_waited || !is_unique_local(m->own) || is_unique_local(m->old) ||
	       is_unique_local(m->manager);
}

static enum address_state state_of_address(struct ip address)
{
	struct link_address a;

	/* When a provider changes the prefix, the old address is deprecated for hours. */
	if (sock_is_local(address))
		return is_passing_address(address) ? ADDRESS_LOST : ADDRESS_USABLE;
	return find_by_address(address, &a) ? ADDRESS_TENTATIVE : ADDRESS_LOST;
}

int address_follow(struct arena *a, struct manager_config *node, int has_waited)
{
	const struct ip old = address_ip(node->advertise_addr);
	const struct ip to = address_ip(node->contacts.count ? node->contacts.items[0] : "");
	const struct slice named = slice_of(node->advertise_named);
	enum address_state state;
	struct ip own;

	if (node->advertise_fixed || !*node->advertise_addr || node->is_clone)
		return 0;
	state = state_of_address(old);
	if (state == ADDRESS_USABLE && (named.len || !is_unique_local(old)))
		return 0;
	if (named.len)
		own = address_of_interface(named, ip_family(old));	/* an address is no name */
	else if (ip_is_set(to) && ip_family(to) == ip_family(old))
		own = routed_source(to);
	else
		own = ip_family(old) == IP_V4 ? default_source(IP_V4) :
						routed_source(ADDRESS_ANYWHERE_V6);
	if (!address_should_move(&(struct address_move){ old, own, to, state, has_waited }) ||
	    !may_follow(node, own, has_waited))
		return 0;
	node->advertise_addr = with_port(a, own, address_port(node->advertise_addr));
	if (ip_equal(address_ip(node->listen_addr), old))
		node->listen_addr = with_port(a, own, address_port(node->listen_addr));
	return 1;
}

/* routes: the kernel's list. A default route does not count, nor do the halves that VPNs make of
 * it. Neither do the bridges that an earlier swarm has left. */
static int has_route_into(struct slice routes, uint32_t subnet, uint32_t bits)
{
	struct netlink_message message;
	char name[IF_NAMESIZE];
	struct fib_route route;
	int is_gone;

	while (netlink_next(&routes, &message)) {
		if (fib_parse(&message, &route, &is_gone) == 0 && route.bits >= 8 &&
		    fib_overlaps(&route, subnet, bits) &&
		    !(if_indextoname((unsigned)route.index, name) &&
		      slice_has_prefix(slice_of(name), BRIDGE_INTERFACE_PREFIX)))
			return 1;
	}
	return 0;
}

const char *address_other_pool(void)
{
	/* The last range is for tests of devices (RFC 2544), and so in no office and at no
	 * provider. */
	static const char *const pools[] = { RARE_POOL, "10.176.0.0/12", "10.112.0.0/12",
					     "10.48.0.0/12", "198.18.0.0/15" };
	enum { POOLS = sizeof(pools) / sizeof(*pools) };
	struct buf routes;
	uint32_t subnet, i = 0;
	uint8_t bits;

	list_host_routes(&routes);
	while (i < POOLS && ipv4_parse_subnet(slice_of(pools[i]), &subnet, &bits) == 0 &&
	       has_route_into(buf_slice(&routes), subnet, bits))
		i++;
	buf_done(&routes);
	return i == 0 || i == POOLS ? NULL : pools[i];
}
