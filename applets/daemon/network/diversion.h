/* diversion.h - finds out whether the host routes its tasks' packets past their bridges. I/O.
 *
 * A VPN that takes all traffic puts its own routing table before the main one. Tasks then run, but
 * nothing reaches them, and the probes alone would blame a firewall. The kernel chooses a source
 * address on the interface by which it would send, so a question for that address shows the fault.
 */
#ifndef SB_APPLETS_DAEMON_NETWORK_DIVERSION_H
#define SB_APPLETS_DAEMON_NETWORK_DIVERSION_H
#include <stdint.h>

struct data_plane;
struct problems;

/* Zeroed at first. */
struct diversion {
	uint32_t turn; /* chooses the network; it stays while that network is diverted */
	bool was_diverted; /* at the last check */
};

/* Checks one network, and sets or clears PROBLEM_DIVERTED. Call it regularly. Sends no packet. */
void diversion_check(struct diversion *v, const struct data_plane *d, struct problems *problems);
#endif
