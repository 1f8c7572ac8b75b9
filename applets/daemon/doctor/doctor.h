/* doctor.h - checks this host (`swarmbox doctor`), or its connections to the other nodes. I/O.
 *
 * For `swarmbox network doctor`, the daemon starts this process on all nodes at the same time,
 * because each node listens for packets of the others. It prints a line for each problem:
 *
 *	tcp ADDRESS:PORT: REASON	cannot connect to that manager
 *	udp NODE-ID			no packets of plain VXLAN arrive from that node
 *	handshake NODE-ID		none arrive through the tunnel
 *	mtu NODE-ID			only small packets arrive from that node
 *	containers NODE-ID		packets arrive, but containers here cannot reach those there
 *	encrypted NODE-ID		the same in an encrypted network, without packets
 *	tun				in their place, if this kernel cannot encrypt
 *	names NETWORK			containers in that network get no answer from dns
 *	vxlan REASON			this kernel lacks VXLAN
 *	nftables REASON			this kernel lacks nftables
 *	bridge				this kernel lacks br_netfilter
 *	clock				the clock is not set
 *
 * A tab and the path (PATH_PLAIN or PATH_TUNNEL) end the lines about a node's packets. A line
 * "checked PATH" stands for each path that was checked.
 *
 * The worker adds what it knows itself (worker/streams/log_streams.c). `swarmbox doctor` makes the
 * last four checks and those of doctor_host.c. swarm/network/doctor.c puts all into words.
 */
#ifndef SB_APPLETS_DOCTOR_DOCTOR_H
#define SB_APPLETS_DOCTOR_DOCTOR_H
#include "applets/lib/cli/option.h"
#include "applets/daemon/host/check.h"

extern const struct command doctor_commands[];

/* Appends the lines about the kernel and the clock. */
void doctor_check_kernel(struct buf *found);
/* Appends the lines about mounts that SELinux denies. The paths are the sockets of the engine and
 * of the daemon. */
void doctor_check_selinux(struct arena *a, const char *path, const char *api_path,
			  struct buf *found);
/* The applet. The daemon's arguments: DOCTOR_OF_DAEMON, the netmap file, "TASK-ID PID ..." (running
 * containers of this node) and the managers' addresses; then the exit status is 0, also if it finds
 * problems. */
int doctor_main(int argc, char **argv);
#endif
