/* node_address.h - which of a machine's addresses its node may use. Pure.
 *
 * A node has one address for all other nodes. So a swarm uses private ("inner") addresses while all
 * its machines are in one private network, and otherwise their "outer" addresses, which are
 * normally public. A network is identified by its id, because two networks may have the same range.
 * The results are borrowed from the machine's config. docs/reference/machines.md has the rules that
 * users see.
 */
#ifndef SB_MACHINE_NODE_ADDRESS_H
#define SB_MACHINE_NODE_ADDRESS_H
#include <stdbool.h>
#include "applets/machine/machine.h"

/* Returns true if the provider's firewall lets other nodes reach the machine only at its private
 * address. */
bool node_address_is_confined(const struct machine *m);
/* Returns the address for a swarm that spans networks: the public address, unless the provider's
 * firewall admits other nodes only at the private address. */
const char *node_address_outer(const struct machine *m);
/* Returns the private address that the node may use if all machines of the swarm are in one private
 * network; or NULL. */
const char *node_address_inner(const struct machine *m);
/* Returns true if both machines are known to be in the same private network. */
bool node_address_is_near(const struct machine *a, const struct machine *b);
#endif
