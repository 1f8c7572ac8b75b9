/* Which ports ufw and firewalld close, and the rule for Docker's table of nftables. */
#include <string.h>
#include "applets/lib/net/firewall.h"
#include "applets/lib/net/nft.h"
#include "unit.h"

#define UFW(rule) "-N ufw-user-input\n-A ufw-user-input " rule "\n-P INPUT DROP\n"
#define FIREWALLD(line) \
	"firewalld public eth0 eth0\npublic (active)\n  target: default\n  " line "\n"
#define RICH(rule) FIREWALLD("rich rules: \n\trule " rule) SERVICES
#define SERVICES \
	"service: http\n  <port protocol=\"tcp\" port=\"80\"/>\n" \
	"service: ssh\n  <port protocol=\"tcp\" port=\"22\"/>\n"
#define ZONE(name, target, interfaces, sources) \
	name " (active)\n  target: " target "\n  interfaces: " interfaces "\n  sources: " sources \
	     "\n  rich rules: \n\n"

static enum firewall_kind closer_of(const char *rules, const char *protocol, uint16_t number)
{
	return firewall_closes((struct slice){ unit_guard(rules, strlen(rules)), strlen(rules) },
			       &(struct firewall_port){ protocol, number, number != 80, IP_V4 });
}

TEST(a_port_is_open_if_any_rule_may_let_a_client_in)
{
	static const char *const rules[] = {
		"",
		"-P INPUT DROP\n",
		"-N ufw-user-input\n-P INPUT ACCEPT\n",
		UFW("-p tcp -m tcp --dport 80 -j ACCEPT"),
		UFW("-s 192.0.2.7/32 -p tcp -m tcp --dport 80 -j ACCEPT"),
		UFW("-p tcp -m multiport --dports 22,70:90 -m comment --comment x -j ACCEPT"),
		UFW("-p tcp -m tcp --dport 80 -j ufw-user-limit-accept"),
		UFW("-j ACCEPT"),
		FIREWALLD("ports: 22/tcp 80/tcp"),
		FIREWALLD("ports: 1-1024/tcp"),
		FIREWALLD("target: ACCEPT"),
		FIREWALLD("services: ssh http") SERVICES,
		RICH("service name=\"http\" accept limit value=\"9/s\""),
		RICH("family=\"ipv4\" source NOT address=\"192.0.2.7\" accept"),
		FIREWALLD("rule family=\"ipv4\" port port=\"80\" protocol=\"tcp\" accept"),
	};

	for (size_t i = 0; i < sizeof(rules) / sizeof(*rules); i++)
		CHECK_INT(closer_of(rules[i], "tcp", 80), FIREWALL_NONE);
}

TEST(ufw_closes_a_port_that_no_rule_names)
{
	CHECK_INT(closer_of(UFW("-p tcp -m tcp --dport 8080 -j ACCEPT"), "tcp", 80), FIREWALL_UFW);
	CHECK_INT(closer_of(UFW("-p udp -m udp --dport 80 -j ACCEPT"), "tcp", 80), FIREWALL_UFW);
	CHECK_INT(closer_of(UFW("-p tcp -m tcp --dport 80 -j DROP"), "tcp", 80), FIREWALL_UFW);
	CHECK_INT(closer_of(UFW("-s 192.0.2.7/32 -j ACCEPT"), "tcp", 80), FIREWALL_UFW);
	CHECK_INT(closer_of(UFW("-s 192.0.2.7/32 -j ACCEPT"), "udp", 4789), FIREWALL_NONE);
}

TEST(ufw_opens_all_ports_by_trusting_the_clients_interface)
{
	CHECK_INT(closer_of(UFW("-i eth0 -j ACCEPT") "clients: eth0\n", "tcp", 80), FIREWALL_NONE);
	CHECK_INT(closer_of(UFW("-i en+ -j ACCEPT") "clients: ens3\n", "tcp", 80), FIREWALL_NONE);
	CHECK_INT(closer_of(UFW("-i wg0 -j ACCEPT") "clients: eth0\n", "tcp", 80), FIREWALL_UFW);
	CHECK_INT(closer_of(UFW("-s 192.0.2.7/32 -i eth0 -j ACCEPT") "clients: eth0\n", "tcp", 80),
		  FIREWALL_UFW);
}

TEST(firewalld_closes_a_port_or_protocol_that_no_zone_names)
{
	CHECK_INT(closer_of(FIREWALLD("ports: 80/udp 81-90/tcp"), "tcp", 80), FIREWALL_FIREWALLD);
	CHECK_INT(closer_of(FIREWALLD("source-ports: 80/tcp"), "tcp", 80), FIREWALL_FIREWALLD);
	CHECK_INT(closer_of(FIREWALLD("ports: 112/tcp"), "vrrp", 0), FIREWALL_FIREWALLD);
	CHECK_INT(closer_of(FIREWALLD("protocols: igmp vrrp"), "vrrp", 0), FIREWALL_NONE);
}

