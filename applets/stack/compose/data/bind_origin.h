/* bind_origin.h - finds the node on which a service's new folders begin: its origin. Pure.
 *
 * The problem. A task needs all its mounts on one host. A folder that begins on another host than
 * the service's other data would keep it from starting.
 *
 * The design. A new folder begins on the project's home, which the managers choose (home_choice.h).
 * The exceptions are facts that only the client knows: the service's constraint, a new path that
 * has files on this host, and the service's other data. If they would part the service from its
 * data or its project, `up` refuses. Only for binds.c.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_DATA_BIND_ORIGIN_H
#define SB_APPLETS_STACK_COMPOSE_DATA_BIND_ORIGIN_H
#include "applets/stack/compose/data/bind_walk.h"

/* Begins a service: sets w->constrained_to and w->home, and forgets the paths of the last one. */
void bind_origin_begin(struct bind_walk *w, const struct declared_service *d);
/* Returns true if a new bind means the files of that folder or tie, on whichever host these are. */
bool bind_origin_joins(struct bind_walk *w, const struct declared_service *d,
		       const struct stack_bind *b, const struct volume_answer *v);
/* Notes what a path that the swarm does not know says about the origin. name: of its volume. */
void bind_origin_note_new_path(struct bind_walk *w, const struct declared_service *d,
			       const struct stack_bind *b, const char *name);
/* After all binds of the service: sets d->origin. 0, or ERR_EXISTS with w->msg. */
[[nodiscard]] int bind_origin_choose(const struct bind_walk *w, struct declared_service *d);
/* Tells the managers by ORIGIN_LABEL, if the service has folders. */
void bind_origin_label(const struct bind_walk *w, struct declared_service *d);
#endif
