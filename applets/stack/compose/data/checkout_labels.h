/* checkout_labels.h - records in a revision which files the binds in a checkout contain. Pure. */
#ifndef SB_APPLETS_STACK_COMPOSE_DATA_CHECKOUT_LABELS_H
#define SB_APPLETS_STACK_COMPOSE_DATA_CHECKOUT_LABELS_H
#include "applets/stack/compose/data/release_plan.h"

/* Adds the files of one bind to d->checkout_files, and warns if a restore may have replaced them
 * with older ones. */
void checkout_labels_note(const struct release_plan *r, const struct bind_root *root,
			  struct declared_service *d, const char *source);
/* Sets PROJECTS_FILES_LABEL on the chosen services. is_release is true if a service has changed.
 * Files that only tasks have written must not cause a new revision. */
void checkout_labels_apply(const struct release_plan *r, int is_release);
#endif