TEST(trust_in_some_hosts_opens_ports_only_for_nodes)
{
	static const char *const rules[] = {
		UFW("-i tailscale0 -j ACCEPT"),
		UFW("-s 192.168.0.0/16 -j ACCEPT"),
		RICH("family=\"ipv4\" source address=\"192.0.2.0/24\" accept"),
		FIREWALLD("\n") ZONE("trusted", "ACCEPT", "", "10.88.0.0/16"),
		"firewalld public eth0 wg0\n" ZONE("trusted", "ACCEPT", "swarmbox0 wg+", ""),
	};

	for (size_t i = 0; i < sizeof(rules) / sizeof(*rules); i++) {
		CHECK(closer_of(rules[i], "tcp", 80) != FIREWALL_NONE);
		CHECK_INT(closer_of(rules[i], "udp", 4789), FIREWALL_NONE);
	}
}

TEST(other_zones_services_and_actions_open_nothing)
{
	static const char *const rules[] = {
		FIREWALLD("\n") ZONE("libvirt", "ACCEPT", "virbr0", ""),
		FIREWALLD("services: ssh") "\nhome\n  services: http\n" SERVICES,
		RICH("service name=\"ssh\" accept"),
		RICH("service name=\"http\" drop"),
		RICH("port port=\"80\" protocol=\"tcp\" log prefix=\"no accept\" reject"),
		RICH("family=\"ipv6\" port port=\"80\" protocol=\"tcp\" accept"),
		RICH("source-port port=\"80\" protocol=\"tcp\" accept"),
		RICH("icmp-type name=\"echo-request\" accept"),
	};

	for (size_t i = 0; i < sizeof(rules) / sizeof(*rules); i++) {
		CHECK_INT(closer_of(rules[i], "tcp", 80), FIREWALL_FIREWALLD);
		CHECK_INT(closer_of(rules[i], "udp", 4789), FIREWALL_FIREWALLD);
	}
}

TEST(firewallds_rule_for_one_family_opens_only_that_one)
{
	const struct slice ipv4 = SLICE(RICH("family=\"ipv4\" source address=\"10.0.0.1\" accept"));
	const struct slice ipv6 = SLICE(RICH("family=\"ipv6\" source address=\"::/0\" accept"));
	const struct firewall_port port = { "udp", 4789, 1, IP_V6 };

	CHECK_INT(firewall_closes(ipv4, &port), FIREWALL_FIREWALLD);
	CHECK_INT(firewall_closes(ipv6, &port), FIREWALL_NONE);
	CHECK_INT(firewall_closes(SLICE(FIREWALLD("ports: 4789/udp")), &port), FIREWALL_NONE);
}

TEST(the_zone_of_the_nodes_interface_replaces_the_default_zone)
{
	const char *rules = FIREWALLD("ports: 80/tcp\n") ZONE("work", "default", "eth1 eth0", "");
	const struct firewall_port port = { "tcp", 80, 0, IP_V4 };

	CHECK_INT(closer_of(rules, "tcp", 80), FIREWALL_FIREWALLD);
	CHECK(slice_is(firewall_other_zone(slice_of(rules), &port), "work"));
	CHECK_INT(firewall_other_zone(slice_of(FIREWALLD("interfaces: eth0")), &port).len, 0);
}

static void list_docker_rule(struct buf *listed, const char *chain)
{
	struct nft_rule rule;

	nft_rule_begin(&rule, listed, (struct nft_table){ FIREWALL_DOCKER_TABLE, IP_V4 }, chain);
	nft_rule_end(&rule);
}

TEST(dockers_chains_for_our_bridges_get_one_rule_each)
{
	struct netlink_message message;
	struct buf listed, out;
	struct nft_listed rule = { 0 };
	unsigned count = 0;

	buf_init(&listed, 4096);
	buf_init(&out, 4096);
	list_docker_rule(&listed, "filter-forward-in__docker0");
	list_docker_rule(&listed, FIREWALL_DOCKER_CHAIN "a");
	list_docker_rule(&listed, FIREWALL_DOCKER_CHAIN "a");
	firewall_open_docker(IP_V4, buf_slice(&listed), &out);
	for (struct slice rest = buf_slice(&out); netlink_next(&rest, &message);)
		count += nft_parse_listed(&message, &rule) == 0;
	CHECK_INT(count, 1);
	CHECK(slice_is(rule.chain, FIREWALL_DOCKER_CHAIN "a"));
	buf_add_slice(&listed, buf_slice(&out));
	buf_reset(&out);
	firewall_open_docker(IP_V4, buf_slice(&listed), &out);
	CHECK_INT(out.len, 0);
	buf_done(&listed);
	buf_done(&out);
}
