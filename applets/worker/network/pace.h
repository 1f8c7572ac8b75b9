/* pace.h - when a node tries the others: after changes and failures, and rarely otherwise. Pure.
 *
 * The rests grow with the heartbeat and with the number of nodes. So an idle node's traffic does
 * not grow with the swarm, even if all others try that one node.
 *
 * A node may have a longer heartbeat. Probes between nodes become rarer by the same factor, but
 * each change of a service or of the host's firewall still costs some tens of KB. Managers, and
 * nodes with a fenced task, keep probing each second.
 *
 * The nodes probe after each change of a service or of a host's firewall, and with a few services
 * they report a fault within 25 seconds. A path that carries traffic is probed constantly, and
 * after a second without an answer, new connections avoid that node.
 *
 * Without a change, probes are rare, and rarer with more nodes or a longer heartbeat. An idle path
 * is probed every 35 seconds in a swarm of up to four nodes, and a lasting fault at least every 10
 * minutes. With five services, a node probes all of them every 15 minutes in a swarm of two, and
 * daily in a swarm of thirty. So a change outside the hosts may show late;
 * `swarmbox network doctor` probes at once.
 */
#ifndef SB_APPLETS_WORKER_NETWORK_PACE_H
#define SB_APPLETS_WORKER_NETWORK_PACE_H
#include "applets/worker/network/data_plane.h"

/* ---- questions to a peer's gateway ---- */

enum {
	PACE_TICK_MS = 300,
	PACE_USED_MS = 500, /* a path counts as used for so long after a packet: over a tick */
	PACE_MISSES_USED = 3, /* unanswered questions, until the peer is silent */
	PACE_MISSES_IDLE = 10, /* no client waits, and a radio may need seconds to wake up */
};

/* Zero it when the peer has answered. */
struct peer_pace {
	uint64_t silent_ms; /* read: since when the peer is silent; 0: it is not */
	uint64_t again_ms; /* when to ask the silent peer */
	uint32_t misses;
};

struct pace_tick {
	uint64_t now_ms, last_ms; /* of this tick, and of the previous one */
	bool is_used; /* this node has just sent packets to the peer */
	bool is_doubted; /* the peer is new, or this host's rules have changed */
	bool has_news; /* the netmap has changed */
};

/* Sets rest_ms and phase_ms. Both nodes are elements of d->nodes. */
void pace_set_rest(const struct data_plane *d, const struct netmap_node *own,
		   const struct netmap_node *node, bool is_encrypted, struct probe_peer *peer);
/* Returns true if the peer must be asked now. Call it every PACE_TICK_MS. */
bool pace_asks(struct peer_pace *p, const struct probe_peer *peer, struct pace_tick tick);

/* ---- passes over the services (rounds.h) ---- */

/* Zeroed at first. */
struct pass_pace {
	bool is_invited; /* set by the caller: the rules of a node that we try have changed */
	uint64_t tries; /* of this pass; the caller counts them */
	bool is_passing; /* read, as the next two */
	uint64_t since; /* the pass takes the records with a later change */
	uint32_t turn; /* counts the passes in a row that no change has caused */
	uint64_t until; /* private: data_plane.changes at the pass's start */
	uint64_t neighbours, rest;
};

/* Begins a pass, if one is due. Returns true if this host's rules have changed since the last. */
bool pace_begin_round(struct pass_pace *p, const struct data_plane *d,
		      const struct netmap_node *own);
/* Ends the pass. After one over all services, the rest begins. */
void pace_end_pass(struct pass_pace *p, const struct data_plane *d, const struct netmap_node *own);
/* Returns how many rounds a fault rests that was tried so often since it became a problem. */
uint64_t pace_fault_rest(const struct data_plane *d, uint64_t repeats);
#endif
