/* probe.h - finds out which other nodes no longer answer in the swarm's networks. I/O.
 *
 * Asks each node's gateway by ARP, through the same bridge and VXLAN device as the tasks' packets,
 * so no further port is needed. The node is silent if its host is down, but also if a firewall
 * between the hosts drops VXLAN.
 */
#ifndef SB_APPLETS_DAEMON_NETWORK_PROBE_H
#define SB_APPLETS_DAEMON_NETWORK_PROBE_H
#include "step/step.h"
#include "io/loop.h"

enum {
	PROBE_EVERY_MS = 300,
	PROBE_SILENT_MS = 1000,	/* at least two lost answers */
	PROBE_PEERS_MAX = 1024,	/* further nodes count as answering */
};

/* The caller sets call and context. */
struct probe {
	/* Receives the MAC addresses of all silent peers, 6 bytes each, after each change. */
	void (*call)(void *context, struct slice silent);
	void *context;
	struct loop *loop;	/* private, as are the following */
	struct loop_watch watch;
	struct loop_timer timer;
	uint64_t asked_ms;	/* time of the last questions */
	struct probe_state {
		struct probe_peer peer;
		uint64_t heard_ms;
		int silent;
	} *peers;
	uint32_t count;
	int peers_changed;		/* the peers changed: report once */
};

/* Asks these peers from now on, instead of the former ones. 0, or ERR_IO with msg: all peers count
 * as answering. */
int probe_set(struct probe *p, struct loop *l, const struct probe_peer *peers, uint32_t count,
	      struct errmsg *msg);
void probe_stop(struct probe *p);
#endif
