/* payload_versions.h - relates a stack's secrets and configs to the files of its deploys. Pure.
 *
 * A deploy gives new data only to the services that it names, so the stack's other services keep
 * an object that has lost its name. Data that was rotated by hand stays until the file changes.
 *
 * docs/reference/secrets.md has the rules that users see, and api.md the requests.
 */
#ifndef SB_APPLETS_MANAGER_API_PAYLOAD_VERSIONS_H
#define SB_APPLETS_MANAGER_API_PAYLOAD_VERSIONS_H
#include "applets/manager/api/private.h"
#include "applets/lib/model/payload.h"

enum { PAYLOAD_COMPARED_MAX = 16 << 20 }; /* bytes that one request may have hashed */

/* Returns 1 if the service is in the object's stack. */
int payload_versions_is_of_stack(const struct payload *p, const struct service *s);
/* Returns the `superseded` for the object that the request puts in the place of `old`, or NULL. */
const char *payload_versions_supersede(struct call *c, const struct payload *old);
/* Returns 1 if a rotation by hand has superseded this data, which may be NULL. */
int payload_versions_is_superseded(const struct payload *p, const char *data);
/* Fills in `former`, `sender` and `file` of an object that the request gives its name. */
void payload_versions_note_source(struct call *c, struct payload *p);

/* POST /secrets/compare and /configs/compare, with {"ID":"SHA-256 of the base64 of a file"}.
 * Answers {"Changed":["ID"]}: the objects, also without a name, that are not from that file.
 * "RolledBack" lists those among them for which a rollback has taken that very file back.
 * With ?sender=, "Former" lists those whose name has had that file's content before, unless that
 * sender has sent the present one; and "Files" has the stored `file` of each changed object. */
[[nodiscard]] enum api_outcome payload_versions_compare(struct call *c);
#endif
