/* dumps.h - whether a database can be restored from its volumes, or needs its dump. Pure.
 *
 * The problem. A run saves a database both ways. Its files have all of its data, but only if the
 * run has all of them, and they still fit the service. A dump must be loaded into an empty server.
 *
 * The design. The volumes are preferred; dumps_why_needed returns any reason against them. For a
 * load, only the volumes that have nothing but the dump's data are emptied.
 *
 * Results are in `a`, or borrowed from the state.
 */
#ifndef SB_APPLETS_MANAGER_BACKUPS_DUMPS_H
#define SB_APPLETS_MANAGER_BACKUPS_DUMPS_H
#include "applets/manager/backups/coverage.h"

#define DUMPS_CAVEAT "a dump may lack other databases, users and settings"

/* Returns true if the service has a load command, and one task that has all its data. s may be
 * NULL. */
bool dumps_can_load(const struct service *s);
/* Returns the volumes that are emptied before the service's dump is loaded. */
struct strings dumps_emptied(struct arena *a, const struct state *state, const struct service *s);
/* Returns the emptied volumes that are PostgreSQL's data folder. PostgreSQL does not initialise a
 * folder that has any entry. */
struct strings dumps_bare(struct arena *a, const struct state *state, const struct service *s);
/* Returns the database's volumes that are lost for good: backups by version 0.5 have omitted them
 * in favour of the dump, and their node was removed. */
struct strings dumps_lost_volumes(struct arena *a, const struct state *state,
				  const struct service *s);
/* Returns the volumes whose files can be restored instead of the service's dump. This excludes a
 * volume that a label or another service protects from a load: the dump may be of a server
 * elsewhere. */
struct strings dumps_substitutes(struct arena *a, const struct state *state,
				 const struct service *s);
/* Returns why the database service cannot be restored from its volumes, or NULL. dump: the backup
 * run's record of the service's dump. saved: that run's saved volumes, by the names under which
 * they would be restored. If `from` asks for the volumes, only those are required that loading the
 * dump would empty. */
const char *dumps_why_needed(struct arena *a, const struct state *state, const struct service *s,
			     const struct offsite_run_part *dump, const struct offsite_run *saved,
			     enum offsite_from from);
#endif
