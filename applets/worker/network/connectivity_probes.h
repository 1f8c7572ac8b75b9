/* connectivity_probes.h - probes the other nodes' ports, routes, tasks and dns. Pure.
 *
 * A firewall, a cloud's filter or a small MTU can break traffic while every task runs, and no part
 * of swarmbox knows the cause. So each node sends probes as a client would, and reports those that
 * keep failing. This file plans and evaluates the probes; daemon/network/prober.h sends them.
 *
 * A "round" is one small batch of probes. A "pass" goes through the services, over several rounds;
 * pace.h says when a pass begins. A pass probes two other nodes: the next node in the netmap, so
 * that every node is probed, and one more in turn. Each round continues the pass, until
 * ROUND_PROBES_FRESH probes are planned. What has failed (a "suspect") is probed again in the next
 * round, and later less often. It becomes a problem when it has failed ROUNDS_TO_CONFIRM times in a
 * row, and stays until it works or has left the netmap.
 *
 * A node probes its own dns and ports from the address of one of its tasks: the host's own packets
 * are not forwarded, so they pass firewalls that stop all others. A node itself probes the ports at
 * its other addresses, such as 127.0.0.1. No UDP port is probed: the program would get the
 * datagram, and need not answer.
 *
 * No task notices a probe: a connection is reset before its handshake is complete. A published port
 * gets as many probes as it has tasks, so each task is probed and the round-robin order for real
 * clients is unchanged. Ports in host mode are not probed, because the engine serves them. HTTPS
 * ports are probed only on nodes that have the certificates. A node cannot probe itself if its
 * firewall closes UDP port 4790 on the loopback interface (without encryption, 4789).
 *
 * docs/reference/health.md lists what is probed, with the rules of `health`.
 */
#ifndef SB_APPLETS_WORKER_NETWORK_CONNECTIVITY_PROBES_H
#define SB_APPLETS_WORKER_NETWORK_CONNECTIVITY_PROBES_H
#include "applets/worker/network/pace.h"
#include "applets/lib/model/problem.h"

enum {
	ROUND_PROBES_FRESH = 32,
	/* including the repeated probes, and the rest of the last service */
	ROUND_PROBES_MAX = 160,
	ROUNDS_TO_CONFIRM = 2,
	ROUNDS_TO_LISTEN = 12, /* rounds that a task may need to open its ports */
};

enum probe_kind {
	PROBE_CONNECT,
	PROBE_SMALL, /* a datagram, which the task's kernel should refuse */
	PROBE_FULL, /* like PROBE_SMALL, but as large as the path's MTU */
	PROBE_INVITE, /* has no outcome: asks a node to probe this one */
	/* The following kinds are raw frames, sent as if from a task on this node: */
	PROBE_NAME, /* a question to a node's dns */
	PROBE_SYN, /* the first packet of a connection; any answer counts as accepted */
};

enum probe_outcome {
	PROBE_UNANSWERED,
	PROBE_ACCEPTED,
	PROBE_REFUSED, /* by a TCP reset, or for a datagram by "port unreachable" */
	PROBE_REJECTED, /* by another ICMP error, or by this host's kernel */
	PROBE_SKIPPED, /* this process could not send it */
};

struct connectivity_probe {
	enum probe_kind kind;
	struct ip address;
	uint16_t port;
	enum probe_outcome outcome; /* set by the code that sends the probe */
	/* The following fields are only for frames. All nodes have the same gateway address, so
	 * only a frame can address a particular node. */
	int link; /* the network's VXLAN device */
	uint32_t vxlan_id; /* if not 0, the frame is for this node and enters through `link` */
	uint16_t vxlan_port;
	uint32_t from;
	uint16_t from_port;
	struct mac from_mac, to_mac;
};

/* Zeroed at first. */
struct connectivity_probes {
	struct connectivity_probe
		probes[ROUND_PROBES_MAX]; /* valid after connectivity_probes_plan */
	uint32_t probe_count;
	struct problems problems; /* valid after connectivity_probes_judge */
	struct pass_pace pace;
	/* private: */
	struct arena arena; /* memory for the current round */
	struct round_visit *visits;
	struct map suspects; /* "SERVICE-ID NODE-ID" -> struct round_suspect */
	uint64_t number;
	char next_service[64];
};

void connectivity_probes_done(struct connectivity_probes *probes);
/* Plans the next batch ("round") of probes. Call connectivity_probes_judge for the previous round
 * first. */
void connectivity_probes_plan(struct connectivity_probes *probes, const struct data_plane *d);
/* Reads the outcomes of the round, and updates the problems. */
void connectivity_probes_judge(struct connectivity_probes *probes);
/* Sets the IPv4 subnet of one of the networks that have a bridge here; each turn takes the next.
 * Returns false if there is none. */
bool connectivity_probes_choose_subnet(const struct data_plane *d, uint32_t turn,
				       struct ip_subnet *out);
#endif
