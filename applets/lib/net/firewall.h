/* firewall.h - reads what the host's firewalls allow, and opens Docker's table of nftables. Pure.
 *
 * `rules` is a text in lines, from the firewalls' own programs:
 *
 *	ufw		"-P INPUT DROP", the output of `iptables -S ufw-user-input`, and
 *			FIREWALL_CLIENTS with the interface by which clients come; the output of
 *			`ip6tables -S ufw6-user-input`
 *	firewalld	"firewalld DEFAULT_ZONE INTERFACE DATA_INTERFACE", with the interfaces of
 *			the node's address and of its data path; the output of `firewall-cmd
 *			--list-all-zones`; for each service "service: NAME" and its XML
 *	FIREWALL_VRRP_USER	a program of this host speaks VRRP
 *
 * A rule that is not understood is assumed to open the port, so a port is reported only if it is
 * certainly closed.
 */
#ifndef SB_NET_FIREWALL_H
#define SB_NET_FIREWALL_H
#include "base/ip.h"
#include "applets/lib/net/netlink.h"

#define FIREWALL_CLIENTS   "clients: "
#define FIREWALL_VRRP_USER "vrrp is in use"
/* Docker's table with --firewall-backend=nftables, and its chains for packets into our bridges. */
#define FIREWALL_DOCKER_TABLE "docker-bridges"
#define FIREWALL_DOCKER_CHAIN "filter-forward-in__sb-"
/* Podman's chain in the table inet netavark. From Podman 6 on, it drops packets between two
 * bridges. */
#define FIREWALL_PODMAN_CHAIN "NETAVARK-ISOLATION-1"

enum firewall_kind { FIREWALL_NONE, FIREWALL_UFW, FIREWALL_FIREWALLD };

struct firewall_port {
	const char *protocol; /* "tcp", "udp" or "vrrp" */
	uint16_t number; /* 0 for VRRP */
	/* only nodes use it, so a rule or zone that trusts some hosts also opens it */
	int is_for_nodes;
	enum ip_family family;
};

/* Returns the firewall that lets no connection reach the port. */
enum firewall_kind firewall_closes(struct slice rules, const struct firewall_port *port);
/* Returns the zone of firewalld in which to open the port; empty: the default zone. */
struct slice firewall_other_zone(struct slice rules, const struct firewall_port *port);
bool firewall_has_vrrp_user(struct slice rules);

/* Appends a transaction that makes each of Docker's chains first accept the connections that we
 * translate; appends nothing if all have that rule. Those chains would drop them, and a drop in any
 * table is final. listed: the answers to nft_list_rules for FIREWALL_DOCKER_TABLE. */
void firewall_open_docker(enum ip_family family, struct slice listed, struct buf *out);
#endif
