/* checkout_choice.h - decides which checkout's folder a path such as ./data stands for. Pure.
 *
 * The problem. The record has ./data in the checkout of an earlier `up`, and this command comes
 * from another one: a new clone, a CI job, or the same folder after a move. Under Compose, the
 * service would silently start on the new checkout's empty folder.
 *
 * The design. The recorded folder counts, unless the user chooses otherwise, it has no data to
 * lose, or it has moved here (moved_checkout.h). If it is missing, and this checkout may have its
 * data, the user is asked. `up` writes into no checkout, so it refuses if the recorded folder would
 * lack a change that the user has made here. Only for binds.c.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_DATA_CHECKOUT_CHOICE_H
#define SB_APPLETS_STACK_COMPOSE_DATA_CHECKOUT_CHOICE_H
#include "applets/stack/compose/data/bind_walk.h"

/* The folder around a bind's source, as this checkout has it. */
struct bound_folder {
	const char *local; /* its path as the file has it */
	const char *path; /* the same, perhaps without links */
	const char *name; /* of its volume: `path`, or PROJECT:PATH for a tie */
	const char *key; /* by which the record knows it; "": it does not */
};

/* Gives the volume that the folder stands for, or NULL for a new one. 0, or ERR_EXISTS with
 * w->msg. */
[[nodiscard]] int checkout_choice_find(struct bind_walk *w, const struct bound_folder *f,
				       const struct volume_answer **v);
#endif
