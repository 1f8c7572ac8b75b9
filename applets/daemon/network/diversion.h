/* diversion.h - finds out whether the host routes its tasks' packets past their bridges. I/O.
 *
 * A VPN that captures all traffic puts its own routing table before the main one. Tasks then run,
 * but nothing reaches them, and the probes alone would blame a firewall. The kernel chooses a
 * source address on the interface through which it would send. So asking the kernel for the source
 * address towards a task reveals the problem.
 */
#ifndef SB_APPLETS_DAEMON_NETWORK_DIVERSION_H
#define SB_APPLETS_DAEMON_NETWORK_DIVERSION_H
#include <stdint.h>

struct data_plane;
struct problems;

/* Zeroed at first. */
struct diversion {
	/* selects the network to check; stays the same while that network is diverted */
	uint32_t turn;
	bool was_diverted; /* the result of the last check */
};

/* Checks one network, and sets or clears PROBLEM_DIVERTED. Call it regularly. Sends no packet. */
void diversion_check(struct diversion *v, const struct data_plane *d, struct problems *problems);
#endif
