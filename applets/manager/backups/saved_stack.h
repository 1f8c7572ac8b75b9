/* saved_stack.h - reads one stack from a saved state, so that it can be created again. Pure. */
#ifndef SB_APPLETS_MANAGER_BACKUPS_SAVED_STACK_H
#define SB_APPLETS_MANAGER_BACKUPS_SAVED_STACK_H
#include "applets/manager/state/state.h"
#include "applets/lib/model/offsite.h"

/* Copies the stack's objects into a. The migrations must have run on the state. */
struct offsite_stack saved_stack_read(struct arena *a, const struct state *s, const char *stack);
#endif
