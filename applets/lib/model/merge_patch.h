/* merge_patch.h - the difference between two JSON objects, as in RFC 7386. Pure.
 *
 * A patch has the members that differ. A null removes a member, an object changes the members of an
 * object, and every other value replaces the old one.
 */
#ifndef SB_MODEL_MERGE_PATCH_H
#define SB_MODEL_MERGE_PATCH_H
#include "base/arena.h"
#include "codec/json.h"

/* Writes the patch that turns `from` into `to`; "{}" if they are equal. a: scratch memory. */
void merge_patch_write(struct arena *a, struct json_writer *w, const struct json *from,
		       const struct json *to);
/* Writes the object that the patch makes of `from`, which may be NULL. a: scratch memory. */
void merge_patch_apply(struct arena *a, struct json_writer *w, const struct json *from,
		       const struct json *patch);
#endif
