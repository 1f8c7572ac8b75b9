/* normal_path.h - the normal form of a request's path, which all rules see. Pure.
 *
 * Beyond RFC 3986, 6.2.2, it has no empty segment. ".." stays: lb refuses such a path.
 *
 * `redirect-regex` and `replace-path` try the client's spelling first, and then the normal path. A
 * port in `Host` avoids no redirect.
 *
 * Backends usually get the client's spelling. They get the normal path, with `%2F` and other
 * reserved characters still encoded, in two cases:
 *
 * - Only the normal path meets a `when`, or a router's rule.
 * - The route has `forward-auth`, and the path has `//`, `/./`, or needless encoding such as `%61`.
 *   `lb` does not know that server's rules.
 *
 * `lb` answers `400 (ambiguous_path)` in these cases:
 *
 * - Encoding hides the path's start or a whole folder from `redirect-regex` or `replace-path`, as
 *   in `/%2Fadmin` or `/admin%2Fx`.
 * - A server could read the path as a path that `!path` excludes, such as `/;x/admin`. To exclude a
 *   path in upper and lower case, write `(?i)` there.
 * - A server could read the path as a path with a rate limit in another route, such as `/LOGIN` for
 *   `/login`.
 * - Traefik would choose another router, because `%2F` is no slash there. Or a router's path ends
 *   with `/.`, or has a stray `%`.
 */
#ifndef SB_APPLETS_LB_ROUTING_NORMAL_PATH_H
#define SB_APPLETS_LB_ROUTING_NORMAL_PATH_H
#include "base/arena.h"
#include "base/slice.h"

/* Which characters stay percent-encoded. */
enum normal_form {
	NORMAL_DECODED, /* none, so "%2F" is a slash: for conditions */
	NORMAL_RESERVED, /* the reserved ones and '%': as Traefik's rules see a path */
	NORMAL_ENCODED, /* all but the unreserved ones: for redirects and other servers */
};

enum { NORMAL_CODE = 256 }; /* is added to a character that the form encodes */

/* Removes the next character of a path, which must not be empty, and returns it. After a slash, it
 * also removes the segments that are empty or ".". */
int normal_cut(struct slice *path, enum normal_form form);
/* Returns the path in that form: `path` itself, or a text in a. */
struct slice normal_path(struct arena *a, struct slice path, enum normal_form form);
/* Returns 1 if proxies disagree about the path's normal form: it ends with the segment ".", or has
 * a '%' without two hex digits. */
int normal_is_disputed(struct slice path);
#endif
