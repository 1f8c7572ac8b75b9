/* backup_parts.h - a part of the backups, as the API's answers describe it. Pure. */
#ifndef SB_APPLETS_MANAGER_API_BACKUPS_BACKUP_PARTS_H
#define SB_APPLETS_MANAGER_API_BACKUPS_BACKUP_PARTS_H
#include "applets/manager/backups/coverage.h"

/* Returns the part's status. Its texts are in a, or borrowed from the state. */
struct offsite_part_status backup_parts_describe(struct arena *a, const struct state *s,
						 const struct covered *c);
#endif
