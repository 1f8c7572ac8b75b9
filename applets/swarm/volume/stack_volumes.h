/* stack_volumes.h - chooses the volumes for `volume forget --stack`. Pure. */
#ifndef SB_APPLETS_SWARM_VOLUME_STACK_VOLUMES_H
#define SB_APPLETS_SWARM_VOLUME_STACK_VOLUMES_H
#include "applets/lib/model/table.h"
#include "applets/swarm/volume/volume_change.h"

/* Lists the volumes that services of o->stack use, as struct volume_answer in cli->arena, in the
 * order in which they must be given up. The other options narrow the list:
 *
 *	none		those whose home is down, removed or lacks the data
 *	--node		those whose home is that host
 *	--keep		those whose home is another host, and of which that host has data
 *	--warnings	those with a warning
 *
 * Returns 0; or with msg an error of cli_get, or ERR_NOT_FOUND if the list would be empty. */
[[nodiscard]] int stack_volumes_to_forget(struct cli *cli, const struct volume_change_options *o,
					  struct list *out, struct errmsg *msg);
#endif
