/* network.h - events and effects of the kernel's network and the host's firewall. Pure. */
#ifndef SB_STEP_NETWORK_H
#define SB_STEP_NETWORK_H
#include "base/ip.h"
#include "base/slice.h"

struct event_links { /* the kernel's interfaces and addresses, and changed rules */
	struct slice messages; /* netlink (net/link.h, net/nft.h) */
};

struct event_network_done { /* the answer to EFFECT_NETWORK */
	int family, is_guard; /* as in the effect */
	struct slice why; /* the kernel refused a message; empty: it accepted all */
};

struct event_firewall { /* the answer to EFFECT_FIREWALL */
	struct slice why; /* why it failed; empty on success */
	struct slice rules; /* what the host's firewalls allow: see net/firewall.h */
	/* 1 if this is not an answer, but news that the firewall must be opened again */
	int has_changed;
	int is_about_engine; /* 1 if this is not an answer, and only the following fields are set */
	/* 1 << family, if the operator has told the engine not to change that family's rules */
	unsigned spared;
	bool forwards_ipv6; /* the engine translates IPv6 clients itself, before the chain INPUT */
};

/* What the kernel's connection tracking shows about the TCP connections to a server. */
enum connection_use {
	CONNECTION_NONE,
	CONNECTION_CLOSED, /* closed within about the last two minutes, or not yet established */
	CONNECTION_OPEN,
};

struct event_connected { /* an answer to CONNECTIONS_REPORT and CONNECTIONS_REPORT_NODES */
	uint32_t address; /* one event per address; those with the highest `use` come first */
	enum connection_use use;
};

struct event_sockets { /* the answer to EFFECT_SOCKETS */
	/* For each task a line "=TASK-ID", then lines of the kernel's tables of TCP and UDP sockets
	 * (proc_net(5)) in its process's network; none if the process is gone. */
	struct slice lines;
};

struct event_silent { /* the nodes in the last EFFECT_PROBE that do not answer */
	struct slice peers; /* the 6-byte probe_peer.name of each */
};

struct effect_network { /* for the kernel */
	int family; /* enum netlink_family in net/netlink.h */
	struct slice messages;
	int is_guard; /* the messages come from net/tunnel_rules.h */
};

/* Search the kernel's connection tracking table for connections to these addresses. */
struct effect_connections {
	const uint32_t *addresses; /* in host byte order */
	uint32_t count;
	enum connections_action {
		/* Removes the connections, so that the client's next packet reaches another task.
		 * Also removes the flows from these addresses, except TCP's. */
		CONNECTIONS_REMOVE = 1,
		CONNECTIONS_REMOVE_UNANSWERED = 2,
		CONNECTIONS_REPORT = 4, /* reports them with EVENT_CONNECTED */
		/* like CONNECTIONS_REPORT, but only for clients with an address in `gateways` */
		CONNECTIONS_REPORT_NODES = 8,
	} action;
	const uint32_t *gateways; /* the nodes' own addresses in the networks */
	uint32_t gateway_count;
};

struct effect_sockets { /* ask the kernel where these tasks listen */
	struct slice lines; /* "TASK-ID PID" */
};

/* Tell the hosts of a LAN that an address is here now (net/announcement.h). Has no answer. */
struct effect_announce {
	int link; /* index of the interface to the LAN */
	uint8_t mac[6];
	struct ip address;
};

struct probe_peer {
	uint8_t name[6]; /* stands for the node and the path: plain VXLAN, or the tunnel */
	int link; /* index of the interface to the network */
	uint32_t address; /* the address of the node's gateway there, in host byte order */
	uint8_t mac[6], own_mac[6]; /* MAC addresses of that gateway, and of this node's */
	struct ip path; /* where the network's VXLAN packets for that node go */
	uint32_t rest_ms; /* the time between two probes, while no packets go there */
	uint32_t phase_ms; /* the probes' offset within rest_ms */
};

/* Report from now on which of these nodes do not answer (EVENT_SILENT). Replaces the last list. */
struct effect_probe {
	const struct probe_peer *peers;
	uint32_t count;
};

/* Open the host's firewall for the packets of our networks. Answered by EVENT_FIREWALL; no further
 * such effect is issued before the answer. */
struct effect_firewall {
	int families; /* 1: for IPv4; 2: for IPv6, too; 0: restore the former rules */
};

/* Run the process that encrypts the packets between nodes (applets/tunnel), or stop it. */
struct effect_tunnel {
	int is_needed;
};
#endif
