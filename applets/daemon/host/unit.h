/* unit.h - finds out whether the service's unit is older than this binary. I/O.
 *
 * `swarmbox upgrade` replaces the binary, but not the unit. Code that needs a capability must
 * therefore work without it, or fail with a clear error; the node reports what it lacks, and
 * `health` says what to install.
 */
#ifndef SB_APPLETS_DAEMON_HOST_UNIT_H
#define SB_APPLETS_DAEMON_HOST_UNIT_H
#include "applets/lib/model/table.h"

struct unit_capability {
	const char *name;
	int number;
	int is_optional; /* few nodes need it, and the code that does reports its absence */
	const char *purpose; /* completes "it is needed for" */
};

/* The capabilities of tools/units/swarmbox.service. The list ends with name = NULL. */
extern const struct unit_capability unit_capabilities[];

/* Returns the names of the required capabilities that this process can never have, in a. The list
 * is empty unless systemd has started the process. */
struct strings unit_lacks(struct arena *a);
#endif
