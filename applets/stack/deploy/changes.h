/* changes.h - what a plan would change, for `stack diff`. Pure. */
#ifndef SB_STACK_CHANGES_H
#define SB_STACK_CHANGES_H
#include "applets/stack/deploy/plan.h"
#include "base/buf.h"

/*
 * Appends the line of each step that changes something; for an update also a line "  - PATH: VALUE"
 * for each member that goes, and "  + PATH: VALUE" for each that comes. Nothing: the swarm has what
 * the files say. The API does not return a secret's data: see has_new_data in struct plan_step.
 */
void changes_write(struct arena *a, const struct plan *plan, const struct plan_state *state,
		   struct buf *out);
#endif
