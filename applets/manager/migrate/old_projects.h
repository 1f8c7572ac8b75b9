/* old_projects.h - gives the Compose projects of 0.3 to 0.6 what `compose up` stores today. Pure.
 *
 * The migrations convert the services. But no log entry can change a revision's specs, and a backup
 * is stored elsewhere. So a rollback and a restore convert those specs when they bring them back.
 *
 * No setting of a container changes. Results are in `a`, and borrow from the arguments.
 */
#ifndef SB_APPLETS_MANAGER_MIGRATE_OLD_PROJECTS_H
#define SB_APPLETS_MANAGER_MIGRATE_OLD_PROJECTS_H
#include <stdbool.h>
#include "applets/manager/state/revisions.h"

/* Returns the project's name for a service of `compose up`, of any release; else NULL. */
const char *old_projects_of_spec(const struct service_spec *spec);
/* Returns true for a service of `compose up` from before 0.7. */
bool old_projects_lacks_needs(const struct service_spec *spec);
/* Adds the labels for a spec's host-dependent settings (its needs) and its origin, and removes the
 * node constraint that `up` used instead of them. Returns false, and changes nothing, for a spec in
 * the current format. r: the revision that has the spec; NULL for a spec of one of the state's
 * services. */
bool old_projects_convert(struct arena *a, const struct state *s, const struct revision *r,
			  struct service_spec *spec);
/* Applies old_projects_convert to all specs of one of the state's services. Returns the converted
 * service, or NULL if no spec changes. */
struct service *old_projects_convert_service(struct arena *a, const struct state *s,
					     const struct service *stored);
/* Returns true if two specs differ only in what these migrations change. */
bool old_projects_is_same_release(const struct service_spec *a, const struct service_spec *b);
/* Returns the value of TOGETHER_LABEL, the volumes that keep the service's replicas on one host,
 * for a service from before that label; NULL if it needs none. */
const char *old_projects_list_volumes(struct arena *a, const struct state *s,
				      const struct service *service);
/* Returns a record derived from the project's services and volumes, or NULL if it has a record. */
struct project_record *old_projects_derive_record(struct arena *a, const struct state *s,
						  const char *name);
/* Returns the name of the project if the volume stands for one of its host paths, and has a home
 * node; or NULL. */
const char *old_projects_of_volume(struct arena *a, const struct volume *v);
#endif
