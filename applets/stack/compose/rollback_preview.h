/* preview.h - `compose --dry-run rollback`. Pure. */
#ifndef SB_COMPOSE_VERBS_PREVIEW_H
#define SB_COMPOSE_VERBS_PREVIEW_H

struct project;

/* Prints what a rollback to that revision would change; NULL: to the last good one. Returns the
 * exit status. */
int preview_rollback(const struct project *p, const char *revision);
#endif
