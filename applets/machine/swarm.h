/* swarm.h - makes machines the nodes of a swarm. Pure.
 *
 * Copies this program to the host, makes its links, lets it create or join the swarm, and runs it
 * as a service. The config remembers the swarm: SwarmOptions.Discovery is "swarmbox://NAME", Node
 * is the node's id, and Master tells whether the machine is a manager. Each step can be repeated,
 * and then changes nothing.
 *
 * docs/reference/machines.md has the rules that users see.
 */
#ifndef SB_MACHINE_SWARM_H
#define SB_MACHINE_SWARM_H
#include "applets/machine/machine.h"

#define SWARM_API_PORT "3376"	/* for docker's client, with TLS: as in docker-machine's swarms */

enum {
	SWARM_MANAGERS = 3,	/* of a swarm that has as many machines: survives the loss of one */
};

/* Copies swarmbox to the host, if it has another one; a node restarts with it. Without a binary for
 * its processor, a host may keep its own of this version. binaries and errors: as
 * release_download_read. Errors of ssh_run. */
int swarm_install(struct machine *m, struct strings binaries, struct errmsg *msg);
/* Does the same for a machine that will be a node of this swarm, and forgets a swarm that its host
 * has left. ERR_EXISTS with msg, and no change, if the store has it in another swarm. */
int swarm_prepare(struct machine *m, const char *name, struct strings binaries, struct errmsg *msg);
/* Creates the swarm on this machine. If the host manages one already, that gets the name.
 * ERR_EXISTS with msg if it is a worker. Errors of ssh_run. */
int swarm_init(struct machine *m, const char *name, struct errmsg *msg);
/* Lets the machine join the swarm of another one, which is a manager. A node of that swarm keeps
 * its role. If the swarm uses a private network that the machine is not in, first moves the store's
 * nodes to their public addresses (node_address.h). ERR_EXISTS with msg for a node of another
 * swarm; ERR_UNSUPPORTED if the nodes could not reach each other. Errors of ssh_run. */
int swarm_join(struct machine *m, struct machine *manager, int as_manager, struct errmsg *msg);
/* Lets a manager remove the machine's node, so that its tasks start elsewhere. The machine itself
 * is not asked: it may be dead. */
int swarm_release(struct machine *m, struct machine *manager, struct errmsg *msg);

/* Returns the name of the machine's swarm; "" if it is in none. */
const char *swarm_name(const struct machine *m);
int swarm_is_manager(const struct machine *m);
/* Returns the address of the node's API, in m's arena. */
const char *swarm_url(const struct machine *m);
#endif
