/* Implements net/firewall.h. */
#include "net/firewall.h"
#include <linux/netfilter.h>
#include <linux/netfilter/nf_conntrack_common.h>
#include <linux/netfilter/nf_tables.h>
#include <string.h>
#include "base/map.h"
#include "net/nft.h"

#define OUR_COMMENT "swarmbox"

/* Returns what follows the text in the line, up to the character; data NULL: the text is absent. */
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

/* range: "80", or "80-90" with that separator. */
static int is_in_port_range(struct slice range, char separator, uint16_t port)
{
	uint64_t first, last;

	if (slice_to_u64(slice_cut(&range, separator), UINT16_MAX, &first) < 0)
		return 0;
	if (slice_to_u64(range, UINT16_MAX, &last) < 0)
		last = first;
	return first <= port && port <= last;
}

static int is_protocol_of(struct slice name, const struct firewall_port *port)
{
	return slice_is(name, port->protocol) || (!port->number && slice_is(name, "112"));
}

/* ---- ufw ---- */

static int ufw_rule_opens(struct slice rule, const struct firewall_port *port)
{
	struct slice target = find_value_after(rule, " -j ", ' ');
	struct slice protocol = find_value_after(rule, " -p ", ' ');
	struct slice source = find_value_after(rule, " -s ", ' ');
	struct slice ports = find_value_after(rule, " --dport ", ' ');

	if (!ports.data)
		ports = find_value_after(rule, " --dports ", ' ');
	if ((!slice_is(target, "ACCEPT") && !slice_is(target, "ufw-user-limit-accept")) ||
	    (protocol.data && !is_protocol_of(protocol, port)))
		return 0;
	if (!ports.data)
		return port->is_for_nodes || !slice_is(find_value_after(source, "/", ' '), "32");
	while (ports.len) {
		if (is_in_port_range(slice_cut(&ports, ','), ':', port->number))
			return 1;
	}
	return 0;
}

/* ---- firewalld ---- */

/* Reads a service's element, or a rich rule: both name their values alike. */
static int firewalld_element_opens(struct slice line, const struct firewall_port *port)
{
	struct slice ports = find_value_after(line, " port=\"", '"');
	struct slice whole = find_value_after(line, "protocol value=\"", '"');

	if (whole.data)
		return is_protocol_of(whole, port);
	if (ports.data)
		return is_protocol_of(find_value_after(line, " protocol=\"", '"'), port) &&
		       is_in_port_range(ports, '-', port->number);
	return slice_has_prefix(line, "rule ") && find_value_after(line, " accept", ' ').data;
}

static int firewalld_line_opens(struct slice line, const struct firewall_port *port)
{
	struct slice words = line, key = slice_cut(&words, ' ');

	if (slice_is(line, "target: ACCEPT"))
		return 1;
	if (!slice_is(key, "ports:") && !slice_is(key, "protocols:"))
		return firewalld_element_opens(line, port);
	while (words.len) {
		struct slice protocol = slice_cut(&words, ' '), range = slice_cut(&protocol, '/');

		if (protocol.data ? is_protocol_of(protocol, port) &&
					    is_in_port_range(range, '-', port->number) :
				    is_protocol_of(range, port))
			return 1;
	}
	return 0;
}

enum firewall_kind firewall_closes(struct slice rules, const struct firewall_port *port)
{
	int drops = 0, has_ufw = 0, ufw_opens = 0, has_firewalld = 0, firewalld_opens = 0;

	while (rules.len) {
		struct slice line = slice_trim(slice_cut(&rules, '\n'));

		drops |= slice_is(line, "-P INPUT DROP");
		has_ufw |= slice_is(line, "-N ufw-user-input");
		has_firewalld |= slice_is(line, "firewalld");
		if (slice_has_prefix(line, "-A ufw-user-input "))
			ufw_opens |= ufw_rule_opens(line, port);
		else if (has_firewalld)
			firewalld_opens |= firewalld_line_opens(line, port);
	}
	if (drops && has_ufw && !ufw_opens)
		return FIREWALL_UFW;
	return has_firewalld && !firewalld_opens ? FIREWALL_FIREWALLD : FIREWALL_NONE;
}

int firewall_has_vrrp_user(struct slice rules)
{
	return find_value_after(rules, FIREWALL_VRRP_USER, '\n').data != NULL;
}

/* ---- Docker ---- */

static void accept_translated(const char *chain, struct buf *out)
{
	struct nft_rule rule;

	nft_rule_begin_first(&rule, out, FIREWALL_DOCKER_TABLE, chain, OUR_COMMENT);
	nft_ct(&rule, NFT_CT_STATUS, 0, NFT_REG_1);
	nft_mask(&rule, NFT_REG_1, IPS_DST_NAT);
	nft_differs(&rule, NFT_REG_1, &(uint32_t){ 0 }, sizeof(uint32_t));
	nft_verdict(&rule, NF_ACCEPT);
	nft_rule_end(&rule);
}

void firewall_open_docker(struct slice listed, struct buf *out)
{
	struct netlink_message message;
	struct nft_listed rule;
	struct map chains; /* name -> not NULL: it has our rule */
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
		accept_translated(e->key.data, out);
	}
	if (out->len > before)
		nft_end(out);
	map_done(&chains);
}
