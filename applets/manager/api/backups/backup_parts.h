/* backup_parts.h - describes one backed-up item for the API's answers. Pure.
 *
 * Such an item is called a part: a volume or folder, a database dump, an image, or the swarm's
 * state. */
#ifndef SB_APPLETS_MANAGER_API_BACKUPS_BACKUP_PARTS_H
#define SB_APPLETS_MANAGER_API_BACKUPS_BACKUP_PARTS_H
#include "applets/manager/backups/coverage.h"

/* Returns the part's status. Its texts are in a, or borrowed from the state. */
struct offsite_part_status backup_parts_describe(struct arena *a, const struct state *s,
						 const struct covered *c);
#endif
