/* dropped_data.h - the data that a release or a rollback leaves behind, with the remedy. Pure.
 *
 * A service that gets another volume starts empty and looks healthy, so only a message can tell.
 * The same happens to the anonymous volumes of a renamed service. To the swarm, a rename is one
 * service that goes and another that comes; a new volume at the same target gives it away.
 */
#ifndef SB_APPLETS_LIB_ENGINE_DROPPED_DATA_H
#define SB_APPLETS_LIB_ENGINE_DROPPED_DATA_H
#include "applets/lib/model/service.h"

/* The services of a stack on both sides of a change: lists of struct service_spec. */
struct dropped_change {
	struct list before, after;
};

struct dropped {
	const char *name; /* of the volume, or the folder's path; the swarm may not have it */
	const char *heir; /* the same for the new data in its place, or NULL */
	const struct service_spec *user; /* of the heir */
	const char *title, *heir_title; /* what messages call them, also after the change */
	const char *fact; /* a sentence that says so */
};

/* Adds a service to one side. Its members are borrowed. */
void dropped_data_add(struct arena *a, struct list *side, const struct service_spec *spec);
/* Returns what one of the former services writes to, and loses by the change: struct dropped, in
 * a. A release's single files (model/project.h) are not among them. */
struct list dropped_data_find(struct arena *a, const struct dropped_change *change,
			      const struct service_spec *former);
/* Returns a sentence with the command that saves the data; in a. */
const char *dropped_data_advise(struct arena *a, const char *name);
#endif
