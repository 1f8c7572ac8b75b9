/* probe.h - finds out which other nodes no longer answer in the swarm's networks. I/O.
 *
 * Asks each node's gateway by ARP, through the same bridge and VXLAN device as the tasks' packets,
 * so no further port is needed. The node is silent if its host is down, but also if a firewall
 * between the hosts drops that path. applets/worker/network/pace.h says when to ask.
 */
#ifndef SB_APPLETS_DAEMON_NETWORK_PROBE_H
#define SB_APPLETS_DAEMON_NETWORK_PROBE_H
#include "applets/worker/network/pace.h"
#include "io/loop.h"

enum {
	PROBE_PEERS_MAX = 1024,	/* further nodes count as answering */
};

/* The caller sets call, context and plane. */
struct probe {
	/* Receives the names of all silent peers, 6 bytes each, after each change. */
	void (*call)(void *context, struct slice silent);
	void *context;
	const struct data_plane *plane;
	bool is_invited;	/* read, and reset: another node has called probe_invite */
	struct loop *loop;	/* private, as are the following */
	struct loop_watch watch;
	struct loop_timer timer;
	int rules_fd;		/* of netlink_send_kept */
	uint64_t tick_ms, changes;	/* at the last tick; those of the plane */
	struct probe_state {
		struct probe_peer peer;
		struct peer_pace pace;
		bool is_new;
	} *peers;
	uint32_t count;
	int peers_changed;		/* the peers changed: report once */
};

/* Asks these peers from now on, instead of the former ones. 0, or ERR_IO with msg: all peers count
 * as answering. */
int probe_set(struct probe *p, struct loop *l, const struct probe_peer *peers, uint32_t count,
	      struct errmsg *msg);
/* Begins to receive answers and invitations, unless it does. 0, or ERR_IO with msg. */
int probe_listen(struct probe *p, struct loop *l, struct errmsg *msg);
/* Sets is_invited at the node with that gateway. Older versions ignore it. */
void probe_invite(const struct probe *p, int link, struct mac gateway);
void probe_stop(struct probe *p);
#endif
