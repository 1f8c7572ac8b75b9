/* payload_versions.h - relates a stack's secrets and configs to the files of its deploys. Pure.
 *
 * A deploy gives new data only to the services that it includes. The stack's other services keep
 * the old object, whose name now belongs to the new one. Data that was rotated by hand stays until
 * the file changes.
 *
 * docs/reference/secrets.md has the rules that users see, and api.md the requests.
 */
#ifndef SB_APPLETS_MANAGER_API_PAYLOAD_VERSIONS_H
#define SB_APPLETS_MANAGER_API_PAYLOAD_VERSIONS_H
#include "applets/manager/api/private.h"
#include "applets/lib/model/payload.h"

enum { PAYLOAD_COMPARED_MAX = 16 << 20 }; /* the most bytes that are hashed for one request */

/* Returns true if the service is in the object's stack. */
bool payload_versions_is_of_stack(const struct payload *p, const struct service *s);
/* Returns the field `superseded` for the secret or config that replaces `old`: a salted hash of the
 * data that a manual rotation has replaced; or NULL. */
const char *payload_versions_supersede(struct call *c, const struct payload *old);
/* Returns true if p got its content by a manual rotation that replaced `data`. data may be NULL. */
bool payload_versions_is_superseded(const struct payload *p, const char *data);
/* Records where the content of a secret or config comes from, when this request gives it its name:
 * the name's earlier contents (`former`), the sending checkout (`sender`) and the `file`. */
void payload_versions_note_source(struct call *c, struct payload *p);

/* POST /secrets/compare and /configs/compare, with {"ID":"SHA-256 of the base64 of a file"}.
 * Answers {"Changed":["ID"]}: the objects, including replaced ones, that do not come from the given
 * file. "RolledBack" lists the changed objects for which a rollback has undone exactly that file.
 * With ?sender=, "Former" lists the objects whose name had the file's content earlier, unless this
 * sender has sent the current content; and "Files" has the stored `file` of each changed object. */
[[nodiscard]] enum api_outcome payload_versions_compare(struct call *c);
#endif
