/* bind_checks.h - refuses a bind that no node could serve, and notes the folders to create. Pure.
 *
 * Each function returns 0, or an error with w->msg. Only for binds.c.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_DATA_BIND_CHECKS_H
#define SB_APPLETS_STACK_COMPOSE_DATA_BIND_CHECKS_H
#include "applets/stack/compose/data/bind_walk.h"

/* Checks a bind's source on this host. A missing source is noted as a folder to create, if the
 * compose file allows that. */
[[nodiscard]] int bind_checks_source(struct bind_walk *w, const struct declared_service *d,
				     const struct stack_bind *b);
/* Checks a bind that the managers do not know as a volume. */
[[nodiscard]] int bind_checks_new(struct bind_walk *w, const struct declared_service *d,
				  const struct stack_bind *b);
/* Checks a bind such as /etc/localtime, for which each node uses its own file at that path. */
[[nodiscard]] int bind_checks_each_node(struct bind_walk *w, const struct declared_service *d,
					const struct stack_bind *b);
/* Warns if a writable bind is an SQLite database in WAL mode. It checks only this computer's
 * file. */
void bind_checks_warn_of_wal(struct bind_walk *w, const struct declared_service *d,
			     const struct stack_bind *b);
#endif
