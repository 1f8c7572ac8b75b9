/* bind_origin.h - finds a service's origin: the node on which its new folders are created. Pure.
 *
 * The problem. A task needs all its mounts on one host. If a folder were created on another host
 * than the service's other data, the task could not start.
 *
 * The design. A new folder is created on the project's home, which the managers choose
 * (home_choice.h). The exceptions depend on facts that only the client knows: the service's
 * constraint, a new path that has files on this host, and the service's other data. If these would
 * separate the service from its data or its project, `up` refuses. Only for binds.c.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_DATA_BIND_ORIGIN_H
#define SB_APPLETS_STACK_COMPOSE_DATA_BIND_ORIGIN_H
#include "applets/stack/compose/data/bind_walk.h"

/* Resets w for the next service: sets w->constrained_to and w->home, and forgets the previous
 * service's new paths. */
void bind_origin_begin(struct bind_walk *w, const struct declared_service *d);
/* Returns true if a new bind refers to the files of v, a host path that the swarm already tracks as
 * a volume (binds.h), on whichever host these files are. */
bool bind_origin_joins(struct bind_walk *w, const struct declared_service *d,
		       const struct stack_bind *b, const struct volume_answer *v);
/* Notes in w how a bind whose path is new to the swarm affects the service's origin, the node on
 * which its new folders are created. `name` is the path's volume name. */
void bind_origin_note_new_path(struct bind_walk *w, const struct declared_service *d,
			       const struct stack_bind *b, const char *name);
/* Sets d->origin, the node for the service's new folders, after all its binds were noted. Returns
 * 0, or ERR_EXISTS with w->msg. */
[[nodiscard]] int bind_origin_choose(const struct bind_walk *w, struct declared_service *d);
/* Stores d->origin, the node for the service's new folders, in ORIGIN_LABEL for the managers. Does
 * nothing if the service has no folders. */
void bind_origin_label(const struct bind_walk *w, struct declared_service *d);
#endif
