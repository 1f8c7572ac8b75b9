/* normal_path.h - the normal form of a request's path, which all rules see. Pure.
 *
 * Beyond RFC 3986, 6.2.2, it has no empty segment. ".." stays: lb refuses such a path.
 *
 * Backends receive the client's spelling, except in two cases: only the normal form matches a
 * condition, or the route has forward-auth, whose rules lb does not know.
 *
 * A path is refused as ambiguous if a backend could read it as a path with more protection or with
 * a rate limit, if encoding hides a folder from redirect-regex or replace-path, or if Traefik would
 * choose another router for it.
 */
#ifndef SB_APPLETS_LB_ROUTING_NORMAL_PATH_H
#define SB_APPLETS_LB_ROUTING_NORMAL_PATH_H
#include "base/arena.h"
#include "base/slice.h"

/* Which characters stay percent-encoded. */
enum normal_form {
	NORMAL_DECODED, /* no character, so "%2F" is a slash; used for the conditions of routes */
	/* the reserved characters and '%'; this is how Traefik's rules see a path */
	NORMAL_RESERVED,
	/* all but the unreserved characters; used in redirects and for other servers */
	NORMAL_ENCODED,
};

enum { NORMAL_CODE = 256 }; /* is added to a character that the form encodes */

/* Removes the next character of a path, which must not be empty, and returns it. After a slash, it
 * also removes the segments that are empty or ".". */
int normal_cut(struct slice *path, enum normal_form form);
/* Returns the path in that form: `path` itself, or a text in a. */
struct slice normal_path(struct arena *a, struct slice path, enum normal_form form);
/* Returns true if proxies disagree about the path's normal form: it ends with the segment ".", or
 * has a '%' without two hex digits. */
bool normal_is_disputed(struct slice path);
#endif
