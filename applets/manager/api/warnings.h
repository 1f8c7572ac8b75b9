/* warnings.h - what an answer says about the parts of a request that have no effect. Pure.
 *
 * Each part of a request is applied, refused, or reported in a warning: the API drops nothing
 * silently. Each warning about a member begins with that member's path.
 *
 * docs/reference/api.md describes the warnings, and where users see them.
 */
#ifndef SB_APPLETS_MANAGER_API_WARNINGS_H
#define SB_APPLETS_MANAGER_API_WARNINGS_H
#include "applets/manager/api/private.h"

enum { WARNINGS_BYTES = 1900 }; /* as JSON; with a batch's answer, they must fit a log entry */

/* Adds a warning to the call, unless the call already has that text, or too many warnings. */
void warnings_add(struct call *c, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Adds each text as a warning. about: a prefix for each text, or NULL. */
void warnings_add_all(struct call *c, const char *about, const struct strings *texts);
/* Adds a warning for each member of the request that the table lacks (model_ignored). */
void warnings_ignored(struct call *c, const struct table *table, const struct json *root);
/* Works like reply_later. The body is an object with `members` (JSON without braces, or "") and, if
 * there are any, "Warnings". With neither, the answer has no body. */
[[nodiscard]] enum api_outcome warnings_reply(struct call *c, int status, const char *members);
/* Returns the warnings as one JSON string, for the answers that have "Warning". */
const char *warnings_line(const struct call *c);
#endif
