/* fetched_backup.h - `up` in a folder that `offsite get --stack` has written. Pure. */
#ifndef SB_APPLETS_STACK_COMPOSE_UP_FETCHED_BACKUP_H
#define SB_APPLETS_STACK_COMPOSE_UP_FETCHED_BACKUP_H
#include "applets/stack/compose/project/project.h"

/* Checks the folder of a fetched backup. If it lacks release files that a chosen service binds,
 * prints each of them, and returns ERR_NOT_FOUND with msg. Otherwise returns 0. Call it before any
 * bind is changed. */
[[nodiscard]] int fetched_backup_check(const struct project *p, struct errmsg *msg);
#endif
