/* own_folder.h - decides which bound paths are stored in the project's own folder. Pure.
 *
 * The problem. Under Compose, `./data` is a folder of the checkout. But a checkout on a laptop or
 * in a CI job is on no node, and a checkout on a manager may already have the data.
 *
 * The design. The own folder is the project's folder under /var/lib/swarmbox-projects
 * (model/project.h). For each bind root (release_plan.h), choose_location looks at the option
 * --folders, then at where the record has that path, and last at where the command runs. So a path
 * stays where it is, and only --folders moves data. In the own folder, a writable folder has one
 * fixed path; everything else gets a new path whenever its content changes. binds.h handles the
 * roots that stay in a checkout.
 *
 * Errors are as in project/project.h. docs/reference/mounts.md has the rules that users see.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_DATA_OWN_FOLDER_H
#define SB_APPLETS_STACK_COMPOSE_DATA_OWN_FOLDER_H
#include "applets/stack/compose/data/release_plan.h"

/* Fills r->roots, and decides which of them are stored in the own folder. */
[[nodiscard]] int own_folder_choose(struct release_plan *r, struct errmsg *msg);
/* Points a service's bind to its root in the own folder. */
void own_folder_mount(const struct release_plan *r, const struct bind_root *root,
		      struct declared_service *d, struct mount *bind);
/* Returns the versions of the writable folders' tracked files, one per line, for `files` of struct
 * stack_deploy; or NULL. */
const char *own_folder_list_versions(const struct release_plan *r);
#endif
