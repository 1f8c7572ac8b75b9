/* dropped_data.h - finds the data that a release or rollback stops using, with advice. Pure.
 *
 * A service that gets another volume starts empty and looks healthy, so the user needs a warning.
 * The same happens to the anonymous volumes of a renamed service. The swarm sees a rename as one
 * removed and one added service, and recognizes it by a new volume at the same target.
 */
#ifndef SB_APPLETS_LIB_ENGINE_DROPPED_DATA_H
#define SB_APPLETS_LIB_ENGINE_DROPPED_DATA_H
#include "applets/lib/model/service.h"

/* The services of a stack on both sides of a change: lists of struct service_spec. */
struct dropped_change {
	struct list before, after;
};

struct dropped {
	const char *name; /* the volume's name or the folder's path; the swarm may not have it */
	const char *heir; /* the name or path of the data that replaces the dropped data, or NULL */
	const struct service_spec *user; /* the service that mounts `heir` */
	/* `name` and `heir` as messages show them; still valid after the change */
	const char *title, *heir_title;
	const char *fact; /* a sentence that reports the dropped data */
};

/* Adds a service to the list `before` or `after` of a dropped_change. The spec's members are
 * borrowed. */
void dropped_data_add(struct arena *a, struct list *side, const struct service_spec *spec);
/* Returns the data that the service `former` writes to and no longer mounts after the change, as a
 * list of struct dropped in a. Single release files (model/project.h) are not included. */
struct list dropped_data_find(struct arena *a, const struct dropped_change *change,
			      const struct service_spec *former);
/* Returns a sentence with the command that saves the data; in a. */
const char *dropped_data_advise(struct arena *a, const char *name);
#endif
