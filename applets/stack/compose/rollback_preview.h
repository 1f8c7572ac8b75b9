/* rollback_preview.h - `compose --dry-run rollback`. Pure. */
#ifndef SB_APPLETS_STACK_COMPOSE_ROLLBACK_PREVIEW_H
#define SB_APPLETS_STACK_COMPOSE_ROLLBACK_PREVIEW_H

struct project;

/* Prints what a rollback to `revision` would change; NULL means the last working revision. Returns
 * the exit status. */
[[nodiscard]] int rollback_preview_print(struct project *p, const char *revision);
#endif
