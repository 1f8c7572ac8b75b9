/* prober.h - carries out the probes of applets/worker/network/connectivity_probes.h. I/O. */
#ifndef SB_APPLETS_DAEMON_NETWORK_PROBER_H
#define SB_APPLETS_DAEMON_NETWORK_PROBER_H
#include "applets/daemon/network/frame_probe.h"
#include "applets/daemon/network/probe.h"

/* The node's connectivity probes and their sockets. Zero it before the first use. */
struct prober {
	/* set by the caller; sends and receives the PROBE_INVITE messages between nodes */
	struct probe *probe;
	struct connectivity_probes probes; /* callers may read its problems */
	struct open_probe *open; /* private, as the following */
	struct loop *loop;
	struct frame_sockets names;
};

/* Evaluates the last round of probes, whose time is up, and starts the next round. */
void prober_next_round(struct prober *t, struct loop *l, const struct data_plane *d);
void prober_done(struct prober *t);
#endif
