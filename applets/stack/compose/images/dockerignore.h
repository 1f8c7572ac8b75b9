/* dockerignore.h - decides which files a .dockerignore keeps out of a build. Pure.
 *
 * A line is a pattern for a path below the context, with *, ?, [a-z], \ and, for any number of
 * folders, **. It also matches all that lies in a matching folder. The last matching line counts;
 * with ! it takes the path back in. Source: moby/patternmatcher.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_IMAGES_DOCKERIGNORE_H
#define SB_APPLETS_STACK_COMPOSE_IMAGES_DOCKERIGNORE_H
#include "base/arena.h"
#include "applets/lib/model/table.h"

enum { DOCKERIGNORE_PATH_MAX = 4096 }; /* Linux's PATH_MAX; no pattern matches a longer path */

struct dockerignore {
	struct strings patterns; /* each begins with ! or with a slash */
	int has_exceptions; /* read: an ignored folder may have files that are not ignored */
};

/* Reads a file's text, which cannot be invalid. The result lives in a. */
struct dockerignore dockerignore_parse(struct arena *a, struct slice text);
/* Returns 1 if the path, as in "src/a.c", is kept out. */
int dockerignore_has(const struct dockerignore *rules, struct slice path);
#endif
