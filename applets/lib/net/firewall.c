/* Implements net/firewall.h. */
#include "applets/lib/net/firewall.h"
#include <linux/netfilter.h>
#include <linux/netfilter/nf_conntrack_common.h>
#include <linux/netfilter/nf_tables.h>
#include <string.h>
#include "base/map.h"
#include "applets/lib/net/nft.h"

#define OUR_COMMENT  "swarmbox"
#define SERVICE_MARK "service: "

/* Returns what follows `text` in the line, up to the character `end`. If the line lacks `text`, the
 * result's data is NULL. */
static struct slice find_value_after(struct slice line, const char *text, char end)
{
	const char *at = line.len ? memmem(line.data, line.len, text, strlen(text)) : NULL;
	struct slice rest;

	if (!at)
		return (struct slice){ NULL, 0 };
	at += strlen(text);
	rest = (struct slice){ at, line.len - (size_t)(at - line.data) };
	return rest.len ? slice_cut(&rest, end) : rest;
}

static bool line_has(struct slice line, const char *text)
{
	return find_value_after(line, text, ' ').data != NULL;
}

/* Returns true if the port is in `range`, which is "80", or "80-90" with `separator` between the
 * numbers. */
static bool is_in_port_range(struct slice range, char separator, uint16_t port)
{
	uint64_t first, last;

	if (slice_to_u64(slice_cut(&range, separator), UINT16_MAX, &first) < 0)
		return false;
	if (slice_to_u64(range, UINT16_MAX, &last) < 0)
		last = first;
	return first <= port && port <= last;
}

static bool is_protocol_of(struct slice name, const struct firewall_port *port)
{
	return slice_is(name, port->protocol) || (!port->number && slice_is(name, "112"));
}

/* Returns true if a firewall's pattern matches the interface's name. A "+" at the pattern's end is
 * a wildcard. */
static bool names_interface(struct slice pattern, struct slice interface)
{
	if (pattern.len && pattern.data[pattern.len - 1] == '+') {
		pattern.len--;
		if (interface.len > pattern.len)
			interface.len = pattern.len;
	}
	return interface.len && slice_equal(pattern, interface);
}

/* ---- ufw ---- */

/* Returns true if the rule opens the port. clients: the interface on which clients arrive. */
static bool ufw_rule_opens(struct slice rule, const struct firewall_port *port,
			   struct slice clients)
{
	struct slice interface = find_value_after(rule, " -i ", ' ');
	struct slice target = find_value_after(rule, " -j ", ' ');
	struct slice protocol = find_value_after(rule, " -p ", ' ');
	struct slice ports = find_value_after(rule, " --dport ", ' ');

	if (!ports.data)
		ports = find_value_after(rule, " --dports ", ' ');
	if ((!slice_is(target, "ACCEPT") && !slice_is(target, "ufw-user-limit-accept")) ||
	    (protocol.data && !is_protocol_of(protocol, port)))
		return false;
	if (!ports.data)
		return port->is_for_nodes ||
		       (!line_has(rule, " -s ") &&
			(!interface.data || names_interface(interface, clients)));
	while (ports.len) {
		if (is_in_port_range(slice_cut(&ports, ','), ':', port->number))
			return true;
	}
	return false;
}

/* ---- firewalld ---- */

/* The parts of firewalld's text, see the header. */
struct firewalld_view {
	struct slice default_zone, interface, data_interface;
	struct slice zones, services;
};

/* Splits firewalld's part of the rules into *view. Returns false if there is no such part. */
static bool read_firewalld(struct slice rules, struct firewalld_view *view)
{
	while (rules.len) {
		struct slice words = slice_cut(&rules, '\n');

		if (!slice_is(slice_cut(&words, ' '), "firewalld"))
			continue;
		view->default_zone = slice_cut(&words, ' ');
		view->interface = slice_cut(&words, ' ');
		view->data_interface = words;
		view->zones = view->services = rules;
		while (view->services.len && !slice_has_prefix(view->services, SERVICE_MARK))
			(void)slice_cut(&view->services, '\n');
		view->zones.len -= view->services.len;
		return true;
	}
	return false;
}

