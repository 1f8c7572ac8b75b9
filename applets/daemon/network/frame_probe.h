/* frame_probe.h - probes a node's dns or port with an Ethernet frame that imitates a task. I/O. */
#ifndef SB_APPLETS_DAEMON_NETWORK_FRAME_PROBE_H
#define SB_APPLETS_DAEMON_NETWORK_FRAME_PROBE_H
#include "applets/worker/network/connectivity_probes.h"
#include "io/background.h"

/* The packet sockets that wait to be closed. The kernel needs many milliseconds to close one, so a
 * thread does that. Zeroed at first; all private. */
struct frame_sockets {
	struct background closer;
	int closing; /* the socket that the thread is closing */
	int spent[ROUND_PROBES_MAX];
	uint32_t spent_count;
	bool has_closer;
};

/* Sends the frame of a PROBE_NAME or PROBE_SYN. Returns a socket, which the caller passes to
 * frame_probe_close; or -1. */
[[nodiscard]] int frame_probe_send(const struct connectivity_probe *probe);
/* Reads the socket from frame_probe_send when it is readable. Returns PROBE_UNANSWERED if the
 * socket has seen only the probe's own frame. */
enum probe_outcome frame_probe_read(int fd);
void frame_probe_close(struct frame_sockets *s, struct loop *l, int fd);
/* Closes the remaining sockets, and ends the thread. */
void frame_probe_done(struct frame_sockets *s);
#endif
