/* checkout_choice.h - decides which checkout's folder a path such as ./data refers to. Pure.
 *
 * The problem. The project's record says that ./data is in the checkout of an earlier `up`, but
 * this command runs in another checkout: a new clone, a CI job, or the same folder after a move.
 * Under Compose, the service would silently start on the new checkout's empty folder.
 *
 * The design. The recorded folder is used, unless the user chooses otherwise, it has no data to
 * lose, or it has been moved here (moved_checkout.h). If it is missing, and this checkout may have
 * its data, the user is asked. `up` never writes into a checkout, so it refuses if the recorded
 * folder would lack a change that the user has made here. Only for binds.c.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_DATA_CHECKOUT_CHOICE_H
#define SB_APPLETS_STACK_COMPOSE_DATA_CHECKOUT_CHOICE_H
#include "applets/stack/compose/data/bind_walk.h"

/* The folder around a bind's source, as this checkout has it. */
struct bound_folder {
	const char *local; /* the folder's path according to the compose file */
	const char *path; /* `local`, possibly with its links resolved */
	/* name of its volume: `path`, or PROJECT:PATH if tasks keep no data there */
	const char *name;
	const char *key; /* its key in the project's record, or "" if it is not recorded */
};

/* Sets *v to the volume that the folder refers to, or to NULL for a new folder. Returns 0, or
 * ERR_EXISTS with w->msg. */
[[nodiscard]] int checkout_choice_find(struct bind_walk *w, const struct bound_folder *f,
				       const struct volume_answer **v);
#endif