/* Takes the first zone from the list: its name, and the indented lines below that. */
static struct slice take_zone(struct slice *zones, struct slice *name)
{
	struct slice title = slice_cut(zones, '\n'), body = *zones;

	*name = slice_cut(&title, ' ');
	while (zones->len && strchr(" \t\n", zones->data[0]))
		(void)slice_cut(zones, '\n');
	body.len -= zones->len;
	return body;
}

/* Returns the words after a key such as " sources:". */
static struct slice list_in_zone(struct slice zone, const char *key)
{
	return slice_trim(find_value_after(zone, key, '\n'));
}

/* Returns the name of the zone that handles packets for the port, unless their source has a
 * zone. */
static struct slice zone_for_port(const struct firewalld_view *view,
				  const struct firewall_port *port)
{
	int is_data = port->is_for_nodes && port->number;
	struct slice name;

	for (struct slice rest = view->zones; rest.len;) {
		struct slice names = list_in_zone(take_zone(&rest, &name), " interfaces:");

		while (names.len) {
			if (names_interface(slice_cut(&names, ' '),
					    is_data ? view->data_interface : view->interface))
				return name;
		}
	}
	return view->default_zone;
}

/* Returns true if an XML element of a firewalld service, or a rich rule, opens the port. Both use
 * the same attribute names. */
static bool firewalld_element_opens(struct slice line, const struct firewall_port *port)
{
	struct slice whole = find_value_after(line, "protocol value=\"", '"');

	if (whole.data)
		return is_protocol_of(whole, port);
	return !line_has(line, "source-port ") &&
	       is_protocol_of(find_value_after(line, " protocol=\"", '"'), port) &&
	       is_in_port_range(find_value_after(line, " port=\"", '"'), '-', port->number);
}

static bool firewalld_service_opens(const struct firewalld_view *view, struct slice name,
				    const struct firewall_port *port)
{
	int is_inside = 0;

	for (struct slice rest = view->services; rest.len;) {
		struct slice line = slice_cut(&rest, '\n');

		if (slice_has_prefix(line, SERVICE_MARK))
			is_inside = slice_equal(find_value_after(line, SERVICE_MARK, ' '), name);
		else if (is_inside && firewalld_element_opens(line, port))
			return true;
	}
	return false;
}

/* Returns true if the rule has "accept" outside quotes; a quoted log prefix may contain that word
 * too. */
static bool rich_rule_accepts(struct slice rule)
{
	while (rule.len) {
		if (line_has(slice_cut(&rule, '"'), " accept"))
			return true;
		(void)slice_cut(&rule, '"');
	}
	return false;
}

static bool rich_rule_opens(const struct firewalld_view *view, struct slice rule,
			    const struct firewall_port *port)
{
	struct slice service = find_value_after(rule, " service name=\"", '"');
	struct slice source = find_value_after(rule, " source ", ' ');

	if (!rich_rule_accepts(rule) || line_has(rule, " icmp-type ") ||
	    line_has(rule, port->family == IP_V4 ? " family=\"ipv6\"" : " family=\"ipv4\""))
		return false;
	if (service.data)
		return firewalld_service_opens(view, service, port);
	if (line_has(rule, " port=\"") || line_has(rule, " protocol value=\""))
		return firewalld_element_opens(rule, port);
	return port->is_for_nodes || !source.data || slice_is(source, "NOT");
}

static bool firewalld_line_opens(const struct firewalld_view *view, struct slice line,
				 const struct firewall_port *port)
{
	struct slice words = line, key = slice_cut(&words, ' ');

	if (slice_is(key, "rule"))
		return rich_rule_opens(view, line, port);
	while (words.len) {
		struct slice protocol = slice_cut(&words, ' '), first = slice_cut(&protocol, '/');

		if ((slice_is(key, "target:") && slice_is(first, "ACCEPT")) ||
		    (slice_is(key, "services:") && firewalld_service_opens(view, first, port)) ||
		    (slice_is(key, "protocols:") && is_protocol_of(first, port)) ||
		    (slice_is(key, "ports:") && is_protocol_of(protocol, port) &&
		     is_in_port_range(first, '-', port->number)))
			return true;
	}
	return false;
}

