/* network.h - carries out the worker's effects on the host's network, and reports changes. I/O.
 *
 * The worker decides. This folder calls processes/, working/ and the folders below them.
 *
 * Docker gives a task its default route in a network with IPv6, or in one whose name sorts before
 * `0-ingress`. So such a task with an interface in the ingress network sees a gateway in place of a
 * client that has connected to another node. It still sees the client if that node has the network,
 * too, and the network and ingress are both plain or both encrypted.
 *
 * With firewalld, the tunnel's interface is trusted. So swarmbox's own rules let only the packets
 * of encrypted networks through that interface.
 *
 * To decide whether a firewall closes a port, the node looks at the zone of its interface, or else
 * at the default zone. Some rules admit only certain hosts: zones with sources, rules that trust
 * hosts without naming a port, and ufw's "allow in on" for an interface without the default route.
 * These rules open the ports between nodes, but not those for clients.
 *
 * A closed port whose IPv6 clients lb relays (docs/reference/ipv6.md) is reported only on a node
 * with a main or public IPv6 address. ufw's IPV6=no counts as intended.
 */
#ifndef SB_APPLETS_DAEMON_NETWORK_NETWORK_H
#define SB_APPLETS_DAEMON_NETWORK_NETWORK_H
#include <stdbool.h>
#include "applets/daemon/network/connections.h"
#include "applets/daemon/network/probe.h"
#include "applets/lib/io/netlink.h"

/* ---- network.c ---- */

struct daemon_network {
	struct loop *loop;
	struct daemon_config *config;
	struct event_queue *queue;
	struct ports *ports;
	struct working *working;
	struct helpers *helpers;
	const struct own_node *node;
	struct netlink_watch links_watch;
	int rules_fd; /* the netlink socket for nftables rules, kept open by netlink_send_kept */
	struct connections connections;
	struct probe probe;
	char tunnel_key[64]; /* the tunnel's public key, in base64 */
	struct loop_child check; /* the process that checks the network (doctor.c) */
	uint64_t check_id; /* the id of the running EFFECT_CHECK, or 0 */
	int check_output; /* the check's output, a file in memory */
	/* the time at which lb wrote the traffic counters that the worker last received, or -1 */
	int64_t counters_ns;
	bool keeps_routes; /* adverts_keep has run */
};

/* Prepares lb, dns and the tunnel. 0 or an error with msg. */
[[nodiscard]] int network_init(struct daemon_network *n, struct errmsg *msg);
/* Removes the netmap (the leader's routing table) and the load balancer's certificates, after the
 * node has left the swarm. */
void network_wipe(struct daemon_network *n);
/* Starts lb and dns, and reports the kernel's interfaces to the worker from now on. */
void network_start(struct daemon_network *n);
/* Tells the worker whether the engine stays out of the firewall (working/dns_settings.h). */
void network_tell_of_engine(struct daemon_network *n);
/* Carries out EFFECT_NETWORK. */
void network_tell(struct daemon_network *n, const struct effect_network *x);
/* Starts a program and watches it for its exit. out: its output; -1: it is discarded. Returns 0 if
 * it cannot start. */
[[nodiscard]] int network_start_program(struct daemon_network *n, struct loop_child *child,
					const char *path, const char *const *argv, int out);
/* Gives lb the certificates of an EFFECT_NODE, and starts or stops acme. */
void network_keyring(struct daemon_network *n, const struct effect_node *x);
/* Carries out EFFECT_ANNOUNCE. */
void network_announce(const struct effect_announce *x);
/* Carries out EFFECT_CHECK. */
void network_check(struct daemon_network *n, const struct effect_check *x);
/* Carries out EFFECT_PUBLISH: writes the netmap (the routing table) for the helper processes. Every
 * user may read it, because dns must. Only the copy in lb's folder contains all routes. */
void network_publish(struct daemon_network *n, const struct effect_publish *x);
/* Carry out EFFECT_PROBE and EFFECT_TRAFFIC. */
void network_probe(struct daemon_network *n, const struct effect_probe *x);
void network_traffic(struct daemon_network *n);
/* Gives the worker lb's counters at the first call, and whenever lb has written them again. */
void network_follow_traffic(struct daemon_network *n);
/* Closes the sockets. The helper processes keep running. */
void network_done(struct daemon_network *n);

/* ---- tunnel_start.c ---- */

/* Restarts the tunnel if the previous daemon needed one and it has exited since. The worker would
 * ask for it only after it has received a netmap. */
void network_resume_tunnel(struct daemon_network *n);
/* Replaces a tunnel whose key is not that of the node's identity. */
void network_follow_tunnel_key(struct daemon_network *n);
/* Carries out EFFECT_TUNNEL. */
void network_tunnel(struct daemon_network *n, int is_needed);

/* ---- sockets.c ---- */

/* Carries out EFFECT_SOCKETS. */
void sockets_report(struct event_queue *queue, const struct effect_sockets *x);

/* ---- firewall.c ---- */

/* The host's firewalls, and forwarding. */
struct daemon_firewall {
	struct loop *loop;
	struct daemon_config *config;
	struct problems *problems;
	struct event_queue *queue;
	struct daemon_network *network;
	int has_ipv6; /* the firewall is also open for networks with IPv6 */
	unsigned ipv6_looks; /* the timer's polls since ip6tables began to fail */
	struct loop_child script; /* the script that changes the firewall */
	int output; /* the script's output, a file in memory */
	struct loop_timer timer; /* set while the firewall is open */
	uint64_t legacy; /* the state of iptables-legacy before the script */
	int has_vrrp; /* a program used VRRP before the script ran */
	int has_seen_docker; /* Docker has had its chain in iptables */
};

/* Carries out EFFECT_FIREWALL. While the firewall is open, a timer looks for changes. */
void firewall_set(struct daemon_firewall *f, int families);
void firewall_stop(struct daemon_firewall *f);

/* ---- address_watch.c ---- */

struct address_watch {
	struct loop *loop;
	struct daemon_config *config;
	struct arena *arena;
	struct problems *problems;
	struct event_queue *queue;
	struct daemon_process *process;
	struct own_node *node;
	struct loop_watch addresses; /* reports changes of this host's addresses */
	struct loop_timer addresses_timer;
};

/* Calls adverts_restore for this host (adverts.h). */
void address_watch_restore_routes(const struct address_watch *a);
/* Adopts and saves a changed address of this host. Returns true if the node has a new address. */
bool address_watch_follow(struct address_watch *a);
/* From now on, restarts the node when its address changes. */
void address_watch_start(struct address_watch *a);
void address_watch_stop(struct address_watch *a);
#endif
