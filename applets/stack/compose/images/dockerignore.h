/* dockerignore.h - decides which files a .dockerignore keeps out of a build. Pure.
 *
 * A line is a pattern for a path below the context, with *, ?, [a-z], \ and, for any number of
 * folders, **. It also matches everything inside a matching folder. The last matching line decides;
 * if it begins with !, the path is included again. Source: moby/patternmatcher.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_IMAGES_DOCKERIGNORE_H
#define SB_APPLETS_STACK_COMPOSE_IMAGES_DOCKERIGNORE_H
#include "base/arena.h"
#include "applets/lib/model/table.h"

enum { DOCKERIGNORE_PATH_MAX = 4096 }; /* Linux's PATH_MAX; no pattern matches a longer path */

struct dockerignore {
	struct strings patterns; /* each begins with ! or with a slash */
	int has_exceptions; /* an ignored folder may contain files that are not ignored */
};

/* Parses a .dockerignore file; any text is valid. The result is allocated in a. */
struct dockerignore dockerignore_parse(struct arena *a, struct slice text);
/* Returns true if the path, as in "src/a.c", is kept out. */
bool dockerignore_has(const struct dockerignore *rules, struct slice path);
#endif
