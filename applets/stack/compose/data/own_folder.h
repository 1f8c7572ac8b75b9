/* own_folder.h - decides which bound paths are stored in the project's own folder. Pure.
 *
 * The problem. Under Compose, `./data` is a folder of the checkout. But a checkout on a laptop or
 * in a CI job is on no node, and a checkout on a manager may already have the data.
 *
 * The design. The own folder is the project's folder under /var/lib/swarmbox-projects
 * (model/project.h). A bind root is an outermost path of the project that its services bind
 * (release_plan.h). For each root, choose_location looks at the option --folders, then at where the
 * project's record has that path, and last at where the command runs. So a path stays where it is,
 * and only --folders moves data. In the own folder, a writable folder has one fixed path;
 * everything else gets a new path whenever its content changes. binds.h handles the roots that stay
 * in a checkout.
 *
 * Errors are as in project/project.h. docs/reference/mounts.md has the rules that users see.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_DATA_OWN_FOLDER_H
#define SB_APPLETS_STACK_COMPOSE_DATA_OWN_FOLDER_H
#include "applets/stack/compose/data/release_plan.h"

/* Fills r->roots with the outermost bound paths of the project, and decides which of them are
 * stored under /var/lib/swarmbox-projects. */
[[nodiscard]] int own_folder_choose(struct release_plan *r, struct errmsg *msg);
/* Changes the source of a service's bind from the checkout to the place of `root` under
 * /var/lib/swarmbox-projects. */
void own_folder_mount(const struct release_plan *r, const struct bind_root *root,
		      struct declared_service *d, struct mount *bind);
/* Returns a line for each writable bound folder, with the version (a hash) of the release's files
 * in it, for `files` of struct stack_deploy. Returns NULL if there is no such folder. */
const char *own_folder_list_versions(const struct release_plan *r);
#endif
