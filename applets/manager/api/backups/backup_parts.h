/* backup_parts.h - a part of the backups, as the API's answers describe it. Pure. */
#ifndef SB_APPLETS_MANAGER_API_BACKUPS_BACKUP_PARTS_H
#define SB_APPLETS_MANAGER_API_BACKUPS_BACKUP_PARTS_H
#include "applets/manager/backups/coverage.h"

/* Writes {"Title", "Repository", "SavedAt", "Bytes", "Omitted", "Err", "RepositoryErr"}; a text
 * that does not apply is empty. "Gap" ("named" or "failing"), "Outside" (the folder's path),
 * "Loose", "Dumped", "Obstacle", "Excused", "Empty" and "HadFiles" are there only if they apply. */
void backup_parts_write(struct arena *a, struct json_writer *w, const struct state *s,
			const struct covered *c);
#endif
