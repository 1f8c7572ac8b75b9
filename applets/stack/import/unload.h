/* unload.h - converts a service of Docker's API to a service of a compose file. Pure.
 *
 * The opposite of stack/load/load.h. Source: Engine API, definition ServiceSpec.
 */
#ifndef SB_STACK_UNLOAD_H
#define SB_STACK_UNLOAD_H
#include "applets/lib/cli/tree.h"

/* Returns the member `key`, which may contain dots. Appends an empty object if the member is
 * missing, or if key is NULL. Keeps the pointer key. */
struct tree *unload_member(struct arena *a, struct tree *parent, const char *key);

/*
 * Moves the settings of spec into the file, as the service `name`, and declares its volumes,
 * networks, secrets and configs there. The targets of spec's networks must be names, not ids.
 * Afterwards spec has only the settings that a compose file cannot express. Those that
 * a deploy sets (platforms, runtime) and isolation, which is for Windows, are dropped.
 */
void unload_service(struct arena *a, struct tree *file, const char *name, struct tree *spec);
#endif
