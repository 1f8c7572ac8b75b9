/* former_contents.h - remembers the contents that a stack's secret or config has had. Pure.
 *
 * The managers delete replaced content, so the object that now has the name inherits a hash of the
 * old content. That lets `compose restart` recognise the file of an outdated checkout. `down`
 * deletes the secrets, so the project's newest revision keeps their hashes until the next `up`.
 */
#ifndef SB_APPLETS_MANAGER_STATE_FORMER_CONTENTS_H
#define SB_APPLETS_MANAGER_STATE_FORMER_CONTENTS_H
#include "applets/lib/model/payload.h"
#include "applets/manager/state/revisions.h"
#include "applets/manager/state/state.h"

/* Returns the hashes of the earlier contents under the name of `heir`, a secret or config that gets
 * this name now. That is its field `former`; in a. The list is empty outside a stack, and below
 * PAYLOAD_FORMER_LEVEL. */
struct strings former_contents_list(struct arena *a, const struct state *s, enum object_kind kind,
				    const struct payload *heir);
/* Returns the hashes of all contents that the secrets of a project have had, for `secret_contents`
 * of its newest revision when the project goes down; in a. */
struct labels former_contents_of_revision(struct arena *a, const struct state *s,
					  const struct revision *r);
/* Returns true if an earlier object with p's name had this content. `digest` is the SHA-256 of the
 * base64 text, in hex. */
bool former_contents_has(struct arena *a, const struct payload *p, struct slice digest);
#endif
