/* as_compose_file.h - writes the services of stored_services_declare as a compose file. Pure.
 *
 * Errors are as in project/project.h.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_STORED_AS_COMPOSE_FILE_H
#define SB_APPLETS_STACK_COMPOSE_STORED_AS_COMPOSE_FILE_H
#include "applets/lib/cli/tree.h"
#include "applets/stack/compose/stored/stored_services.h"

/* Returns the file, in the command's arena; or NULL with msg. The services' variables are not in
 * the file, but in each service's details->env. Its jobs are among the services, until
 * job_tree_separate moves them (load/job_tree.h). */
struct tree *as_compose_file_describe(const struct project *p, struct errmsg *msg);
/* Like as_compose_file_describe, but stores the file in p->stack.tree. */
[[nodiscard]] int as_compose_file_load(struct project *p, struct errmsg *msg);
#endif
