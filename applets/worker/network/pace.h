/* pace.h - when a node probes the others: after changes and failures, and rarely otherwise. Pure.
 *
 * The pauses between probes ("rests") grow with the heartbeat interval and with the number of
 * nodes. So an idle node's traffic does not grow with the swarm, even if all other nodes probe it.
 *
 * Whatever the heartbeat, each change of a service or of the host's firewall costs some tens of KB.
 *
 * docs/reference/health.md has the resulting times.
 */
#ifndef SB_APPLETS_WORKER_NETWORK_PACE_H
#define SB_APPLETS_WORKER_NETWORK_PACE_H
#include "applets/worker/network/data_plane.h"

/* ---- questions to a peer's gateway ---- */

enum {
	PACE_TICK_MS = 300,
	PACE_USED_MS = 500, /* how long a path counts as used after a packet; longer than a tick */
	PACE_MISSES_USED = 3, /* unanswered probes after which a peer in use counts as silent */
	/* the limit for an idle peer: no client waits, and a radio may need seconds to wake up */
	PACE_MISSES_IDLE = 10,
};

/* When to probe one other node. Zero the struct when that node has answered. */
struct peer_pace {
	uint64_t silent_ms; /* read-only: since when the peer has been silent, or 0 */
	uint64_t again_ms; /* when to probe the silent peer again */
	uint32_t misses;
};

struct pace_tick {
	uint64_t now_ms, last_ms; /* the times of this tick and of the previous one */
	bool is_used; /* this node has just sent packets to the peer */
	bool is_doubted; /* the peer is new, or this host's rules have changed */
	bool has_news; /* the netmap has changed */
};

/* Sets rest_ms and phase_ms. Both nodes are elements of d->nodes. */
void pace_set_rest(const struct data_plane *d, const struct netmap_node *own,
		   const struct netmap_node *node, struct probe_peer *peer);
/* Returns true if the peer must be asked now. Call it every PACE_TICK_MS. */
bool pace_asks(struct peer_pace *p, const struct probe_peer *peer, struct pace_tick tick);

/* ---- passes over the services (connectivity_probes.h) ---- */

/* The schedule of passes. A pass probes the services once, over several batches ("rounds") of
 * probes. Zeroed at first. */
struct pass_pace {
	/* set by the caller: the firewall rules of a node that we probe have changed */
	bool is_invited;
	uint64_t probes; /* the number of probes in this pass; the caller counts them */
	bool is_passing; /* this and the next two fields are read-only for callers */
	uint64_t since; /* the pass probes only the records that changed after this change number */
	uint32_t turn; /* counts the passes in a row that no change has caused */
	uint64_t until; /* private: data_plane.changes at the pass's start */
	uint64_t neighbours, rest;
};

/* Begins a pass (probing the services once), if one is due. Returns true if this host's firewall
 * rules have changed since the last pass. */
bool pace_begin_round(struct pass_pace *p, const struct data_plane *d,
		      const struct netmap_node *own);
/* Ends the pass, in which the services were probed once. If it covered all services, the pause
 * before the next pass begins. */
void pace_end_pass(struct pass_pace *p, const struct data_plane *d, const struct netmap_node *own);
/* Returns how many rounds to wait before probing a failure again. `repeats` is the number of probes
 * since the failure became a problem. */
uint64_t pace_fault_rest(const struct data_plane *d, uint64_t repeats);
#endif
