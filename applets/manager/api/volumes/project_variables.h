/* project_variables.h - lists the variables that a project's saved .env file sets. Pure.
 *
 * A record may lack struct project_variables for a service. Its saved files then still show which
 * variables had a value at the last `up`. The manager reads the files itself, because the API never
 * returns them.
 */
#ifndef SB_APPLETS_MANAGER_API_VOLUMES_PROJECT_VARIABLES_H
#define SB_APPLETS_MANAGER_API_VOLUMES_PROJECT_VARIABLES_H
#include "applets/lib/model/project.h"

/* Returns a JSON array of the names to which the file .env in r->sources gives a value; in a. It
 * omits a value that begins with a variable, because that may have been empty. */
const char *project_variables_list_saved(struct arena *a, const struct project_record *r);
#endif
