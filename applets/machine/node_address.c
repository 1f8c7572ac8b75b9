/* Implements node_address.h. A config of 0.7 or docker-machine may lack the network's id, and so
 * does that of a droplet whose token cannot read VPCs. Such a machine is in no known network. */
#include "applets/machine/node_address.h"
#include <string.h>
#include "applets/machine/driver.h"

bool node_address_is_confined(const struct machine *m)
{
	return m->driver && m->driver->confines_nodes && *driver_text(m, DRIVER_PRIVATE_ADDRESS);
}

const char *node_address_outer(const struct machine *m)
{
	return driver_text(m,
			   node_address_is_confined(m) ? DRIVER_PRIVATE_ADDRESS : MACHINE_ADDRESS);
}

const char *node_address_inner(const struct machine *m)
{
	const char *address = driver_text(m, DRIVER_PRIVATE_ADDRESS);

	if (node_address_is_confined(m) || !*address || !*driver_text(m, DRIVER_PRIVATE_NETWORK))
		return NULL;
	return address;
}

bool node_address_is_near(const struct machine *a, const struct machine *b)
{
	const char *network = driver_text(a, DRIVER_PRIVATE_NETWORK);

	return a->driver == b->driver && *network &&
	       strcmp(network, driver_text(b, DRIVER_PRIVATE_NETWORK)) == 0;
}
