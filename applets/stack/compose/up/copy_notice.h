/* copy_notice.h - after a deploy, says which data has a failover copy, and which has none. Pure.
 *
 * It applies to projects with COPY_LABEL. The managers supply the facts
 * (applets/manager/health/project_copy.h).
 */
#ifndef SB_APPLETS_STACK_COMPOSE_UP_COPY_NOTICE_H
#define SB_APPLETS_STACK_COMPOSE_UP_COPY_NOTICE_H
#include "applets/stack/compose/project/project.h"

/* Prints on stderr. p->volumes must be from before the deploy. If something is newly copied, it
 * waits a few seconds to learn its size and the node that holds the copy. */
void copy_notice_tell(const struct project *p);
#endif
