/* checkout_labels.h - lets a revision say which files the binds in a checkout have. Pure. */
#ifndef SB_APPLETS_STACK_COMPOSE_DATA_CHECKOUT_LABELS_H
#define SB_APPLETS_STACK_COMPOSE_DATA_CHECKOUT_LABELS_H
#include "applets/stack/compose/data/release_plan.h"

/* Adds the files of one bind to d->checkout_files, and warns if a restore has set them back. */
void checkout_labels_note(const struct release_plan *r, const struct bind_root *root,
			  struct declared_service *d, const char *source);
/* Gives the chosen services PROJECTS_FILES_LABEL. is_release: a service has changed.
 * What only tasks have written must make no revision. */
void checkout_labels_apply(const struct release_plan *r, int is_release);
#endif
