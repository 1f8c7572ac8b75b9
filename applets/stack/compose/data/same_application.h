/* same_application.h - keeps another application of the same name from a project's data. Pure.
 *
 * The problem. A project is named after its folder, so two users' "app" or "docker" are one
 * project. The second `up` would start on the first one's data, and its `down -v` would delete it.
 *
 * The design. The record has the git origin, the images and the checkout of the last `up`.
 * compare_application finds this checkout to be the same application, another one, or in doubt.
 * That matters only if the command would touch data. `up` refuses another application, and warns in
 * doubt. A deletion cannot be undone, so a doubt refuses it, unless the user names the project.
 *
 * The checks need r->stored, r->next and r->checkout. Errors are as in project/project.h.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_DATA_SAME_APPLICATION_H
#define SB_APPLETS_STACK_COMPOSE_DATA_SAME_APPLICATION_H
#include "applets/stack/compose/data/release_plan.h"

/* Refuses an `up` that would give another application the project's folders or volumes. */
[[nodiscard]] int same_application_check_up(const struct release_plan *r, struct errmsg *msg);
/* Returns one of these volumes that the project has had, as "volume shop_db"; or NULL. */
const char *same_application_find_volume(const struct release_plan *r, const struct strings *names);
/* Refuses to delete that volume from the checkout of another application. */
[[nodiscard]] int same_application_check_deletion(const struct release_plan *r, const char *data,
						  struct errmsg *msg);
/* Returns 1 unless the two git remotes surely are different repositories. Each may be NULL. */
int same_application_may_share_remote(const char *one, const char *other);
#endif
