/* summary.h - the last lines of `up`. Pure. */
#ifndef SB_COMPOSE_STEPS_SUMMARY_H
#define SB_COMPOSE_STEPS_SUMMARY_H
#include "model/table.h"

struct project;

/* Returns the folders outside the project that the backups save so far. */
struct strings summary_list_saved(const struct project *p);
/* Names the folders that the deploy has added to those. before: from summary_list_saved. */
void summary_tell_saved(const struct project *p, const struct strings *before);
/* For a terminal: prints the project's revision, and the addresses of its routes and ports. Omits
 * what the managers do not tell: the deploy has succeeded anyway. */
void summary_print(struct project *p);
#endif