static bool firewalld_opens(const struct firewalld_view *view, const struct firewall_port *port)
{
	struct slice own = zone_for_port(view, port), name;

	for (struct slice rest = view->zones; rest.len;) {
		struct slice zone = take_zone(&rest, &name);

		if (!slice_equal(name, own) &&
		    !(port->is_for_nodes && list_in_zone(zone, " sources:").len))
			continue;
		while (zone.len) {
			if (firewalld_line_opens(view, slice_trim(slice_cut(&zone, '\n')), port))
				return true;
		}
	}
	return false;
}

enum firewall_kind firewall_closes(struct slice rules, const struct firewall_port *port)
{
	struct slice clients = find_value_after(rules, "\n" FIREWALL_CLIENTS, '\n');
	const char *chain = port->family == IP_V4 ? "ufw-user-input" : "ufw6-user-input";
	int drops = 0, has_ufw = 0, ufw_opens = 0;
	struct firewalld_view view;

	for (struct slice rest = rules; rest.len;) {
		struct slice line = slice_trim(slice_cut(&rest, '\n')), words = line;
		const struct slice verb = slice_cut(&words, ' ');

		drops |= slice_is(line, "-P INPUT DROP");
		if (!slice_is(slice_cut(&words, ' '), chain))
			continue;
		has_ufw |= slice_is(verb, "-N");
		if (slice_is(verb, "-A"))
			ufw_opens |= ufw_rule_opens(line, port, clients);
	}
	if (drops && has_ufw && !ufw_opens)
		return FIREWALL_UFW;
	if (read_firewalld(rules, &view) && !firewalld_opens(&view, port))
		return FIREWALL_FIREWALLD;
	return FIREWALL_NONE;
}

struct slice firewall_other_zone(struct slice rules, const struct firewall_port *port)
{
	struct firewalld_view view;
	struct slice zone;

	if (!read_firewalld(rules, &view))
		return SLICE("");
	zone = zone_for_port(&view, port);
	return slice_equal(zone, view.default_zone) ? SLICE("") : zone;
}

bool firewall_has_vrrp_user(struct slice rules)
{
	return find_value_after(rules, FIREWALL_VRRP_USER, '\n').data != NULL;
}

/* ---- Docker ---- */

static void accept_translated(enum ip_family family, const char *chain, struct buf *out)
{
	struct nft_rule rule;

	nft_rule_begin_first(&rule, out, (struct nft_table){ FIREWALL_DOCKER_TABLE, family }, chain,
			     OUR_COMMENT);
	nft_ct(&rule, NFT_CT_STATUS, NFT_BOTH_WAYS, NFT_REG_1);
	nft_mask(&rule, NFT_REG_1, IPS_DST_NAT);
	nft_differs(&rule, NFT_REG_1, &(uint32_t){ 0 }, sizeof(uint32_t));
	nft_verdict(&rule, NF_ACCEPT);
	nft_rule_end(&rule);
}

void firewall_open_docker(enum ip_family family, struct slice listed, struct buf *out)
{
	struct netlink_message message;
	struct nft_listed rule;
	struct map chains; /* a chain's name -> non-NULL if it already has our rule */
	size_t before = out->len;

	map_init(&chains);
	while (netlink_next(&listed, &message)) {
		if (nft_parse_listed(&message, &rule) == 0 &&
		    slice_has_prefix(rule.chain, FIREWALL_DOCKER_CHAIN) &&
		    !map_get(&chains, rule.chain))
			map_set(&chains, rule.chain,
				slice_is(rule.comment, OUR_COMMENT) ? out : NULL);
	}
	for (struct map_entry *e = map_first(&chains); e; e = map_next(e)) {
		if (e->value)
			continue;
		if (out->len == before)
			nft_begin(out);
		accept_translated(family, e->key.data, out);
	}
	if (out->len > before)
		nft_end(out);
	map_done(&chains);
}
