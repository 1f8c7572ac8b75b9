/* stored_services.h - reads a project's stored services as if files had declared them. Pure. */
#ifndef SB_APPLETS_STACK_COMPOSE_STORED_STORED_SERVICES_H
#define SB_APPLETS_STACK_COMPOSE_STORED_STORED_SERVICES_H
#include "applets/stack/compose/project/project.h"

/* Replaces p's declared services by copies of p->services, sorted by their keys. */
void stored_services_declare(struct project *p);
/* Removes the names that `up` has given to a container's anonymous volumes, and drops the volumes
 * that its image declares. */
void stored_services_unname_volumes(struct container_spec *c);
#endif
